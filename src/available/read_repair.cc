#include "available/read_repair.h"

#include <utility>

namespace torc::available {
namespace {

// Calls `visit(entry)`.
template <typename Visit>
void ForEachInScope(const ItemTable& table, std::string_view scope, const Visit& visit) {
  const NameParts parts = PartsOf(scope);
  if (parts.kind == Kind::kString) {
    return table.ForEachOf(parts.key, Kind::kString, [&](const ItemTable::Entry& entry) {
      visit(entry);
      return true;
    });
  }
  for (size_t i = 0; i < kKinds; ++i) {
    const auto kind = static_cast<Kind>(i);
    const bool has_fields = kind != Kind::kString && kind != Kind::kDeadline;
    const auto entry = table.Look(MakeName(parts.key, kind, has_fields ? parts.field : ""));
    if (entry) visit(*entry);
  }
}

// Each begins with `head`.
std::vector<std::string> MessagesOfDiffering(const ItemTable& table,
                                             const std::vector<Scope>& theirs,
                                             const Message& head) {
  std::vector<std::string> messages;
  for (const Scope& scope : theirs) {
    if (!table.Holds(ItemTable::SlotOf(scope.name))) continue;
    if (DigestOfScope(table, scope.name) == scope.digest) continue;
    ForEachInScope(table, scope.name, [&](const ItemTable::Entry& entry) {
      if (messages.empty() || messages.back().size() > kMessageBytesGoal) {
        messages.push_back(EncodeMessage(head));
      }
      if (const auto item = table.Whole(entry)) AddItem(entry.name, *item, &messages.back());
    });
  }
  return messages;
}

}  // namespace

std::string ScopeOfKey(KeyName key) {
  return MakeName(key, Kind::kString, {});
}

std::string ScopeOfField(KeyName key, std::string_view field) {
  return MakeName(key, Kind::kHash, field);
}

uint64_t DigestOfScope(const ItemTable& table, std::string_view scope) {
  uint64_t digest = 0;
  ForEachInScope(table, scope, [&](const ItemTable::Entry& entry) { digest ^= entry.digest; });
  return digest;
}

std::vector<std::string> AnswerFetch(const ItemTable& table, const Message& fetch) {
  std::vector<std::string> messages =
      MessagesOfDiffering(table, fetch.scopes, {.kind = Message::Kind::kFetched});
  Message last = {.kind = Message::Kind::kFetched, .number = fetch.number};
  for (const Scope& scope : fetch.scopes) {
    if (!table.Holds(ItemTable::SlotOf(scope.name))) continue;
    const uint64_t digest = DigestOfScope(table, scope.name);
    if (digest != scope.digest) last.scopes.push_back({scope.name, digest});
  }
  messages.push_back(EncodeMessage(last));
  return messages;
}

std::vector<std::string> RepairScopes(const ItemTable& table, const std::vector<Scope>& theirs) {
  return MessagesOfDiffering(table, theirs, {.kind = Message::Kind::kItems});
}

}  // namespace torc::available
