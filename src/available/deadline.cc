#include "available/deadline.h"

#include "base/bytes.h"

namespace torc::available {

std::string EncodeDeadline(UnixMs at) {
  std::string bytes;
  ByteWriter(&bytes).Fixed(at.value());
  return bytes;
}

UnixMs DeadlineOf(const Item& item, UnixMs now) {
  const Version* const winner = item.Winner(now);
  if (winner == nullptr || winner->bytes.size() != sizeof(int64_t)) return {};
  return UnixMs(LoadLe<int64_t>(winner->bytes.data()));
}

bool IsDeadlineOver(std::string_view name, const Item& item, UnixMs now) {
  if (PartsOf(name).kind != Kind::kDeadline) return false;
  return HasPassed(DeadlineOf(item, now), now);
}

bool IsUnderDeadline(std::string_view name, std::string_view deadline) {
  deadline.remove_suffix(1);  // its kind
  return name.starts_with(deadline) && PartsOf(name).kind != Kind::kString;
}

std::vector<ItemTable::Entry> MembersOf(const ItemTable& table, std::string_view deadline,
                                        size_t count_max) {
  std::vector<ItemTable::Entry> members;
  table.ForEachOf(PartsOf(deadline).key, Kind::kHash, [&](const ItemTable::Entry& entry) {
    members.push_back(entry);
    return members.size() < count_max;
  });
  return members;
}

}  // namespace torc::available
