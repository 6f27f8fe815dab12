#include "store/packing/dictionary.h"

#include <algorithm>
#include <array>
#include <bit>

#include "base/check.h"
#include "store/packing/zstd_library.h"

namespace torc {
namespace {

struct DictionaryTable {
  std::array<std::atomic<Dictionary*>, kDictionaryIdCount> by_id{};
  std::atomic<size_t> count = 0;
  std::atomic<size_t> bytes = 0;
};
constinit DictionaryTable dictionary_table;

// Zstandard's levels 3 and 6, with tables that are no larger than the dictionary needs.
ZSTD_compressionParameters ParametersFor(PackingEffort effort, size_t dictionary_bytes) {
  const auto bits = static_cast<unsigned>(std::bit_width(dictionary_bytes - 1));
  const bool is_quick = effort == PackingEffort::kQuick;
  return {.windowLog = 19,
          .chainLog = 15,
          .hashLog = std::clamp(bits - 1, 15U, is_quick ? 16U : 17U),
          .searchLog = is_quick ? 1U : 3U,
          .minMatch = 5,
          .targetLength = 8,
          .strategy = is_quick ? ZSTD_dfast : ZSTD_lazy};
}

}  // namespace

Dictionary::Dictionary(std::string_view content)
    : content_(content),
      for_unpacking_(ZSTD_createDDict_byReference(content_.data(), content_.size())) {
  TORC_CHECK(for_unpacking_ != nullptr, "a dictionary is well-formed");
  ++dictionary_table.count;
  dictionary_table.bytes += allocated_bytes();
}

Dictionary::~Dictionary() {
  --dictionary_table.count;
  dictionary_table.bytes -= allocated_bytes();
  ZSTD_freeDDict(for_unpacking_);
}

size_t Dictionary::allocated_bytes() const {
  return content_.size() + ZSTD_sizeof_DDict(for_unpacking_);
}

Dictionary::Totals Dictionary::ReadTotals() {
  return {dictionary_table.count, dictionary_table.bytes};
}

Dictionary* Dictionary::Of(DictionaryId id) {
  return dictionary_table.by_id[id].load(std::memory_order_acquire);
}

[[gnu::noinline]] void Dictionary::Retain(DictionaryId id) {
  if (id >= kFirstDictionary) Of(id)->references_.fetch_add(1, std::memory_order_relaxed);
}

[[gnu::noinline]] void Dictionary::Release(DictionaryId id) {
  if (id >= kFirstDictionary && Of(id)->references_.fetch_sub(1, std::memory_order_acq_rel) == 1)
    delete dictionary_table.by_id[id].exchange(nullptr);
}

std::shared_ptr<const ZSTD_CDict> Dictionary::TablesFor(PackingEffort effort) {
  auto& [mutex, known] = match_tables_[static_cast<size_t>(effort)];
  const std::lock_guard lock(mutex);
  if (auto tables = known.lock()) return tables;
  const std::shared_ptr<ZSTD_CDict> made(
      ZSTD_createCDict_advanced(content_.data(), content_.size(), ZSTD_dlm_byRef, ZSTD_dct_auto,
                                ParametersFor(effort, content_.size()), kZstdMemoryInTransit),
      ZSTD_freeCDict);
  TORC_CHECK(made != nullptr, "a dictionary is well-formed");
  known = made;
  return made;
}

DictionaryRef DictionaryRef::Make(std::string_view content) {
  auto* const made = new Dictionary(content);
  DictionaryRef ref;
  for (size_t id = kFirstDictionary; id < kDictionaryIdCount; ++id) {
    Dictionary* none = nullptr;
    if (!dictionary_table.by_id[id].compare_exchange_strong(none, made)) continue;
    ref.id_ = static_cast<DictionaryId>(id);
    return ref;
  }
  delete made;
  return ref;
}

}  // namespace torc
