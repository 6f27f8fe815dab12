#include "store/packing/dictionary_shelf.h"

#include <algorithm>
#include <string>
#include <utility>

#include "store/packing/gain_watch.h"
#include "store/packing/value_samples.h"

namespace torc {
namespace {

constexpr size_t kDictionaryBytesMin = size_t{16} << 10;
constexpr size_t kDictionaryBytesMax = size_t{256} << 10;
constexpr size_t kSampledPerDictionaryByte = 16;
constexpr size_t kDraftedBytesMin = size_t{32} << 10;
constexpr size_t kFormerMax = 3;
constexpr size_t kTrainedBytesMin = size_t{64} << 10;
// Below it a prefix gains less from a dictionary of its own than that takes.
constexpr size_t kBranchBytesMin = size_t{16} << 20;

size_t DictionaryBytesFor(size_t family_bytes) {
  constexpr size_t kFamilyPerDictionaryByte = 300;
  return std::clamp(family_bytes / kFamilyPerDictionaryByte, kDictionaryBytesMin,
                    kDictionaryBytesMax);
}

}  // namespace

// All is under the shelf's mutex.
struct DictionaryShelf::Family {
  enum class State : uint8_t { kSampling, kTraining, kSettled, kForgotten };
  struct Dated {
    DictionaryRef dictionary;
    UnixMs made_at;
  };

  Family(Scope scope_in, UnixMs now, std::string prefix_in = {}, double share_in = 1)
      : scope(scope_in), prefix(std::move(prefix_in)), share(share_in), current{{}, now} {}

  // What was offered has mostly been evicted, if it is several times maxmemory.
  size_t Bytes(size_t keyspace_bytes, size_t limit_bytes) const {
    return std::max(limit_bytes == 0 ? offered_bytes : std::min(offered_bytes, 3 * limit_bytes),
                    static_cast<size_t>(share * static_cast<double>(keyspace_bytes)));
  }
  bool IsOutgrown(size_t keyspace_bytes, size_t limit_bytes) const {
    return DictionaryBytesFor(Bytes(keyspace_bytes, limit_bytes)) >= 2 * dictionary_bytes &&
           offered_bytes >= 2 * offered_when_trained + kTrainedBytesMin * 8;
  }
  void NoteGain(size_t plain_bytes, size_t stored_bytes) {
    if (gains.WantsTraining(plain_bytes, stored_bytes) && state == State::kSettled)
      state = State::kSampling;
  }

