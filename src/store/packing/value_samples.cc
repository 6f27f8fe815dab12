#include "store/packing/value_samples.h"

#include <algorithm>
#include <span>

#include "base/memory.h"
#include "store/packing/text_packer.h"
#include "store/packing/zstd_library.h"
#include "store/workload/prefix_rows.h"

namespace torc {
namespace {

constexpr size_t kSampleBytesMax = size_t{32} << 10;
// What training allocates, at most. It is freed at once, so no key is evicted for it.
constexpr size_t kTrainingBytes = size_t{2} << 20;

// Whether the dictionary packs these texts clearly better than none does.
bool Repays(DictionaryId dictionary, std::string_view texts, std::span<const size_t> sizes) {
  TextPacker packer;
  std::string with;
  std::string without;
  for (const size_t size : sizes) {
    packer.Append(texts.substr(0, size), dictionary, PackingEffort::kQuick, &with);
    packer.Append(texts.substr(0, size), kZstdAlone, PackingEffort::kQuick, &without);
    texts.remove_prefix(size);
  }
  return with.size() < without.size() - without.size() / 32;
}

}  // namespace

void ValueSamples::Add(std::string_view key, size_t family_bytes, std::string_view text) {
  constexpr size_t kPrefixesMax = 512;
  constexpr int kWordsMax = 4;
  text = text.substr(0, kSampleBytesMax);
  texts_.Append(text);
  sizes_.push_back(text.size());
  size_t end = family_bytes;
  for (int i = 0; i < kWordsMax; ++i) {
    const size_t word_bytes = FirstWordOfKey(key.substr(end)).size();
    end += word_bytes;
    if (word_bytes == 0 || end == key.size()) return;
    const std::string_view prefix = key.substr(0, end);
    // Samples come in random order, so a prefix that matters comes before the map is full.
    if (bytes_by_prefix_.size() == kPrefixesMax && !bytes_by_prefix_.contains(prefix)) return;
    bytes_by_prefix_[std::string(prefix)] += text.size();
  }
}

void ValueSamples::Expect(size_t bytes, size_t bytes_max) {
  constexpr size_t kQuicklyCopiedBytes = size_t{128} << 10;  // and a small family never has more
  if (size_bytes() < kQuicklyCopiedBytes || size_bytes() >= bytes ||
      texts_.capacity() >= bytes + kSampleBytesMax)
    return;
  texts_.ReserveLast(std::min(2 * bytes, bytes_max) + kSampleBytesMax - size_bytes());
}

DictionaryRef ValueSamples::Draft() const {
  constexpr size_t kDraftBytesMax = size_t{64} << 10;
  // A user's bytes must not begin it: they could be the magic number of a trained dictionary.
  return DictionaryRef::Make(std::string(8, '\0').append(texts_.view().substr(0, kDraftBytesMax)));
}

DictionaryRef ValueSamples::Train(size_t dictionary_bytes) const {
  // The first samples judge the result, so it is not trained on them.
  size_t judge_count = 0;
  size_t judge_bytes = 0;
  while (judge_count < sizes_.size() && judge_bytes < texts_.size() / 32)
    judge_bytes += sizes_[judge_count++];
  ZDICT_fastCover_params_t parameters{};
  parameters.k = 1000;
  parameters.d = 8;
  parameters.f = 18;
  parameters.accel = 1;
  parameters.zParams.compressionLevel = 3;
  std::string content(dictionary_bytes, '\0');
  const TransitClaim claim(kTrainingBytes);
  const size_t bytes = ZDICT_trainFromBuffer_fastCover(
      content.data(), content.size(), texts_.data() + judge_bytes, sizes_.data() + judge_count,
      static_cast<unsigned>(sizes_.size() - judge_count), parameters);
  DictionaryRef trained;
  if (ZDICT_isError(bytes) == 0) trained = DictionaryRef::Make({content.data(), bytes});
  if (trained && !Repays(trained.id(), texts_.view(), std::span(sizes_).first(judge_count)))
    trained = {};
  return trained;
}

std::vector<ValueSamples::Branch> ValueSamples::Branches(double share_min) const {
  // A prefix that nearly all keys have sets nothing apart.
  constexpr double kShareMax = 0.9;
  std::vector<Branch> branches;
  for (const auto& [prefix, bytes] : bytes_by_prefix_) {
    const double share = static_cast<double>(bytes) / static_cast<double>(texts_.size());
    const bool is_new = branches.empty() || !prefix.starts_with(branches.back().prefix);
    if (is_new && share >= share_min && share <= kShareMax) branches.push_back({prefix, share});
  }
  return branches;
}

}  // namespace torc
