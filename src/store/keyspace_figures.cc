// A keyspace's statistics: keys, deadlines and bytes, by database and type.

#include "store/keyspace_figures.h"

#include "store/database.h"

namespace torc {

void AddFigures(const FiguresByType& from, FiguresByType* to) {
  for (size_t i = 0; i < from.size(); ++i) {
    (*to)[i].key_count += from[i].key_count;
    (*to)[i].entry_bytes += from[i].entry_bytes;
    (*to)[i].value_bytes += from[i].value_bytes;
  }
}

size_t PartitionTable::data_bytes() const {
  size_t bytes = 0;
  for (const TypeFigures& figures : by_type) bytes += figures.entry_bytes + figures.value_bytes;
  return bytes;
}

}  // namespace torc
