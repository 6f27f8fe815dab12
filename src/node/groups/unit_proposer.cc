#include "node/groups/unit_proposer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "command/spec/key_extraction.h"
#include "node/driver_bug.h"
#include "types/string/string.h"

namespace torc::cluster {
namespace {

// Returns the long value of a SET whose key has adopted the request's buffer; else null.
std::shared_ptr<const char> LongValueOf(const Effect& effect, const Keyspace& keyspace) {
  if (effect.args.size() < 3 || effect.args[2].size() <= kWholeUnitBytesMax) return nullptr;
  const Keyspace::Found found = keyspace.Peek(effect.db, keyspace.Ref(effect.args[1]));
  return found ? ShareText(*found.entry, effect.args[2]) : nullptr;
}

// The memory that an eviction holds until it is committed: the key's undo image and the unit.
int64_t LeavingBytes(const Keyspace& keyspace, size_t unit_bytes,
                     std::span<const UndoImage> images) {
  size_t bytes = unit_bytes + sizeof(ToConsensus);
  for (const UndoImage& image : images) {
    bytes +=
        sizeof(image) + (image.entry == nullptr ? 0 : keyspace.usage().EntryBytes(*image.entry));
  }
  return static_cast<int64_t>(bytes);
}

}  // namespace

UnitProposer::UnitProposer(ShardState* state, LocalReads* reads, RemoteEvents* events)
    : state_(state), reads_(reads), events_(events) {
  state_->keyspace().undo().SetUndo(&undo_);
  state_->shard().feed().Add(this);
}

UnitProposer::~UnitProposer() {
  state_->shard().feed().Remove(this);
  state_->keyspace().undo().ForgetLogged();
  state_->keyspace().undo().SetUndo(nullptr);
}

// Returns nothing for an effect on functions or indexes, which the topology replicates to all nodes.
std::optional<PartitionId> UnitProposer::PartitionOfEffect(const Effect& effect) const {
  const Keyspace& keyspace = state_->keyspace();
  if (!effect.events.empty() && effect.events.front().event_class != EventClass::kKeyMiss) {
    return keyspace.Ref(effect.events.front().key).partition;
  }
  const Command* const command = state_->parts.commands->FindOwnOfCall(effect.args);
  if (command != nullptr && (command->spec.group == torc::Group::kScripting ||
                             command->spec.group == torc::Group::kSearch)) {
    return std::nullopt;
  }
  const auto keys = command == nullptr ? std::nullopt : KeysOf(*command, effect.args);
  TORC_CHECK(keys && !keys->empty(), "an effect names its key, or it would reach no copy");
  return keyspace.Ref(effect.args[keys->front().position]).partition;
}

// A unit belongs to one group, except that FLUSHALL, FLUSHDB and SWAPDB go to all groups led here.
UnitProposer::UnitPart& UnitProposer::PartOf(PartitionId partition) {
  for (UnitPart& part : parts()) {
    if (part.partition == partition) return part;
  }
  if (part_count_ == parts_.size()) parts_.emplace_back();
  UnitPart& part = parts_[part_count_++];
  part.partition = partition;
  part.has_keys = false;
  return part;
}

void UnitProposer::OnEffect(const Effect& effect) {
  if (effect.args.empty() || effect.is_message) return;
  if (IsPlanted(DriverBug::kGroupPlaceNotCopied) && effect.args[0] == "XGROUP" &&
      effect.args[1] == "SETID")
    return;
  // A unit that does more than expire or evict one key counts as a command's, with all its images.
  const bool is_of_one_key =
      effect.cause != Cause::kCommand &&
      (part_count_ == 0 ||
       (unit_cause_ == effect.cause && unit_db_ == effect.db && unit_key_ == effect.args[1]));
  unit_cause_ = is_of_one_key ? effect.cause : Cause::kCommand;
  if (is_of_one_key) {
    unit_db_ = effect.db;
    unit_key_ = effect.args[1];
    unit_rest_ = effect.args[0] == "DEL" ? UndoLog::Rest::kNothing : UndoLog::Rest::kValue;
  }
  if (IsOfWholePartition(effect.args[0])) {
    if (effect.only) return PartOf(*effect.only).encoder.Add(effect.db, effect.args);
    for (const PartitionId partition : PartitionSet::All(state_->groups.size())) {
      if (state_->GroupOf(partition).leading) PartOf(partition).encoder.Add(effect.db, effect.args);
    }
  } else if (const std::optional<PartitionId> partition = PartitionOfEffect(effect)) {
    UnitPart& part = PartOf(*partition);
    part.encoder.Add(effect.db, effect.args,
                     LongValueOf(effect, state_->Of(*partition).parts.shard->keyspace()));
    part.has_keys = true;
  }
}

void UnitProposer::OnUnitEnd(uint64_t /*unit*/) {
  if (part_count_ == 0) return events_->SendNew();
  // Commands that changed nothing also leave undo images, even for other partitions.
  state_->ForEachHeld([this](ShardState& shard) {
    UndoLog& undo = *shard.keyspace().undo().log();
    auto images = unit_cause_ == Cause::kCommand ? undo.TakeAll()
                                                 : undo.TakeOf(unit_db_, unit_key_, unit_rest_);
    for (auto& [partition, part, has_keys] : parts()) {
      if (&state_->Of(partition) != &shard) continue;
      const auto is_own = [of = partition](const UndoImage& image) {
        return image.partition == of;
      };
      std::vector<UndoImage> own;
      if (std::all_of(images.begin(), images.end(), is_own)) own.swap(images);
      for (UndoImage& image : images) {
        if (is_own(image)) own.push_back(std::move(image));
      }
      std::erase_if(images, is_own);
      // A flush of an empty partition needs no unit.
      if (part_count_ > 1 && !has_keys && own.empty()) continue;
      Propose(partition, &part, std::move(own));
    }
    if (!images.empty()) shard.keyspace().undo().Forget(std::move(images));
  });
  if (std::exchange(part_count_, 0) > 1) parts_.resize(1);
  parts_.front().encoder.Clear();
}

void UnitProposer::ProposeWithoutChange(PartitionId partition,
                                        std::span<const std::string> effect) {
  UnitEncoder unit;
  unit.Add(kSystemDb, std::vector<std::string_view>(effect.begin(), effect.end()));
  LocalGroup& group = state_->GroupOf(partition);
  group.proposed = state_->post.NextNumber();
  state_->post.Send(
      {ToConsensus::Kind::kPropose, partition, group.term, group.proposed, unit.bytes()});
  group.tail.Add(group.proposed, {}, 0, 0);
}

void UnitProposer::Propose(PartitionId partition, UnitEncoder* unit,
                           std::vector<UndoImage> images) {
  ShardState& shard = state_->Of(partition);
  LocalGroup& group = state_->GroupOf(partition);
  TORC_CHECK(group.leading, "only a primary changes keys");
  group.ForgetHandedInterests();
  const auto propose = [&](SharedBytes payload) {
    group.proposed = shard.post.NextNumber();
    return &shard.post.Send(
        {ToConsensus::Kind::kPropose, partition, group.term, group.proposed, std::move(payload)});
  };
  const size_t unit_bytes = unit->size_bytes();
  std::vector<UnitEncoder::Part> parts;
  if (unit_bytes <= kWholeUnitBytesMax) [[likely]] {
    propose(unit->bytes());
  } else {
    parts = unit->TakeParts();
    for (const UnitEncoder::Part& part : parts) {
      ToConsensus* const sent = propose(part.payload);
      if (part.uncut) sent->uncut = std::make_unique<UncutValue>(*part.uncut);
    }
  }
  events_->Hold(partition, group.proposed);
  if (shard.saver.busy()) shard.saver.NoteUnit(partition, images);
  const int64_t leaving_bytes =
      unit_cause_ == Cause::kEviction ? LeavingBytes(state_->keyspace(), unit_bytes, images) : 0;
  group.tail.Add(group.proposed, std::move(images), leaving_bytes,
                 unit_cause_ == Cause::kCommand ? unit_bytes : 0);
  if (!parts.empty()) group.tail.KeepParts(std::move(parts));
  shard.groups.NoteProposed(partition);
  state_->replies.NoteChanged(partition);
  // No reply waits for an expiry or eviction as such: a command that sees it has touched the
  // partition itself. But an early read has done so without waiting for any unit.
  if (unit_cause_ == Cause::kCommand) {
    const bool awaits_holders =
        state_->replies.wanted() == WriteCopies::kOne && !reads_->MayAcknowledgeEarly(partition);
    state_->replies.touched().Add(partition,
                                  awaits_holders ? WriteCopies::kMost : state_->replies.wanted());
  }
  if (state_->replies.touched().has_early_read() &&
      state_->replies.touched().awaited(partition) == WriteCopies::kOne &&
      unit_cause_ != Cause::kCommand) {
    state_->replies.touched().Add(partition);
  }
}

}  // namespace torc::cluster
