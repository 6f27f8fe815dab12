#include "types/sort/sort_pattern.h"

#include "command/cluster/cluster_interface.h"
#include "command/cluster/cluster_router.h"
#include "command/tier/readiness.h"
#include "resp/errors.h"
#include "store/tier/keyspace_tier.h"
#include "types/hash/hash.h"
#include "types/string/string.h"

namespace torc {
namespace {

std::optional<std::string> FieldOf(const CommandContext& context, const Entry& entry,
                                   std::string_view field) {
  if (entry.type() != ValueType::kHash || field.size() > CompactBlock::kElementBytesMax) {
    return std::nullopt;
  }
  const PlainEntry plain = PlainHash(entry);
  const HashView::Field found = HashView(*plain).Find(CompactNeedle(field));
  if (!found) return std::nullopt;
  const int64_t deadline_ms = found.rank();
  if (deadline_ms != kUnranked && deadline_ms < context.now.value()) return std::nullopt;
  return std::string(CompactText(found.value()).view());
}

constexpr std::string_view kLookupElsewhere =
    "CROSSSLOT BY or GET of SORT names a key of another node: give the pattern the hash tag of the "
    "sorted key, or use standalone-port";

// For a client of standalone-port the keys have been fetched before.
bool IsElsewhere(CommandContext& context, PartitionId partition) {
  const Session& session = context.session;
  if (session.standalone || session.internal) return false;
  if (session.reads_copy) return partition != context.Key(context.argv[1]).partition;
  return context.services.cluster_router != nullptr &&
         !context.services.cluster_router->AdmitsLookup(partition);
}

}  // namespace

SortPattern::SortPattern(std::string_view pattern) : itself_(pattern == "#") {
  const size_t star = pattern.find('*');
  constant_ = star == std::string_view::npos;
  if (constant_) return;
  prefix_ = pattern.substr(0, star);
  postfix_ = pattern.substr(star + 1);
  const size_t arrow = postfix_.find("->");
  if (arrow == std::string_view::npos || arrow + 2 == postfix_.size()) return;
  field_ = postfix_.substr(arrow + 2);
  postfix_ = postfix_.substr(0, arrow);
}

std::optional<std::string> SortPattern::Lookup(CommandContext& context, std::string_view element,
                                               std::string_view* error) const {
  if (itself_) return std::string(element);
  if (constant_) return std::nullopt;
  std::string key(prefix_);
  key.append(element).append(postfix_);
  const KeyRef ref = context.Key(key);
  if (error->empty() && IsElsewhere(context, ref.partition)) *error = kLookupElsewhere;
  const ClusterInterface* const cluster = context.services.cluster;
  if (error->empty() && cluster != nullptr && cluster->IsAvailable(context.session.db, key))
    *error = errors::kSortOfAvailable;
  if (!error->empty()) return std::nullopt;
  const DbIndex db = context.session.db;
  KeyspaceTier* const tier = context.Owner(ref).tier();
  const bool is_cold = tier != nullptr && tier->MayBeCold(db, ref);
  if (is_cold && !tier->Load(db, ref).ok())
    *error = NoteUnready(context.session, Readiness::kUnreadable);
  const Entry* const entry = error->empty() ? context.Read(ref) : nullptr;
  std::optional<std::string> text;
  if (entry != nullptr && !field_.empty()) {
    text = FieldOf(context, *entry, field_);
  } else if (entry != nullptr && entry->type() == ValueType::kString) {
    text = StringView(*entry).text();
  }
  if (is_cold && context.services.eviction->budget().IsFarExceeded()) tier->Unload(db, ref);
  return text;
}

}  // namespace torc
