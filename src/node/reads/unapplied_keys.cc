#include "node/reads/unapplied_keys.h"

#include <algorithm>
#include <array>

#include "command/spec/key_extraction.h"
#include "node/driver_bug.h"
#include "node/wire/call_keys.h"
#include "node/wire/record_keys.h"
#include "types/string/string.h"

namespace torc::cluster {

void UnappliedKeys::AddKeysOf(Argv effect, Hashes* hashes) const {
  if (hashes->size() > kKeysMax) return;
  const Command* const command = effect.empty() ? nullptr : CommandOf(*commands_, effect);
  if (command == nullptr || command->reach != Reach::kKeys) {
    hashes->push_back(kEveryKey);
  } else if (command->has_one_key) {
    hashes->push_back(copies_->HashOf(effect[FirstKeyPosition(*command, effect.size())]));
  } else {
    for (const CallKey& key : KeysOfCall(*command, DbIndex(), effect)) {
      if (hashes->size() <= kKeysMax) hashes->push_back(copies_->HashOf(key.text));
    }
  }
  if (hashes->size() > kKeysMax) hashes->back() = kEveryKey;
}

// The unit that erases an intent has its effects, unless the transaction has aborted.
void UnappliedKeys::FollowRecords(Argv effect, OfPartition* of) const {
  if (effect[0] == "DEL") {
    std::erase_if(of->intents, [&](const Intent& intent) {
      return std::ranges::count(effect, intent.record_key) > 0;
    });
    return;
  }
  const std::optional<TxnRecord> record = RecordWrittenBy(effect);
  if (!record.has_value() || record->effects.empty() || IsPlanted(DriverBug::kIntentUnseenAtCopy))
    return;
  Intent& intent = of->intents.emplace_back(Intent{std::string(effect[1]), {}});
  for (const KeptEffect& kept : record->effects) AddKeysOf(ViewsOf(kept.args), &intent.hashes);
}

void UnappliedKeys::OnLeased(const ToShard& message) {
  partitions_.resize(static_cast<size_t>(copies_->options().partition_count));
  OfPartition& of = partitions_[message.partition.value()] = {};
  of.last_notice = message.number;
  const PartitionTable* const records = copies_->TableOf(kSystemDb, message.partition);
  if (records == nullptr) return;
  records->ForEach([&](const Entry* entry) {
    const StringView value(*entry);
    FollowRecords(std::array<std::string_view, 3>{"SET", entry->key(), value.text()}, &of);
  });
}

void UnappliedKeys::OnLogged(const ToShard& message) {
  OfPartition& of = partitions_[message.partition.value()];
  of.last_notice = message.number;
  hashes_.clear();
  if (!unit_.Decode(message.unit)) {
    unit_.effects.clear();
    hashes_.push_back(kEveryKey);
  }
  for (const UnitEffect& effect : unit_.effects) {
    effect.db == kSystemDb ? FollowRecords(unit_.Args(effect), &of)
                           : AddKeysOf(unit_.Args(effect), &hashes_);
  }
  for (const uint64_t hash : hashes_) of.logged.Add(hash, message.index.value());
}

void UnappliedKeys::OnApply(const ToShard& message, KeyAges* ages, MonoUs now) {
  partitions_[message.partition.value()].logged.DropUpTo(message.index.value(), [&](uint64_t hash) {
    hash == kEveryKey ? ages->NotePartition(message.partition, now) : ages->NoteKey(hash, now);
  });
}

bool UnappliedKeys::MayHave(const KeyRef& key) const {
  const OfPartition& of = partitions_[key.partition.value()];
  const auto covers = [&](uint64_t hash) { return hash == key.hash || hash == kEveryKey; };
  return (of.logged.MayHave(key.hash) && !IsPlanted(DriverBug::kUnappliedKeyRead)) ||
         std::ranges::any_of(of.intents, [&](const Intent& intent) {
           return std::ranges::any_of(intent.hashes, covers);
         });
}

}  // namespace torc::cluster
