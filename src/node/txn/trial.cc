#include "node/txn/trial.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/text.h"
#include "command/cluster/available_keys.h"
#include "command/tier/unread_keys.h"
#include "node/search/search_answers.h"
#include "node/shard/key_listing.h"
#include "resp/errors.h"
#include "resp/resp_text.h"
#include "store/tier/keyspace_tier.h"
#include "store/undo_copies.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kMalformedStep = "-ERR another node has sent a malformed request\r\n";

}  // namespace

void EmitKept(EffectFeed* feed, const KeptEffect& effect, PartitionId partition) {
  const std::vector<std::string_view> args = ViewsOf(effect.args);
  std::vector<std::vector<std::string_view>> parts;
  std::vector<KeyEvent> events;
  parts.reserve(effect.events.size());
  events.reserve(effect.events.size());
  for (const KeptEvent& event : effect.events) {
    events.push_back({event.event_class, event.name, event.key, event.db,
                      parts.emplace_back(ViewsOf(event.parts))});
  }
  feed->EmitUnit({.db = effect.db,
                  .args = args,
                  .events = events,
                  .client = ClientId(effect.client),
                  .only = partition});
}

Trial::Trial(Parts parts)
    : parts_(parts),
      served_(&parts.state->keyspace()),
      kept_(parts.kept == nullptr ? nullptr : parts.kept->get()),
      earlier_effect_count_(parts.effects->size()) {
  parts_.scratch->Begin(parts_.now);
  const size_t kept_count = kept_ == nullptr ? 0 : kept_->effect_count();
  for (const auto& [step, effect] : std::span(*parts_.effects).subspan(kept_count)) {
    if (IsOfWholePartition(effect.args[0])) {
      ApplyToAll(effect);
      continue;
    }
    const std::vector<std::string_view> argv = ViewsOf(effect.args);
    for (const CallKey& key : KeysOfEffect(*parts_.state->parts.commands, effect)) {
      Load(key.db, key.text, CommandOf(*parts_.state->parts.commands, argv)->value_need(argv));
    }
    if (has_failed()) return;
    parts_.scratch->Replay(effect.db, argv);
    RemoveStandIns();
  }
}

// For eviction and INFO a try counts as a use, whether or not it commits.
Trial::~Trial() {
  Keyspace& tried = parts_.scratch->keyspace();
  for (const auto& [db, key] : parts_.scratch->keys()) {
    const Keyspace::Found copy = tried.Peek(db, served_->Ref(key));
    Entry* const original = copy ? OriginalOf(db, key) : nullptr;
    if (original != nullptr) original->set_clock(copy.entry->clock());
  }
  served_->stats().hits += std::exchange(tried.stats().hits, 0);
  served_->stats().misses += std::exchange(tried.stats().misses, 0);
  tried.pools().MoveStats(&served_->pools());
  KeepKeys();
  parts_.scratch->End();
}

void Trial::KeepKeys() {
  constexpr size_t kReplayedEffectsMax = 8;
  if (parts_.kept == nullptr || earlier_effect_count_ <= kReplayedEffectsMax) return;
  // Only a replay brings back what a flush or a swap has done.
  if (has_failed() || is_all_flushed_ || !sources_.empty()) return parts_.kept->reset();
  if (kept_ == nullptr) *parts_.kept = std::make_unique<TriedKeys>(served_);
  (*parts_.kept)->Keep(*parts_.scratch, parts_.effects->size());
}

void Trial::LoadAllKept() {
  if (kept_ == nullptr) return;
  for (const Scratch::Key& key : kept_->Keys()) Load(key.first, key.second);
}

std::optional<DbIndex> Trial::SourceOf(DbIndex db) const {
  if (is_all_flushed_) return std::nullopt;
  const auto found = sources_.find(db);
  return found == sources_.end() ? db : found->second;
}

Entry* Trial::OriginalOf(DbIndex db, std::string_view key) const {
  const std::optional<DbIndex> source = SourceOf(db);
  return source.has_value() ? served_->Peek(*source, served_->Ref(key)).entry : nullptr;
}

