#pragma once

// What a read of several copies compares. The reader sends a digest of what it has; a node with
// another one answers with its items, and gets the reader's if these have more.

#include <string>
#include <string_view>
#include <vector>

#include "available/message.h"
#include "available/table.h"

namespace torc::available {

// All items of the key; or only those that a look at one of its fields needs.
std::string ScopeOfKey(KeyName key);
std::string ScopeOfField(KeyName key, std::string_view field);

// The XOR of its items' digests.
uint64_t DigestOfScope(const ItemTable& table, std::string_view scope);

// The answer to kFetch: items of the scopes that are different here, and this node's digests. Only
// the last message has the question's number.
std::vector<std::string> AnswerFetch(const ItemTable& table, const Message& fetch);
// Messages of kind kItems with the scopes that are different here.
std::vector<std::string> RepairScopes(const ItemTable& table, const std::vector<Scope>& theirs);

}  // namespace torc::available
