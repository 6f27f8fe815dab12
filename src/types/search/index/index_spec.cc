#include "types/search/index/index_spec.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"

namespace torc {

StatusOr<std::shared_ptr<IndexSpec>> IndexSpec::Make(DbIndex db, std::string name,
                                                     std::vector<std::string> words) {
  const std::vector<std::string_view> views(words.begin(), words.end());
  StatusOr<IndexDefinition> parsed = ParseDefinition(views);
  if (!parsed.ok()) return parsed.status();
  auto spec = std::make_shared<IndexSpec>();
  spec->db = db;
  spec->name = std::move(name);
  for (const std::string& word : words) spec->fingerprint = HashBytes(word, spec->fingerprint);
  spec->words = std::move(words);
  spec->definition = std::move(*parsed);
  const IndexDefinition& definition = spec->definition;
  for (const IndexField& field : definition.fields) {
    spec->sources.emplace_back(field.identifier, definition.on_json);
    if (spec->sources.back().is_readable()) continue;
    return Status::InvalidArgument("Invalid JSONPath '" + field.identifier + "' in attribute '" +
                                   field.name + "' in index '" + spec->name + "'");
  }
  if (!definition.language_field.empty())
    spec->language_source.emplace(definition.language_field, definition.on_json);
  if (!definition.score_field.empty())
    spec->score_source.emplace(definition.score_field, definition.on_json);
  if (definition.filter.empty()) return spec;
  StatusOr<DocumentFilter> filter = DocumentFilter::Parse(definition.filter);
  if (!filter.ok()) return filter.status();
  spec->filter.emplace(std::move(*filter));
  for (const auto& read : spec->filter->names())
    spec->filter_sources.push_back(spec->SourceOf(read));
  return spec;
}

StatusOr<std::shared_ptr<IndexSpec>> IndexSpec::WithFields(
    std::span<const std::string_view> added) const {
  // By themselves first: among the former words they might pass for options of the last field.
  IndexDefinition expected = definition;
  TORC_RETURN_IF_ERROR(ParseFields(added, &expected));
  std::vector<std::string> all = words;
  all.insert(all.end(), added.begin(), added.end());
  auto spec = Make(db, name, std::move(all));
  if (spec.ok() && (*spec)->definition.fields.size() != expected.fields.size())
    return Status::InvalidArgument("ERR The name of the first new field is that of an option");
  return spec;
}

bool IndexSpec::Covers(const Entry& entry) const {
  return entry.type() == (definition.on_json ? ValueType::kJson : ValueType::kHash) &&
         HasPrefixOf(entry.key());
}

bool IndexSpec::HasPrefixOf(std::string_view key) const {
  const auto is_prefix = [&](const std::string& prefix) { return key.starts_with(prefix); };
  return definition.prefixes.empty() || std::ranges::any_of(definition.prefixes, is_prefix);
}

ValueSource IndexSpec::SourceOf(std::string_view field_name) const {
  const std::optional<FieldIndex> field = definition.Find(field_name);
  return field ? sources[*field] : ValueSource(field_name, definition.on_json);
}

}  // namespace torc
