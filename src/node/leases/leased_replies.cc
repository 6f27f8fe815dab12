#include "node/leases/leased_replies.h"

#include <algorithm>
#include <utility>

#include "cluster/clock_rates.h"
#include "command/observers/monitors.h"
#include "node/leases/key_leases.h"

namespace torc::cluster {
namespace {

constexpr int64_t kReviewHotKeyUs = 1'000'000;
constexpr int64_t kHotKeysLookUs = 100'000;
constexpr int64_t kLeaseAskLostUs = 1'000'000;
constexpr int kRefusalDoublingsMax = 6;
// A key stays hot while its lease answers this part of the reads that made it so.
constexpr int64_t kStaysHotParts = 4;
// A lease that a write ends before so many hits was not worth its messages: the key must get hot again.
constexpr int64_t kHitsPerWriteMin = 32;

}  // namespace

LeasedReplies::LeasedReplies(CallLink* link) : link_(link) {
  link->Serve<KeyLeaseGrant>(
      {}, [this](ShardAddress /*from*/, KeyLeaseGrant&& grant) { TakeGrant(std::move(grant)); });
  link->Serve<KeyLeaseRevoke>({}, std::bind_front(&LeasedReplies::GiveBack, this));
}

uint64_t LeasedReplies::HashOf(DbIndex db, std::string_view key) const {
  return link_->state().keyspace().HashOf(key) + db.value();
}

LeasedReplies::Read* LeasedReplies::FindOrAdd(HotKey* key, int protocol, Argv argv, MonoUs now) {
  for (Read& read : key->reads) {
    if (read.step.protocol == protocol && std::ranges::equal(read.step.args, argv)) return &read;
  }
  size_t bytes = 0;
  for (const std::string_view arg : argv) bytes += sizeof(std::string) + arg.size();
  if (key->reads.size() >= kReadsMax || bytes > kRequestBytesMax) return nullptr;
  if (!key->asked_at.has_value() && now < key->until) key->ask_at = now;
  return &key->reads.emplace_back(Read{{.db = key->db,
                                        .protocol = static_cast<uint8_t>(protocol),
                                        .args = Words(argv.begin(), argv.end())}});
}

LeasedReplies::HotKey* LeasedReplies::Heat(const Session& session, const Command& command,
                                           Argv argv) {
  const ShardGroupsParts& parts = link_->state().parts;
  const int64_t reads_per_s = parts.live->hot_key_reads_per_s;
  if (reads_per_s == 0 || !IsLeasable(command) || session.no_touch) return nullptr;
  const uint64_t hash = HashOf(session.db, argv[1]);
  if (const auto found = keys_.find(hash); found != keys_.end()) return &found->second;
  if (!heat_.Add(hash, parts.shard->now().value(), reads_per_s)) return nullptr;
  if (keys_.size() >= kKeysMax || argv[1].size() > kRequestBytesMax) return nullptr;
  due_ = std::min(due_, link_->now() + kHotKeysLookUs);
  HotKey key{session.db, std::string(argv[1]), link_->now() + kReviewHotKeyUs};
  return &keys_.emplace(hash, std::move(key)).first->second;
}

bool LeasedReplies::Answer(Session& session, const Command& command, Argv argv) {
  HotKey* const hot = Heat(session, command, argv);
  if (hot == nullptr) return false;
  HotKey& key = *hot;
  const ShardGroupsParts& parts = link_->state().parts;
  Services& services = parts.shard->services();
  if (key.db != session.db || key.text != argv[1] || !link_->state().TrustsLeases() ||
      services.process->monitors->any())
    return false;
  const MonoUs now = link_->now();
  const Read* const read = FindOrAdd(&key, session.protocol, argv, now);
  if (now >= key.ask_at) Ask(&key, now);
  if (now >= key.until || read == nullptr || !read->reply.has_value() || read->reply->empty())
    return false;
  session.replies.bytes().Append(*read->reply);
  ++key.hits_since_review;
  ++key.hits_of_lease;
  ++unpublished_hits_;
  ++session.commands;
  ++services.stats->total_calls;
  ++services.stats->by_command[command.index].calls;
  ++services.keyspace->stats().hits;
  services.keyspace->pools().workload().CountHit(session.db, argv[1]);
  return true;
}

void LeasedReplies::Ask(HotKey* key, MonoUs now) {
  // No two asks have the same serial.
  if (std::exchange(last_asked_at_, now) == now) return;
  KeyLeaseAsk ask{.partition = link_->state().keyspace().Ref(key->text).partition,
                  .db = key->db,
                  .key = key->text,
                  .serial = static_cast<uint64_t>(now.value())};
  key->asked.clear();
  for (size_t i = 0; i < key->reads.size(); ++i) {
    if (key->reads[i].reply.has_value()) continue;
    key->asked.push_back(i);
    ask.reads.push_back(key->reads[i].step);
  }
  key->asked_at = now;
  key->ask_at = now + kLeaseAskLostUs;
  link_->SendToLeader(Pack(std::move(ask)));
}

void LeasedReplies::GiveBack(ShardAddress leader, KeyLeaseRevoke&& revoke) {
  if (const auto found = keys_.find(HashOf(revoke.db, revoke.key)); found != keys_.end()) {
    HotKey* const key = &found->second;
    const bool has_paid = key->hits_of_lease >= kHitsPerWriteMin;
    EndLease(key);
    key->reads.clear();
    key->asked_at.reset();
    key->ask_at = link_->now() + 2 * KeyLeases::kRestUs;
    if (!has_paid) keys_.erase(found);
  }
  link_->Send(leader, Pack(KeyLeaseReturn{std::move(revoke)}));
}

void LeasedReplies::TakeGrant(KeyLeaseGrant&& grant) {
  const auto found = keys_.find(HashOf(grant.db, grant.key));
  if (found == keys_.end() || found->second.asked_at != MonoUs(static_cast<int64_t>(grant.serial)))
    return;
  HotKey* const key = &found->second;
  const MonoUs asked_at = *std::exchange(key->asked_at, std::nullopt);
  const MonoUs now = link_->now();
  const auto granted_us = static_cast<int64_t>(std::min<uint64_t>(grant.duration_us, INT32_MAX));
  if (granted_us == 0 || grant.replies.size() != key->asked.size()) {
    key->refusals = std::min(key->refusals + 1, kRefusalDoublingsMax);
    key->ask_at = now + (KeyLeases::kRestUs << key->refusals);
    return;
  }
  if (grant.lease != key->lease) EndLease(key);
  key->refusals = 0;
  key->lease = grant.lease;
  key->until = asked_at + LeastLocalUs(granted_us);
  for (size_t i = 0; i < key->asked.size(); ++i) {
    std::string& reply = key->reads[key->asked[i]].reply.emplace();
    if (bytes_ + grant.replies[i].size() <= kBytesMax) reply = std::move(grant.replies[i]);
    bytes_ += reply.size();
  }
  const bool lacks_reply =
      std::ranges::any_of(key->reads, [](const Read& read) { return !read.reply.has_value(); });
  key->ask_at = lacks_reply ? now : std::max(asked_at + granted_us / 3, now + KeyLeases::kRestUs);
}

void LeasedReplies::EndLease(HotKey* key) {
  for (Read& read : key->reads) {
    if (read.reply.has_value()) bytes_ -= read.reply->size();
    read.reply.reset();
  }
  key->until = MonoUs(INT64_MIN);
  key->hits_of_lease = 0;
}

void LeasedReplies::Look(MonoUs now) {
  if (now < due_) return;
  const ShardGroupsParts& parts = link_->state().parts;
  parts.shared_state->hot_key_hits += std::exchange(unpublished_hits_, 0);
  absl::erase_if(keys_, [&](auto& item) {
    HotKey& key = item.second;
    if (now < key.review_at) return false;
    key.review_at = now + kReviewHotKeyUs;
    if (std::exchange(key.hits_since_review, 0) > parts.live->hot_key_reads_per_s / kStaysHotParts)
      return false;
    EndLease(&key);
    return true;
  });
  due_ = keys_.empty() ? MonoUs(INT64_MAX) : now + kHotKeysLookUs;
}

}  // namespace torc::cluster
