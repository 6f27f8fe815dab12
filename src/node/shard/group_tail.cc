#include "node/shard/group_tail.h"

#include "base/hash.h"

namespace torc::cluster {

bool GroupTail::IsListed(std::string_view key) const {
  for (; listed_count_ < units_.size(); ++listed_count_) {
    const Unit& unit = units_[listed_count_];
    if (unit.images.size() > PendingKeys::kKeysOfChangeMax) {
      keys_.Add(PendingKeys::kEveryKey, unit.number);
      continue;
    }
    for (const UndoImage& image : unit.images) {
      keys_.Add(image.is_of_table() ? PendingKeys::kEveryKey : HashBytes(image.key_text(), 0),
                unit.number);
    }
  }
  return keys_.MayHave(HashBytes(key, 0));
}

}  // namespace torc::cluster
