// LocalReads: this node's part of a OneRoundRead.

#include <algorithm>
#include <utility>

#include "node/reads/local_reads.h"
#include "node/shard/txn_link.h"
#include "node/wire/call_keys.h"

namespace torc::cluster {
namespace {

// More is left to a transaction, which has limits and timeouts for large replies.
constexpr size_t kAnsweredBytesMax = size_t{16} << 20;

}  // namespace

bool LocalReads::MayAnswer(const KeyRef& key, MonoUs now) const {
  return state_->GroupOf(key.partition).leading ||
         (state_->Holds(key.partition) ? IsCurrentAtCopy(key, now) : IsLeased(key.partition, now));
}

// The node that has refused takes leases now, and is asked again before it returns them.
void LocalReads::NoteUnleased(MonoUs now) {
  asks_copies_from_ = now + kLeasesWantedUs / 8;
}

bool LocalReads::HoldsKeysOf(const TxnMessage& read) const {
  if (read.steps.empty() || read.steps[0].args.empty()) return true;
  return std::ranges::all_of(std::span(read.steps[0].args).subspan(1),
                             [this](const std::string& key) {
                               return state_->Holds(services_.keyspace->Ref(key).partition);
                             });
}

void LocalReads::Answer(const TxnMessage& read) {
  if (read.steps.empty() || read.steps[0].args.empty()) return;
  const Step& step = read.steps[0];
  const std::vector<std::string_view> argv = ViewsOf(step.args);
  const Command* const command = CommandOf(*state_->parts.commands, argv);
  const MonoUs now = state_->parts.now();
  Session reader;
  reader.visiting = true;
  reader.db = step.db;
  reader.protocol = step.protocol;
  reader.no_touch = step.no_touch;
  TxnMessage answer{.kind = TxnMessage::Kind::kReadAnswer, .id = read.id, .serial = read.serial};
  if (step.number != 0 && state_->parts.live->copy_lease_reads_per_s > 0 &&
      state_->parts.options->reads_by_lease)
    shared_->wanted_until_us = now.value() + kLeasesWantedUs;
  const PauseState& pause = state_->parts.shard->pause();
  if (command == nullptr || !Covers(reader, *command) ||
      step.db.value() >= DatabasesOfNode(state_->parts.options->command) ||
      (pause.mode == PauseMode::kAll && pause.ActiveAt(state_->parts.shard->now()))) {
    answer.verdict = TxnMessage::Verdict::kLost;
  } else if (!FindCurrent(reader, *command, argv, now)) {
    // FindCurrent stops at the first key that has no source.
    const bool is_unleased = !keys_.empty() && !IsLeased(keys_.back().ref.partition, now) &&
                             !state_->GroupOf(keys_.back().ref.partition).leading;
    answer.verdict = is_unleased ? TxnMessage::Verdict::kNotLeader : TxnMessage::Verdict::kConflict;
  } else {
    MonoUs changed_by(INT64_MIN);
    for (const Key& key : keys_) {
      KeyAges& ages = state_->Of(key.ref.partition).reads->ages_;
      ages.Keep(state_->groups.size(), now);
      changed_by = std::max(changed_by, ages.ChangedBy(key.ref));
      // Without a lease the answer waits until the group has confirmed its leader.
      if (!key.is_copy && !state_->parts.shared_state->LeaseHolds(key.ref.partition, now))
        state_->touched.Add(key.ref.partition);
    }
    answer.age_us = static_cast<uint64_t>(now - changed_by);
    Open(reader.db, now);
    RunForOther(reader, *command, argv, &answer);
  }
  state_->txn_link->SendWhenKept(read.from, std::move(answer), TxnLink::IfLost::kEmptied);
}

void LocalReads::RunForOther(Session& reader, const Command& command, Argv argv,
                             TxnMessage* answer) {
  ChangeRecord none;
  ReplyWriter reply(&reader.replies.bytes(), reader.protocol);
  reply.Limit(kAnsweredBytesMax);
  CommandContext context(command, argv, reader, reply, state_->parts.shard->now(), services_,
                         &none);
  command.handler(context, ArgCursor(argv, 1));
  for (const Key& key : keys_) {
    KeyspaceStats& stats = key.source->keyspace().stats();
    --(key.entry != nullptr ? stats.hits : stats.misses);
    answer->hit_count += key.entry != nullptr ? 1 : 0;
  }
  if (reply.is_over_limit()) {
    answer->verdict = TxnMessage::Verdict::kTooLarge;
  } else {
    answer->answers.emplace_back(reader.replies.bytes().view());
  }
}

}  // namespace torc::cluster
