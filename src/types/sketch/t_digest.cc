#include "types/sketch/t_digest.h"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <tuple>

namespace torc {
namespace {

uint64_t CentroidAt(uint64_t index) {
  return sizeof(TDigestHead) + index * sizeof(Centroid);
}

std::vector<Centroid> CentroidsOf(const PagedBytes& bytes) {
  const auto head = PlainAt<TDigestHead>(bytes, 0);
  return PlainsAt<Centroid>(bytes, CentroidAt(0), size_t{head.merged_count} + head.unmerged_count);
}

// The point at `share` of the way from `low` to `high`, without overflow.
double PointBetween(double low, double high, double share) {
  return std::clamp(low * (1 - share) + high * share, low, high);
}

// Sorts the centroids and joins neighbours. One at quantile q may weigh n * q * (1 - q) * z /
// compression, with z = 2 ln n: the paper's scale function k2. About 2 * compression are left at most.
void MergeCentroids(std::vector<Centroid>* centroids, uint64_t compression) {
  if (centroids->empty()) return;
  std::ranges::sort(*centroids, {},
                    [](const Centroid& it) { return std::tie(it.mean, it.weight); });
  uint64_t total = 0;
  for (const Centroid& centroid : *centroids) total += centroid.weight;
  const double scale = 2 * std::numbers::ln2 * static_cast<double>(std::bit_width(total)) /
                       static_cast<double>(compression) / static_cast<double>(total);
  const auto limit_at = [&](uint64_t below) {
    return scale * static_cast<double>(below) * static_cast<double>(total - below);
  };
  size_t last = 0;
  uint64_t below = 0;
  for (const Centroid& next : std::span(*centroids).subspan(1)) {
    Centroid& open = (*centroids)[last];
    const uint64_t joined = open.weight + next.weight;
    if (static_cast<double>(joined) <= std::min(limit_at(below), limit_at(below + joined))) {
      const double share = static_cast<double>(next.weight) / static_cast<double>(joined);
      open = {PointBetween(open.mean, next.mean, share), joined};
    } else {
      below += open.weight;
      (*centroids)[++last] = next;
    }
  }
  centroids->resize(last + 1);
}

// Makes these the digest's only centroids.
void StoreMerged(SketchEdit* edit, TDigestHead* head, const std::vector<Centroid>& merged) {
  head->merged_weight = head->observations();
  head->merged_count = static_cast<uint32_t>(merged.size());
  head->unmerged_count = 0;
  head->merge_count = CountedUp(head->merge_count);
  edit->GrowTo(CentroidAt(merged.size()));
  edit->Write(CentroidAt(0), BytesOfPlains(merged));
}

}  // namespace

PagedBytes NewTDigest(uint64_t compression) {
  return NewSketchBytes(TDigestHead{.compression = compression}, sizeof(TDigestHead));
}

bool IsSoundTDigest(const PagedBytes& bytes) {
  if (bytes.size() < sizeof(TDigestHead)) return false;
  const auto head = PlainAt<TDigestHead>(bytes, 0);
  const uint64_t count = uint64_t{head.merged_count} + head.unmerged_count;
  if (head.compression == 0 || head.compression > kTDigestCompressionMax ||
      CentroidAt(count) > bytes.size() || count > bytes.allocated_bytes() / sizeof(Centroid) ||
      head.merged_weight > kTDigestObservationsMax || head.merge_count > kSketchCountMax) {
    return false;
  }
  uint64_t total = 0;
  for (const auto& [mean, weight] : CentroidsOf(bytes)) {
    if (!std::isfinite(mean) || weight == 0 || weight > kTDigestObservationsMax - total)
      return false;
    total += weight;
  }
  return total == head.observations();
}

void TDigestAdd(SketchEdit* edit, std::span<const double> values) {
  auto head = PlainAt<TDigestHead>(edit->bytes(), 0);
  for (const double value : values) {
    if (uint64_t{head.merged_count} + head.unmerged_count >= head.capacity()) {
      edit->Set(0, head);
      std::vector<Centroid> centroids = CentroidsOf(edit->bytes());
      MergeCentroids(&centroids, head.compression);
      StoreMerged(edit, &head, centroids);
    }
    const uint64_t index = uint64_t{head.merged_count} + head.unmerged_count++;
    edit->GrowTo(CentroidAt(index + 1));
    edit->Set(CentroidAt(index), Centroid{value + 0.0, 1});  // -0 becomes 0, which sorts the same
  }
  edit->Set(0, head);
}

std::optional<PagedBytes> MergeTDigests(std::span<const PagedBytes> sources, uint64_t compression) {
  // A merge on the way costs accuracy, so there is one only if the centroids take this much memory.
  constexpr size_t kGatheredMax = size_t{1} << 20;
  TDigestHead head{.compression = compression};
  std::vector<Centroid> all;
  for (const PagedBytes& source : sources) {
    head.merged_weight += PlainAt<TDigestHead>(source, 0).observations();
    if (head.merged_weight > kTDigestObservationsMax) return std::nullopt;
    if (all.size() > kGatheredMax) MergeCentroids(&all, compression);
    const std::vector<Centroid> centroids = CentroidsOf(source);
    all.insert(all.end(), centroids.begin(), centroids.end());
  }
  MergeCentroids(&all, compression);
  PagedBytes bytes;
  SketchEdit edit(&bytes);
  StoreMerged(&edit, &head, all);
  edit.Set(0, head);
  return bytes;
}

Distribution::Distribution(const PagedBytes& digest) : centroids_(CentroidsOf(digest)), before_{0} {
  MergeCentroids(&centroids_, PlainAt<TDigestHead>(digest, 0).compression);
  for (const Centroid& centroid : centroids_) before_.push_back(before_.back() + centroid.weight);
}

double Distribution::MiddleOf(size_t index) const {
  return static_cast<double>(before_[index]) + static_cast<double>(centroids_[index].weight) / 2;
}

double Distribution::ValueAt(uint64_t rank) const {
  const auto index =
      static_cast<size_t>(std::ranges::upper_bound(before_, rank) - before_.begin()) - 1;
  const double place = static_cast<double>(rank) + 0.5;
  const bool is_early = place < MiddleOf(index);
  if (place == MiddleOf(index) || index == (is_early ? 0 : centroids_.size() - 1))
    return centroids_[index].mean;
  const size_t low = is_early ? index - 1 : index;
  const double share = (place - MiddleOf(low)) / (MiddleOf(low + 1) - MiddleOf(low));
  return PointBetween(centroids_[low].mean, centroids_[low + 1].mean, share);
}

double Distribution::WeightBelow(double value) const {
  const auto index_of = [this](auto at) { return static_cast<size_t>(at - centroids_.begin()); };
  const size_t high = index_of(std::ranges::lower_bound(centroids_, value, {}, &Centroid::mean));
  const size_t above = index_of(std::ranges::upper_bound(centroids_, value, {}, &Centroid::mean));
  if (above > high || high == 0 || high == centroids_.size())
    return static_cast<double>(before_[high] + before_[above]) / 2;
  // Half of each neighbour is taken to lie evenly between the two, unless it is one observation.
  const Centroid& left = centroids_[high - 1];
  const Centroid& right = centroids_[high];
  const auto spread = [](const Centroid& it) {
    return it.weight == 1 ? 0 : static_cast<double>(it.weight) / 2;
  };
  const double half_gap = right.mean / 2 - left.mean / 2;
  const double share = half_gap > 0 ? (value / 2 - left.mean / 2) / half_gap : 0.5;
  return static_cast<double>(before_[high]) - spread(left) + (spread(left) + spread(right)) * share;
}

double Distribution::MeanOf(uint64_t from, uint64_t to) const {
  long double sum = 0;  // which the greatest doubles do not overflow
  for (size_t i = 0; i < centroids_.size(); ++i) {
    const uint64_t weight = std::clamp(before_[i + 1], from, to) - std::clamp(before_[i], from, to);
    sum += static_cast<long double>(weight) * centroids_[i].mean;
  }
  return static_cast<double>(sum / static_cast<long double>(to - from));
}

}  // namespace torc