void Trial::Load(DbIndex db, std::string_view key, ValueNeed need) {
  const std::optional<DbIndex> source = SourceOf(db);
  if (!parts_.scratch->Admit(db, key) || !source.has_value()) return;
  const KeyRef ref = served_->Ref(key);
  if (const auto kept = kept_ == nullptr ? std::nullopt : kept_->Take({db, std::string(key)})) {
    if (*kept != nullptr) parts_.scratch->keyspace().Adopt(db, ref, *kept);
    return;
  }
  if (KeyspaceTier* const tier = served_->tier();
      tier != nullptr && tier->MayBeCold(*source, ref)) {
    const bool needs_value = need == ValueNeed::kValue || need == ValueNeed::kOverwrite;
    const auto facts =
        needs_value ? std::nullopt : UnreadFactsOf(*served_, *source, ref, parts_.now);
    if (facts.has_value()) return StandIn(db, key, facts->expiry_ms);
    if (const auto loaded = tier->Load(*source, ref); !loaded.ok()) {
      if (need == ValueNeed::kRemoval) return StandIn(db, key, Entry::kNoExpiry);
      if (need != ValueNeed::kOverwrite) failure_ = loaded.status();
      return;
    }
  }
  const Entry* const original = served_->Peek(*source, ref).entry;
  if (original == nullptr) return;
  parts_.scratch->keyspace().Adopt(db, ref,
                                   SharingCopy(*served_, *original, original->expiry_ms()));
}

void Trial::StandIn(DbIndex db, std::string_view key, int64_t expiry_ms) {
  const std::string deadline = std::to_string(expiry_ms);
  std::vector<std::string_view> argv = {"SET", key, ""};
  if (expiry_ms != Entry::kNoExpiry) argv.insert(argv.end(), {"PXAT", deadline});
  parts_.scratch->Replay(db, argv);
  stand_ins_.emplace_back(db, key);
}

// One that the command has removed stays admitted: the key is gone for the transaction.
void Trial::RemoveStandIns() {
  for (const Scratch::Key& key : std::exchange(stand_ins_, {})) {
    if (parts_.scratch->keyspace().Peek(key.first, served_->Ref(key.second)))
      parts_.scratch->Dismiss(key);
  }
}

void Trial::ApplyToAll(const KeptEffect& effect) {
  if (const auto swapped = SwappedBy(ViewsOf(effect.args))) {
    const auto [a, b] = *swapped;
    const std::optional<DbIndex> source_of_a = SourceOf(a);
    const std::optional<DbIndex> source_of_b = SourceOf(b);
    sources_[a] = source_of_b;
    sources_[b] = source_of_a;
    return parts_.scratch->Swap(a, b, parts_.partition);
  }
  is_all_flushed_ |= effect.args[0] == "FLUSHALL";
  sources_[effect.db] = std::nullopt;
  for (const Scratch::Key& key : parts_.scratch->keys()) {
    if (is_all_flushed_ || key.first == effect.db) parts_.scratch->Remove(key);
  }
}

// Where it finds no key it has no effect.
void Trial::RunOnAll(const Step& step) {
  std::vector<DbIndex> concerned = {step.db};
  if (const auto swapped = SwappedBy(ViewsOf(step.args))) {
    if (swapped->first == swapped->second) return;
    concerned = {swapped->first, swapped->second};
  }
  const int64_t db_count = DatabasesOfNode(parts_.state->parts.options->command);
  for (uint32_t db = 0; step.args[0] == "FLUSHALL" && db < db_count; ++db)
    concerned.emplace_back(db);
  for (const DbIndex db : concerned) {
    served_->pools().NoteCleared(db, parts_.partition);
    served_->packing().NoteCleared(db);
  }
  if (std::ranges::none_of(concerned, [this](DbIndex db) { return Count(db) > 0; })) return;
  const KeptEffect effect{.db = step.db, .args = step.args};
  ApplyToAll(effect);
  parts_.effects->push_back({step.number, effect});
}

std::string Trial::Run(const Step& step) {
  if (step.db.value() >= DatabasesOfNode(parts_.state->parts.options->command)) {
    return EncodedError(errors::kDbIndexOutOfRange);
  }
  if (step.op == Step::Op::kCopy && IsTooLargeToCopy(step)) return std::string(kCopiesTooLarge);
  if (step.op == Step::Op::kCommand || step.op == Step::Op::kCopy) return RunCommand(step);
  if (step.op == Step::Op::kSearch)
    return AnswerSearchOfPartition(*parts_.state, parts_.partition, step);
  LoadAllKept();
  if (step.op == Step::Op::kCount) return std::to_string(Count(step.db));
  if (step.op == Step::Op::kList && step.args.size() >= 3) return EncodeKeyList(List(step));
  const bool is_flush = step.args.size() == 1 && IsFlush(step.args[0]);
  if (step.op != Step::Op::kFlush || (!is_flush && !SwappedBy(ViewsOf(step.args)))) {
    return std::string(kMalformedStep);
  }
  RunOnAll(step);
  return {};
}

