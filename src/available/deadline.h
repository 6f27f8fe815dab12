#pragma once

// The end of a hash's, a set's or a sorted set's life: an item of its own beside the key's others.
// (A string's is part of its value, so that a new value never gets an old one's end.)

#include <string>
#include <string_view>
#include <vector>

#include "available/item.h"
#include "available/table.h"

namespace torc::available {

std::string EncodeDeadline(UnixMs at);
// Of an item of kind kDeadline; 0: there is none.
UnixMs DeadlineOf(const Item& item, UnixMs now);
// Whether it is one, and over.
bool IsDeadlineOver(std::string_view name, const Item& item, UnixMs now);
// Whether the item ends with that deadline, or is it. Both are names.
bool IsUnderDeadline(std::string_view name, std::string_view deadline);
// The first of those items.
std::vector<ItemTable::Entry> MembersOf(const ItemTable& table, std::string_view deadline,
                                        size_t count_max);

}  // namespace torc::available
