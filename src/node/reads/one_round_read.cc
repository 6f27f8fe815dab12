#include "node/reads/one_round_read.h"

#include <algorithm>
#include <utility>

#include "cluster/clock_rates.h"
#include "command/pool/fill_read.h"
#include "command/spec/key_extraction.h"
#include "node/wire/call_keys.h"
#include "node/wire/txn_times.h"
#include "resp/reply_parts.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

// Only the first asks copies, where a write shows for longer than at its leader.
constexpr int kReadRoundsMax = 3;
// A slow node is waited for, since asking again would make it slower. Only a silence of this length,
// beside two round trips and the time for the keys, means that a message was lost.
constexpr int64_t kReadRoundUs = kParticipantSilenceUs;
constexpr int64_t kLargeReadRoundUs = kReadRoundUs + kWorkUsMax;
constexpr int64_t kReadRoundUsPerKey = 5;

// A round that is repeated would send keymiss events twice.
bool MayReadInRounds(const ShardState& state) {
  const NotificationOptions& events = state.parts.options->notifications;
  return events.classes.find(static_cast<char>(EventClass::kKeyMiss)) == std::string::npos;
}

}  // namespace

bool OneRoundRead::Covers(const LocalReads& reads, const Session& client, const Command& command) {
  return IsSplitByKey(command) && reads.Covers(client, command) &&
         MayReadInRounds(reads.link().state());
}

bool OneRoundRead::CoversQueue(const LocalReads& reads, const Session& client) {
  const Transaction& queue = *client.transaction;
  for (size_t i = 0; i < queue.size(); ++i) {
    if (!queue.command(i).has_one_key) return false;
  }
  return queue.size() > 0 && reads.CoversQueue(client) && MayReadInRounds(reads.link().state());
}

OneRoundRead::OneRoundRead(LocalReads* reads, TxnId id, const Session& client, const Words* args)
    : reads_(reads),
      link_(&reads->link()),
      id_(id),
      blank_{.db = client.db,
             .protocol = static_cast<uint8_t>(client.protocol),
             .no_touch = client.no_touch},
      args_(args) {}

OneRoundRead::OneRoundRead(LocalReads* reads, TxnId id, const Session& client,
                           std::vector<Queued> queue)
    : OneRoundRead(reads, id, client, nullptr) {
  queue_ = std::move(queue);
  blank_.is_nested = true;
}

const std::string& OneRoundRead::KeyAt(size_t index) const {
  if (queue_.empty()) return (*args_)[index + 1];
  const Words& args = *queue_[index].args;
  return args[FirstKeyPosition(*queue_[index].command, args.size())];
}

void OneRoundRead::AddKeyTo(Part* part, size_t index) const {
  ++part->key_count;
  if (!queue_.empty()) {
    part->steps.emplace_back(blank_).args = *queue_[index].args;
    return;
  }
  if (part->steps.empty()) {
    Words& args = part->steps.emplace_back(blank_).args;
    args.reserve(args_->size() / parts_.size() + 1);
    args.push_back(args_->front());
  }
  part->steps[0].args.push_back(KeyAt(index));
}

OneRoundRead::Part* OneRoundRead::PartFor(const KeyRef& key, MonoUs now) {
  const ShardState& state = link_->state();
  const bool is_first = round_count_ == 1;
  const bool is_here =
      is_first ? reads_->MayAnswer(key, now) : state.GroupOf(key.partition).leading.load();
  if (!is_here && !state.map().PrimaryElsewhere(key.partition)) return nullptr;
  const uint16_t place = is_here ? ClusterMap::kNobody : state.map().PrimaryOf(key.partition);
  if (const auto part = std::ranges::find(parts_, place, &Part::place); part != parts_.end())
    return &*part;
  // A node that is asked anyway may have a copy. But a key that is not current at this node's is not there either.
  if (!is_here && is_first && reads_->MayAskCopies(now) && !reads_->IsLeased(key.partition, now)) {
    for (const uint16_t replica : state.map().replicas[key.partition.value()]) {
      const auto part = std::ranges::find(parts_, replica, &Part::place);
      if (part == parts_.end() || state.map().nodes[replica].distance_us > 0 ||
          state.map().nodes[place].distance_us > 0)
        continue;
      part->asks_copies = true;
      return &*part;
    }
  }
  return &parts_.emplace_back(Part{place, key.partition});
}

bool OneRoundRead::BeginRound(MonoUs now) {
  const ShardState& state = link_->state();
  if (++round_count_ > kReadRoundsMax) return false;
  first_serial_ += parts_.size();
  parts_.clear();
  ClaimAnswers(answer_bytes_ = 0);
  part_of_key_.clear();
  part_of_key_.reserve(key_count());
  for (size_t i = 0; i < key_count(); ++i) {
    const std::string& key = KeyAt(i);
    Part* const part = PartFor(state.keyspace().Ref(key), now);
    if (part == nullptr || !state.available.IsPlainlyStrong(blank_.db, key)) return false;
    AddKeyTo(part, i);
    part_of_key_.push_back(static_cast<uint16_t>(part - parts_.data()));
  }
  began_at_ = now;
  lost_at_ = now + (size_ == Size::kLarge ? kLargeReadRoundUs : kReadRoundUs) +
             2 * state.map().distance_us + kReadRoundUsPerKey * static_cast<int64_t>(key_count());
  due_ = now + kTxnLookUs;
  awaited_count_ = parts_.size();
  hit_count_ = 0;
  fill_note_.awaited = 0;
  for (size_t i = 0; i < parts_.size(); ++i) {
    Part& part = parts_[i];
    CallMessage read{.kind = CallMessage::Kind::kRead, .id = id_, .serial = first_serial_ + i};
    read.steps = std::move(part.steps);
    read.steps[0].number = part.asks_copies ? 1 : 0;
    read.steps[0].checks_memory = size_ != Size::kLarge;
    const ShardAddress to =
        part.place == ClusterMap::kNobody
            ? ShardAddress{NodeId(state.map().own_id), static_cast<uint32_t>(state.index())}
            : ShardAddress{NodeId(state.map().nodes[part.place].id), part.first_partition.value()};
    part.node = to.node;
    link_->Send(to, std::move(read));
  }
  return true;
}

