// What the rest of the system knows of vector sets.

#include "types/vector_set/vector_set_type.h"

#include <bit>

#include "base/hash.h"
#include "persist/rdb_format.h"
#include "types/vector_set/vector_set.h"

namespace torc {
namespace {

uint64_t DigestVectorSet(const Entry& entry, uint64_t seed) {
  const VectorSet& set = VectorSetOf(entry);
  const VectorShape& shape = set.shape();
  seed += (uint64_t{shape.dimensions} << 40) + (uint64_t{shape.input_dimensions} << 16) +
          (shape.links << 2) + static_cast<uint64_t>(shape.quantization);
  set.tree().ForEach([&](const VectorSet::Item& item) {
    const CodedVector vector = item.element->vector();
    seed = HashBytes(vector.record, seed + std::bit_cast<uint32_t>(vector.length));
    seed = HashBytes(item.element->attributes(), HashBytes(item.element->name(), seed));
  });
  return seed;
}

template <VectorSet::CopyKind kKind>
void CopyVectorSet(const Entry& from, Entry* to) {
  to->set_value_box(new VectorSet(VectorSetOf(from), kKind));
}

}  // namespace

const TypeOps kVectorSetType = {
    .name = "vectorset",
    .encoding = [](const Entry&) { return std::string_view("raw"); },
    .free_value = [](Entry* entry) { delete &VectorSetOf(*entry); },
    .copy_value = CopyVectorSet<VectorSet::CopyKind::kIndependent>,
    .outside_bytes = [](const Entry& entry) { return VectorSetOf(entry).allocated_bytes(); },
    .length = [](const Entry& entry) -> size_t { return VectorSetOf(entry).size(); },
    .digest = DigestVectorSet,
    .share_value = CopyVectorSet<VectorSet::CopyKind::kImage>,
    .rdb_types = RdbTypes({RdbType::kModule}),
    .reads_module = IsVectorSetModule,
    .rdb_type = [](const Entry&) { return static_cast<uint8_t>(RdbType::kModule); },
    .save = SaveVectorSet,
    .load = LoadVectorSet,
    .clone = CloneVectorSet};

}  // namespace torc