// Told by its memory, since the DUMP alone could outlast the locks.
bool Trial::IsTooLargeToCopy(const Step& step) {
  constexpr size_t kMemoryPerDumpedByte = 4;
  if (step.args.size() != 2 || served_->Ref(step.args[1]).partition != parts_.partition)
    return false;
  Load(step.db, step.args[1]);
  const Entry* const entry =
      parts_.scratch->keyspace().Peek(step.db, served_->Ref(step.args[1])).entry;
  return entry != nullptr && entry->type() != ValueType::kString && !entry->ExpiredAt(parts_.now) &&
         served_->usage().PlainBytes(*entry) > kMemoryPerDumpedByte * kCopiedCollectionBytesMax;
}

std::string Trial::RunCommand(const Step& step) {
  const std::vector<std::string_view> argv = ViewsOf(step.args);
  const Command* const command = CommandOf(*parts_.state->parts.commands, argv);
  const auto keys =
      command == nullptr ? std::vector<CallKey>() : KeysOfCall(*command, step.db, argv);
  const auto is_here = [this](const CallKey& key) {
    return served_->Ref(key.text).partition == parts_.partition;
  };
  if (command == nullptr || keys.empty() || !std::ranges::all_of(keys, is_here))
    return std::string(kMalformedStep);
  for (const CallKey& key : keys) Load(key.db, key.text, command->value_need(argv));
  if (has_failed()) return {};
  Scratch::Result result = parts_.scratch->Run(*command, step);
  has_too_large_reply_ |= result.is_reply_too_large;
  RemoveStandIns();
  Keep(step, &result);
  return std::move(result.reply);
}

void Trial::Keep(const Step& step, Scratch::Result* result) {
  bool has_told = false;
  for (size_t i = 0; i < result->effects.size(); ++i) {
    KeptEffect& effect = result->effects[i];
    if (effect.args.empty()) {
      EmitKept(&parts_.state->shard().feed(), effect, parts_.partition);
      continue;
    }
    if (result->causes[i] != Cause::kCommand) {
      // Other readers of the key may have an earlier time.
      if (!parts_.locks->IsExclusive(served_->HashOf(effect.args[1]))) continue;
    } else if (step.events.has_value()) {
      effect.events = std::exchange(has_told, true) ? std::vector<KeptEvent>() : *step.events;
    }
    effect.client = step.client;
    parts_.effects->push_back({step.number, std::move(effect)});
  }
}

size_t Trial::Count(DbIndex db) {
  const size_t tried = parts_.scratch->keyspace().partitions().KeyCount(db, parts_.partition);
  const std::optional<DbIndex> source = SourceOf(db);
  if (!source.has_value()) return tried;
  const auto replaced = std::ranges::count_if(parts_.scratch->keys(), [&](const Scratch::Key& key) {
    return key.first == db &&
           (UnreadFactsOf(*served_, *source, served_->Ref(key.second), parts_.now).has_value() ||
            OriginalOf(db, key.second) != nullptr);
  });
  return served_->partitions().KeyCount(*source, parts_.partition) - static_cast<size_t>(replaced) +
         tried + CountAvailable(parts_.state->services().cluster, *source, parts_.partition).keys;
}

// The keys of the scratch shard stand in for their originals, and come at the partition's end.
KeyList Trial::List(const Step& step) {
  KeyListing listing(parts_.state, step.args, parts_.now);
  const std::set<Scratch::Key>& tried = parts_.scratch->keys();
  const auto is_tried = [&](const Entry& entry) {
    return !tried.empty() && tried.contains({step.db, std::string(entry.key())});
  };
  if (const std::optional<DbIndex> source = SourceOf(step.db))
    listing.Walk(*source, parts_.partition, is_tried, &failure_);
  if (listing.list().next != 0) return std::move(listing.list());
  for (const auto& [db, key] : tried) {
    const Keyspace::Found found = parts_.scratch->keyspace().Peek(db, served_->Ref(key));
    if (db == step.db && found) listing.LookAt(*found.entry);
  }
  return std::move(listing.list());
}

}  // namespace torc::cluster
