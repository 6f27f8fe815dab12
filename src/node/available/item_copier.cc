#include "node/available/item_copier.h"

#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "node/available/available_values.h"
#include "types/hll/hyperloglog.h"
#include "types/string/string.h"

namespace torc::cluster {
namespace {

using available::KeyName;
using available::Kind;

constexpr size_t kItemsCopiedAtOnce = 500;

}  // namespace

// --- Slices

template <typename Step>
void ItemCopier::Begin(KeyName key, Step step) {
  if (!IsBusy(key) && step(key)) [[likely]]
    return;
  jobs_.push_back({std::string(key.text), key.db, KeySlot(key.text), values_.coordinator().wanted(),
                   std::move(step)});
}

bool ItemCopier::HasJobFor(KeyName key) const {
  return std::ranges::any_of(
      jobs_, [&](const Job& job) { return job.db == key.db && job.key == key.text; });
}

bool ItemCopier::IsBusy(Slot slot) const {
  return std::ranges::find(jobs_, slot, &Job::slot) != jobs_.end();
}

void ItemCopier::DoStep() {
  const Job& job = jobs_.front();
  const available::Copies wanted = values_.coordinator().wanted();
  const AvailableValues::Writer writer = values_.SetWriter(AvailableValues::Writer::kHandler);
  values_.coordinator().Want(job.copies);
  if (job.step({job.key, job.db})) {
    jobs_.pop_front();
    ++ended_count_;
  }
  values_.coordinator().Want(wanted);
  values_.SetWriter(writer);
}

bool ItemCopier::Continue() {
  if (is_busy()) DoStep();
  return std::exchange(told_count_, ended_count_) != ended_count_;
}

void ItemCopier::Finish() {
  while (is_busy()) DoStep();
}

// --- What is copied

void ItemCopier::RemoveItems(KeyName key, Kind first) {
  Begin(key, [this, first, next = std::string()](KeyName of) mutable {
    return values_.WriterOf(of).RemoveSome(first, &next, kItemsCopiedAtOnce);
  });
}

void ItemCopier::CopyKey(KeyName key, What what) {
  Begin(key, [this, what, next = std::string()](KeyName of) mutable {
    available::KeyWriter writer = values_.WriterOf(of);
    const Entry* const entry = values_.Peek(of);
    if (entry == nullptr) return writer.RemoveSome(Kind::kString, &next, kItemsCopiedAtOnce);
    if (entry->type() != ValueType::kString) {
      writer.SetDeadline(ExpiryOf(*entry));
      return true;
    }
    const StringView value(*entry);
    // A HyperLogLog may be the union of siblings, of which the item would keep one.
    if (what == What::kExpiry && !IsHyperLogLog(value.text())) {
      writer.SetExpiry(Kind::kString, {}, ExpiryOf(*entry));
      return true;
    }
    if (!writer.RemoveSome(Kind::kHash, &next, kItemsCopiedAtOnce)) return false;
    writer.SetAlone(Kind::kString, {}, value.text(), ExpiryOf(*entry));
    return true;
  });
}

void ItemCopier::CopySome(KeyName key, Kind kind, std::span<const std::string_view> names,
                          What what) {
  available::KeyWriter writer = values_.WriterOf(key);
  const Entry* const entry = values_.Peek(key);
  // What a condition has passed over must not get a later version, which would win over others'.
  const auto is_as_before = [&](std::string_view name, const PartValue& part) {
    const auto old = values_.coordinator().table().Look(MakeName(key, kind, name));
    if (kind == Kind::kZset) return old && old->item.Score(available::kBeforeExpiry) == part.bytes;
    const available::Version* const winner =
        old ? old->item.Winner(available::kBeforeExpiry) : nullptr;
    return (winner == nullptr ? UnixMs() : winner->expires) == part.expires;
  };
  for (const std::string_view name : names) {
    const std::optional<PartValue> part = entry == nullptr ? std::nullopt : PartOf(*entry, name);
    if (!part) {
      writer.Remove(kind, name);
    } else if (what != What::kValue && is_as_before(name, *part)) {
      continue;
    } else if (what == What::kExpiry) {
      writer.SetExpiry(kind, name, part->expires);
    } else {
      writer.SetAlone(kind, name, part->bytes, part->expires);
    }
  }
}

void ItemCopier::CopyParts(KeyName key, Kind kind, std::span<const std::string_view> names,
                           What what) {
  if (names.size() <= kItemsCopiedAtOnce && !IsBusy(key)) {
    CopySome(key, kind, names, what);
    return values_.Reveal(key, kind);
  }
  size_t bytes = 0;
  for (const std::string_view name : names) bytes += name.size() + 2;
  std::string kept;
  kept.reserve(bytes);
  for (const std::string_view name : names) ByteWriter(&kept).Blob(name);
  Begin(key, [=, this, kept = std::move(kept), done = size_t{0}](KeyName of) mutable {
    ByteReader left(std::string_view(kept).substr(done));
    std::vector<std::string_view> some;
    while (!left.done() && some.size() < kItemsCopiedAtOnce) some.push_back(left.Blob(SIZE_MAX));
    done = kept.size() - left.remaining();
    CopySome(of, kind, some, what);
    if (left.done()) values_.Reveal(of, kind);
    return left.done();
  });
}

}  // namespace torc::cluster
