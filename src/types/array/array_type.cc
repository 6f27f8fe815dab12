// What the rest of the system knows of arrays.

#include "types/array/array_type.h"

#include "base/hash.h"
#include "base/text.h"
#include "persist/rdb_format.h"

namespace torc {
namespace {

uint64_t Digest(const Entry& entry, uint64_t seed) {
  ArrayOf(entry).ForEachIn({}, [&](const ArrayElement& element) {
    seed = HashBytes(DecimalText::Unsigned(element.index()).view(), seed);
    seed = HashBytes(element.value(), seed);
    return true;
  });
  return HashBytes(DecimalText::Unsigned(ArrayOf(entry).next_index).view(), seed);
}

void CopyValue(const Entry& from, Entry* to) {
  to->set_value_box(new ArrayValue(ArrayOf(from).Clone()));
}

bool RelocateValue(Entry* entry, BlockMover& mover, uint64_t* place, size_t items_max) {
  return ArrayOf(*entry).Relocate(mover, place, items_max);
}

}  // namespace

const TypeOps kArrayType = {
    .name = "array",
    .encoding = [](const Entry&) { return std::string_view("sliced-array"); },
    .free_value = [](Entry* entry) { delete &ArrayOf(*entry); },
    .copy_value = CopyValue,
    .outside_bytes = [](const Entry& entry) { return ArrayOf(entry).size_bytes(); },
    .length = [](const Entry& entry) -> size_t { return ArrayOf(entry).count(); },
    .digest = Digest,
    .relocate = RelocateValue,
    .rdb_types = RdbTypes({RdbType::kArray}),
    .rdb_type = [](const Entry&) { return static_cast<uint8_t>(RdbType::kArray); },
    .save = SaveArray,
    .load = LoadArray,
    .save_whole = SaveArrayWhole,
    .clone = CloneArray};

}  // namespace torc
