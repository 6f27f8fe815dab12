// LocalReads: this node's part of a OneRoundRead.

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "node/calls/call_link.h"
#include "node/reads/local_reads.h"
#include "node/wire/call_keys.h"

namespace torc::cluster {
namespace {

// More is left to a transaction, which has limits and timeouts for large replies.
constexpr size_t kAnsweredBytesMax = size_t{16} << 20;

// Many such answers may be under way at once (coordinator/admission.h).
size_t SmallAnswerBytesMax(size_t limit_bytes) {
  return limit_bytes == 0 ? kAnsweredBytesMax
                          : std::clamp(limit_bytes / 1024, size_t{256} << 10, kAnsweredBytesMax);
}

}  // namespace

bool LocalReads::MayAnswer(const KeyRef& key, MonoUs now) const {
  return state_->GroupOf(key.partition).leading ||
         (state_->Holds(key.partition) ? IsCurrentAtCopy(key, now) : IsLeased(key.partition, now));
}

// The node that has refused takes leases now, and is asked again before it returns them.
void LocalReads::NoteUnleased(MonoUs now) {
  asks_copies_from_ = now + kLeasesWantedUs / 8;
}

bool LocalReads::HoldsKeysOf(const CallMessage& read) const {
  if (read.steps.empty() || read.steps[0].args.empty()) return true;
  if (read.steps[0].is_nested) return false;
  return std::ranges::all_of(std::span(read.steps[0].args).subspan(1),
                             [this](const std::string& key) {
                               return state_->Holds(services_.keyspace->Ref(key).partition);
                             });
}

std::vector<LocalReads::Read> LocalReads::ReadsOf(const Session& reader,
                                                  const CallMessage& read) const {
  const bool is_queue = reader.transaction != nullptr;
  std::vector<Read> reads;
  reads.reserve(read.steps.size());
  for (const Step& step : read.steps) {
    std::vector<std::string_view> argv = ViewsOf(step.args);
    const Command* const command = CommandOf(*state_->parts.commands, argv);
    if (command == nullptr || !Covers(reader, *command) ||
        (is_queue ? !command->has_one_key : !reads.empty()))
      return {};
    reads.push_back({command, std::move(argv)});
  }
  return reads;
}

bool LocalReads::FindCurrent(const Session& reader, const std::vector<Read>& reads, MonoUs now) {
  if (reader.transaction == nullptr)
    return FindCurrent(reader, *reads[0].command, reads[0].argv, now);
  const auto add = [&](const Read& read) { return AddKeys(reader, *read.command, read.argv, now); };
  keys_.clear();
  return std::ranges::all_of(reads, add) && FindEntries(reader.db);
}

void LocalReads::Answer(const CallMessage& read) {
  if (read.steps.empty() || read.steps[0].args.empty()) return;
  const Step& step = read.steps[0];
  const MonoUs now = state_->now();
  Session reader;
  reader.visiting = true;
  reader.db = step.db;
  reader.protocol = step.protocol;
  reader.no_touch = step.no_touch;
  if (step.is_nested) {
    reader.transaction = std::make_unique<Transaction>();
    reader.transaction->executing = true;
  }
  const std::vector<Read> reads = ReadsOf(reader, read);
  CallMessage answer{.kind = CallMessage::Kind::kReadAnswer, .id = read.id, .serial = read.serial};
  if (step.number != 0 && state_->parts.live->copy_lease_reads_per_s > 0 &&
      state_->parts.options->reads_by_lease)
    shared_->wanted_until_us = now.value() + kLeasesWantedUs;
  const PauseState& pause = state_->shard().pause();
  if (reads.empty() || step.db.value() >= DatabasesOfNode(state_->parts.options->command) ||
      (pause.mode == PauseMode::kAll && pause.ActiveAt(state_->shard().now()))) {
    answer.verdict = CallMessage::Verdict::kLost;
  } else if (!FindCurrent(reader, reads, now)) {
    // FindCurrent stops at the first key that has no source.
    const bool is_unleased = !keys_.empty() && !IsLeased(keys_.back().ref.partition, now) &&
                             !state_->GroupOf(keys_.back().ref.partition).leading;
    answer.verdict =
        is_unleased ? CallMessage::Verdict::kNotLeader : CallMessage::Verdict::kConflict;
  } else {
    MonoUs changed_by(INT64_MIN);
    for (const Key& key : keys_) {
      KeyAges& ages = peers_.Of(key.ref.partition).ages_;
      ages.Keep(state_->groups.size(), now);
      changed_by = std::max(changed_by, ages.ChangedBy(key.ref));
      // Without a lease the answer waits until the group has confirmed its leader.
      if (!key.is_copy &&
          !(state_->shared().LeaseHolds(key.ref.partition, now) && state_->TrustsLeases()))
        state_->replies.touched().Add(key.ref.partition);
    }
    answer.age_us = static_cast<uint64_t>(now - changed_by);
    Open(reader.db, now);
    reader.reply_limit.bytes_max =
        step.checks_memory ? SmallAnswerBytesMax(state_->shard().eviction().budget().limit_bytes())
                           : kAnsweredBytesMax;
    RunForOther(reader, reads, &answer);
  }
  link_->SendWhenKept(read.from, std::move(answer), CallLink::IfLost::kEmptied);
}

void LocalReads::RunForOther(Session& reader, const std::vector<Read>& reads, CallMessage* answer) {
  // Hits and misses so far: a round may be repeated, and only the client's node knows the last.
  absl::InlinedVector<std::tuple<KeyspaceStats*, uint64_t, uint64_t>, 4> counted;
  for (const Key& key : keys_) {
    KeyspaceStats* const stats = &key.source->keyspace().stats();
    if (std::ranges::none_of(counted, [=](const auto& of) { return std::get<0>(of) == stats; }))
      counted.emplace_back(stats, stats->hits, stats->misses);
    answer->hit_count += key.entry != nullptr ? 1 : 0;
  }
  ChangeRecord none;
  Buffer& out = reader.replies.bytes();
  ReplyWriter reply(&out, reader.protocol);
  reply.Limit(reader.reply_limit.bytes_max);
  answer->answers.reserve(reads.size());
  for (const Read& read : reads) {
    const size_t from = out.size();
    CommandContext context(*read.command, read.argv, reader, reply, state_->shard().now(),
                           services_, &none);
    read.command->handler(context, ArgCursor(read.argv, 1));
    if (reply.is_over_limit()) {
      answer->verdict = CallMessage::Verdict::kTooLarge;
      answer->answers.clear();
      break;
    }
    answer->answers.emplace_back(out.view().substr(from));
  }
  for (const auto& [stats, hits, misses] : counted) {
    stats->hits = hits;
    stats->misses = misses;
  }
}

}  // namespace torc::cluster
