// What is checked of a query before any document is read.

#include <algorithm>

#include "command/cluster/cluster_interface.h"
#include "types/search/query_commands.h"

namespace torc {

bool ReadsWholeIndex(const Command& command, Argv argv) {
  if (command.spec.group != Group::kSearch) return false;
  if (command.spec.name == "ft.dropindex")
    return argv.size() == 3 && EqualsIgnoreCase(argv[2], "DD");
  return command.Has(kMayYield) || command.spec.name == "ft.info";
}

StatusOr<FieldIndex> TagFieldOf(const IndexSpec& spec, std::string_view name) {
  const std::optional<FieldIndex> field = spec.definition.Find(name);
  if (field && spec.definition.fields[*field].kind == IndexField::Kind::kTag) return *field;
  return Status::InvalidArgument(field ? "Not a tag field" : "No such field");
}

StatusOr<CheckedQuery> CheckQuery(const SearchClient& client) {
  const std::string_view name = client.command->spec.name;
  const uint16_t use = name == "ft.dropindex" ? kKeyAccess | kKeyDelete : kKeyAccess;
  const auto record = Indexes::Of(*client.services)
                          .Open(*client.session, *client.command, client.argv, client.argv[1], use);
  if (!record.ok()) return record.status();
  const IndexSpec& spec = *(*record)->spec;
  const CallScope scope = CallScope::Of(*client.services, spec.db);
  if (name == "ft.info") return CheckedQuery{&spec, IndexNeed::kFigures, scope};
  const std::string_view refusal = RefusalOfAvailableKeys(*client.services, spec);
  if (!refusal.empty()) return Status::InvalidArgument(std::string(refusal));
  if (name == "ft.dropindex") return CheckedQuery{&spec, IndexNeed::kKeys, scope};
  if (name == "ft.tagvals") {
    TORC_RETURN_IF_ERROR(TagFieldOf(spec, client.argv[2]).status());
    return CheckedQuery{&spec, IndexNeed::kTags, scope, scope.settings.timeout_ms};
  }
  const ParsedCall parsed = ParseQueryCall(client.argv, name, spec.definition, scope);
  if (!parsed.ok()) return parsed.status();
  ++spec.use_count;
  const bool counts = std::ranges::any_of((*parsed)->selections(), NeedsTermStats);
  return CheckedQuery{&spec, counts ? IndexNeed::kStats : IndexNeed::kHits, scope,
                      TimeoutMsOf(**parsed, scope)};
}

std::string_view RefusalOfAvailableKeys(const Services& services, const IndexSpec& spec) {
  if (services.cluster == nullptr || services.cluster->cluster_map().policy == nullptr) return {};
  const std::vector<std::string>& prefixes = spec.definition.prefixes;
  for (const AvailableRule& rule : services.cluster->cluster_map().policy->rules) {
    const auto overlaps = [&](const std::string& prefix) {
      return prefix.starts_with(rule.prefix) || rule.prefix.starts_with(prefix);
    };
    if (rule.db == spec.db && (prefixes.empty() || std::ranges::any_of(prefixes, overlaps)))
      return "ERR An index cannot cover available keys: give it a PREFIX that no available key has";
  }
  return {};
}

}  // namespace torc