void OneRoundRead::Receive(CallMessage&& answer) {
  using enum CallMessage::Verdict;
  const uint64_t index = answer.serial - first_serial_;
  if (answer.id != id_ || awaited_count_ == 0 || index >= parts_.size() ||
      parts_[index].replies.has_value())
    return;
  const MonoUs now = link_->now();
  --awaited_count_;
  Words& replies = parts_[index].replies.emplace(std::move(answer.answers));
  if (replies.empty()) replies.emplace_back();
  for (const std::string& reply : replies) answer_bytes_ += reply.size();
  ClaimAnswers(answer_bytes_);
  if (const std::optional<NotedReply> noted = ParseNotedReply(replies[0])) {
    has_failed_ |= !queue_.empty();
    std::ranges::copy(noted->note.taken, std::back_inserter(fill_note_.taken));
    if (noted->note.awaited != 0)
      fill_note_ = {noted->note.awaited, noted->note.wait_ms, fill_note_.taken};
    replies[0] = std::string(noted->reply);
  }
  hit_count_ += std::min<uint64_t>(answer.hit_count, parts_[index].key_count);
  has_failed_ |= answer.verdict == kLost || (answer.verdict == kTooLarge && size_ == Size::kLarge);
  if (answer.verdict == kTooLarge && size_ == Size::kUnknown) size_ = Size::kFoundLarge;
  if (answer.verdict == kNotLeader) reads_->NoteUnleased(now);
  const auto age_us = static_cast<int64_t>(std::min<uint64_t>(answer.age_us, INT32_MAX));
  // A single node has read at one instant anyway.
  const bool held_at_start = parts_.size() == 1 || LeastLocalUs(age_us) > now - began_at_ + 1;
  needs_round_ |= answer.verdict != kOk || !held_at_start;
}

void OneRoundRead::ClaimAnswers(size_t bytes) {
  constexpr size_t kClaimedBytesMin = size_t{16} << 10;  // all threads share the count
  claim_.Set(bytes < kClaimedBytesMin ? 0 : bytes);
}

bool OneRoundRead::AwaitsOnlyLiveNodes() const {
  const std::vector<ClusterNodeView>& nodes = link_->state().map().nodes;
  return std::ranges::all_of(parts_, [&](const Part& part) {
    const auto node = std::ranges::find(nodes, part.node.value(), &ClusterNodeView::id);
    return part.replies.has_value() || (node != nodes.end() && !node->suspect && !node->failed);
  });
}

OneRoundRead::Progress OneRoundRead::Advance(MonoUs now) {
  if (has_failed_) return Progress::kFailed;
  if (!replies_.empty()) return Progress::kDone;
  if (awaited_count_ > 0) {
    if (now < due_) return Progress::kWaits;
    if (!AwaitsOnlyLiveNodes()) return Progress::kFailed;
    due_ = now + kTxnLookUs;
    if (now < lost_at_) return Progress::kWaits;
    awaited_count_ = 0;
    needs_round_ = true;
  }
  if (size_ == Size::kFoundLarge) {
    size_ = Size::kLarge;
    round_count_ = 0;
    return Progress::kIsLarge;
  }
  if (std::exchange(needs_round_, false))
    return BeginRound(now) ? Progress::kWaits : Progress::kFailed;
  if (!(queue_.empty() ? Merge() : MergeQueue())) return Progress::kFailed;
  KeyspaceStats& stats = link_->state().keyspace().stats();
  stats.hits += hit_count_;
  stats.misses += part_of_key_.size() - hit_count_;
  return Progress::kDone;
}

bool OneRoundRead::MergeQueue() {
  for (Part& part : parts_) {
    if (part.replies->size() != part.key_count || part.replies->front().empty()) return false;
    std::ranges::reverse(*part.replies);
  }
  replies_.reserve(part_of_key_.size());
  for (const uint16_t part : part_of_key_) {
    replies_.push_back(std::move(parts_[part].replies->back()));
    parts_[part].replies->pop_back();
  }
  return true;
}

// Counts are added up, and arrays are put in the order of the keys.
bool OneRoundRead::Merge() {
  if (std::ranges::all_of(
          parts_, [](const Part& part) { return part.replies->front().starts_with(':'); })) {
    int64_t sum = 0;
    for (const Part& part : parts_)
      sum += std::clamp<int64_t>(IntegerOf(part.replies->front()), 0, INT32_MAX);
    replies_.push_back(":" + std::to_string(sum) + "\r\n");
    return true;
  }
  std::vector<std::vector<std::string_view>> elements;
  size_t bytes = 0;
  for (const Part& part : parts_) {
    if (elements.emplace_back(ElementsOf(part.replies->front())).size() != part.key_count)
      return false;
    std::ranges::reverse(elements.back());
    bytes += part.replies->front().size();
  }
  std::string& reply = replies_.emplace_back(EncodedArrayHead(part_of_key_.size()));
  ClaimAnswers(2 * bytes);
  reply.reserve(bytes);
  for (const uint16_t part : part_of_key_) {
    reply.append(elements[part].back());
    elements[part].pop_back();
  }
  parts_.clear();
  ClaimAnswers(bytes);
  return true;
}

}  // namespace torc::cluster