  Scope scope;
  std::string prefix;
  double share;  // of the bytes of its scope, about
  State state = State::kSampling;
  // Whether `current` is worth packing with. If not, it is a draft, retired, or none.
  bool is_served = false;
  bool has_had_dictionary = false;
  bool was_trained_in_vain = false;  // then the next training is a small one
  Dated current;
  std::shared_ptr<MatchTables> quick_tables;  // of `current`, or null
  std::vector<Dated> former;
  size_t dictionary_bytes = 0;  // what the last training was asked for
  size_t offered_bytes = 0;     // of all new values
  size_t offered_when_trained = 0;
  GainWatch gains;
  ValueSamples samples;
  size_t sampled_among_bytes = 0;  // Bytes() at the last sample
  const void* sampled_by = nullptr;
  uint64_t waits_since = 0;  // the retirement count when its values began to wait for a dictionary
};

DictionaryShelf::DictionaryShelf() = default;
DictionaryShelf::~DictionaryShelf() = default;

std::shared_ptr<DictionaryShelf::Family> DictionaryShelf::FamilyOf(const Offer& offer) {
  const auto found = families_.find(offer.scope);
  if (found != families_.end()) {
    return *std::ranges::find_if(
        found->second, [&](const auto& family) { return offer.key.starts_with(family->prefix); });
  }
  if (family_count_ >= kFamiliesMax) return nullptr;
  ++family_count_;
  auto family = std::make_shared<Family>(offer.scope, now_);
  // A lap has passed none of its values, unless their former family was forgotten on its way.
  family->waits_since = retirement_count();
  return families_[offer.scope].emplace_back(std::move(family));
}

void DictionaryShelf::Renew(Family* family) {
  Retire(&family->current.dictionary);
  family->is_served = false;
  family->state = Family::State::kSampling;
  family->waits_since = ++retirement_count_;
}

DictionaryShelf::Advice DictionaryShelf::Advise(const Offer& offer) {
  const std::lock_guard lock(mutex_);
  Advice advice{.family = FamilyOf(offer)};
  if (advice.family == nullptr) return advice;
  Family& family = *advice.family;
  if (family.state == Family::State::kSettled &&
      family.IsOutgrown(offer.keyspace_bytes, limit_bytes()))
    Renew(&family);
  if (family.state == Family::State::kSampling) {
    family.samples.Add(offer.key, family.prefix.size(), offer.text);
    family.has_had_dictionary |= !offer.is_new;  // before its database was swapped, say
    family.sampled_by = offer.walk;
    family.sampled_among_bytes =
        family.was_trained_in_vain ? 0 : family.Bytes(offer.keyspace_bytes, limit_bytes());
    const size_t sampled_bytes = family.samples.size_bytes();
    if (offer.is_urgent && !family.is_served && !family.current.dictionary &&
        sampled_bytes >= kDraftedBytesMin) {
      family.current = {family.samples.Draft(), now_};
      family.has_had_dictionary = true;
      Retire(&family.current.dictionary);
    }
    const size_t wanted_bytes =
        kSampledPerDictionaryByte * DictionaryBytesFor(family.sampled_among_bytes);
    family.samples.Expect(wanted_bytes, kSampledPerDictionaryByte * kDictionaryBytesMax);
    if (sampled_bytes >= wanted_bytes) advice.training = BeginTraining(advice.family);
  }
  // A value that is packed already gains nothing from a draft.
  if (!family.is_served && !(offer.is_urgent && offer.is_new && family.current.dictionary)) {
    advice.kind = Advice::Kind::kWait;
    return advice;
  }
  if (offer.is_new) family.offered_bytes += offer.text.size();
  if (offer.is_new && family.gains.PassesOver()) {
    advice.kind = Advice::Kind::kLeave;
    family.NoteGain(offer.text.size(), offer.text.size());
  }
  advice.dictionary = family.current.dictionary;
  return advice;
}

void DictionaryShelf::Report(const Advice& advice, size_t plain_bytes, size_t stored_bytes) {
  if (advice.family == nullptr) return;
  const std::lock_guard lock(mutex_);
  if (advice.dictionary.id() == advice.family->current.dictionary.id())
    advice.family->NoteGain(plain_bytes, stored_bytes);
}

std::vector<DictionaryShelf::Training> DictionaryShelf::EndSampling(
    const void* walk, uint64_t retirement_count_at_begin) {
  const std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<Family>> waiting;
  for (const auto& [scope, families] : families_) {
    for (const std::shared_ptr<Family>& family : families) {
      if (family->state == Family::State::kSampling && !family->is_served &&
          family->sampled_by == walk && family->waits_since <= retirement_count_at_begin)
        waiting.push_back(family);
    }
  }
  std::vector<Training> trainings;
  for (const std::shared_ptr<Family>& family : waiting) {
    if (Training training = BeginTraining(family)) trainings.push_back(std::move(training));
  }
  return trainings;
}

// Returns nothing if the family does without a dictionary.
DictionaryShelf::Training DictionaryShelf::BeginTraining(const std::shared_ptr<Family>& family) {
  auto samples = std::make_shared<ValueSamples>(std::exchange(family->samples, {}));
  family->sampled_by = nullptr;
  const size_t bytes = std::min(DictionaryBytesFor(family->sampled_among_bytes),
                                samples->size_bytes() / kSampledPerDictionaryByte * 2);
  // A retired dictionary always gets a successor: its values would grow by more than that takes.
  const bool succeeds = !family->is_served && family->has_had_dictionary;
  const bool has_room =
      succeeds || limit_bytes() == 0 || Dictionary::ReadTotals().bytes < limit_bytes() / 32;
  if (!has_room && family->is_served) {
    family->state = Family::State::kSettled;
    family->gains.NoteTrained();
    return {};
  }
  if (samples->size_bytes() < kTrainedBytesMin || !has_room) {
    if (has_room) family->offered_bytes = 0;  // it is small now, whatever it has been
    Shelve(family.get(), {}, 0);
    return {};
  }
  family->state = Family::State::kTraining;
  const double share_min =
      static_cast<double>(kBranchBytesMin) / static_cast<double>(family->sampled_among_bytes + 1);
  std::vector<std::shared_ptr<Family>>& scope = families_[family->scope];
  for (ValueSamples::Branch& branch : samples->Branches(std::max(share_min, 0.02))) {
    const auto is_same = [&](const auto& other) { return other->prefix == branch.prefix; };
    if (family_count_ >= kFamiliesMax || std::ranges::any_of(scope, is_same)) continue;
    ++family_count_;
    scope.push_back(std::make_shared<Family>(family->scope, now_, std::move(branch.prefix),
                                             family->share * branch.share));
    Renew(scope.back().get());
  }
  std::ranges::stable_sort(scope, std::greater(),
                           [](const auto& each) { return each->prefix.size(); });
  return [this, family, samples = std::move(samples), bytes]() mutable {
    DictionaryRef trained = std::exchange(samples, nullptr)->Train(bytes);
    const auto tables =
        trained ? std::make_shared<MatchTables>(trained, PackingEffort::kQuick) : nullptr;
    if (trained) tables->Build();
    const std::lock_guard lock(mutex_);
    if (family->state != Family::State::kTraining) return;
    Shelve(family.get(), std::move(trained), bytes);
    family->quick_tables = tables;
  };
}

void DictionaryShelf::Shelve(Family* family, DictionaryRef trained, size_t dictionary_bytes) {
  if (family->is_served && family->current.dictionary) family->former.push_back(family->current);
  if (!family->is_served) retirement_count_.fetch_add(1, std::memory_order_release);
  if (trained) trained_count_.fetch_add(1, std::memory_order_release);
  // It outgrows a small dictionary soon.
  if (trained && family->was_trained_in_vain) family->offered_bytes = 0;
  family->was_trained_in_vain = !trained && dictionary_bytes > 0;
  family->has_had_dictionary = trained || !family->former.empty();
  family->current = {std::move(trained), now_};
  family->quick_tables.reset();
  family->is_served = true;
  family->state = Family::State::kSettled;
  family->dictionary_bytes = dictionary_bytes;
  family->offered_when_trained = family->offered_bytes;
  family->gains.NoteTrained();
}

void DictionaryShelf::Retire(DictionaryRef* dictionary) {
  if (!*dictionary || (*dictionary)->is_retired()) return;
  (*dictionary)->Retire();
  retirement_count_.fetch_add(1, std::memory_order_release);
}

void DictionaryShelf::Forget(std::optional<DbIndex> db) {
  const std::lock_guard lock(mutex_);
  std::erase_if(families_, [&](auto& scope) {
    if (db && scope.first.db != *db) return false;
    for (const std::shared_ptr<Family>& family : scope.second) {
      Retire(&family->current.dictionary);
      for (Family::Dated& former : family->former) Retire(&former.dictionary);
      *family = Family(family->scope, now_);
      family->state = Family::State::kForgotten;
    }
    family_count_ -= scope.second.size();
    return true;
  });
}

void DictionaryShelf::RenewIfDue(Family* family) {
  std::erase_if(family->former,
                [](const Family::Dated& former) { return !former.dictionary->is_shared(); });
  // All are renewed at once, so that the new one is trained on the old values too.
  const Family::Dated& oldest = family->former.empty() ? family->current : family->former[0];
  const bool is_due = now_ >= oldest.made_at + kRenewalMs || family->former.size() > kFormerMax;
  if (!is_due || family->state == Family::State::kTraining) return;
  for (Family::Dated& former : std::exchange(family->former, {})) Retire(&former.dictionary);
  Renew(family);
  family->current = {.dictionary = {}, .made_at = now_};
  family->samples = {};
}

void DictionaryShelf::Tick(const Circumstances& circumstances) {
  limit_bytes_.store(circumstances.limit_bytes, std::memory_order_relaxed);
  if (pools_mark_.exchange(circumstances.pools_mark) != circumstances.pools_mark) Forget({});
  std::vector<std::shared_ptr<MatchTables>> unbuilt;
  std::unique_lock lock(mutex_);
  now_ = circumstances.now;
  size_t ready_count = 0;
  for (const auto& [scope, families] : families_) {
    for (const std::shared_ptr<Family>& family : families) {
      RenewIfDue(family.get());
      if (!circumstances.is_room_scarce || !family->is_served || !family->current.dictionary ||
          ++ready_count > MatchTables::kHeldMax) {
        family->quick_tables.reset();
      } else if (family->quick_tables == nullptr) {
        family->quick_tables = unbuilt.emplace_back(
            std::make_shared<MatchTables>(family->current.dictionary, PackingEffort::kQuick));
      }
    }
  }
  lock.unlock();
  for (std::shared_ptr<MatchTables>& tables : unbuilt)
    Run([tables = std::move(tables)] { tables->Build(); });
}

void DictionaryShelf::set_runner(std::function<void(Training)> runner) {
  const std::lock_guard lock(mutex_);
  runner_ = std::move(runner);
}

void DictionaryShelf::Run(Training training) {
  std::unique_lock lock(mutex_);
  if (runner_) return runner_(std::move(training));
  lock.unlock();
  training();
}

}  // namespace torc
