#include "types/search/dictionaries.h"

#include "base/bytes.h"
#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/services.h"

namespace torc {
namespace {

std::string SharedDictionaryName(const Dictionaries::Name& name) {
  return std::string(Dictionaries::kSharedPrefix) + std::to_string(name.first.value()) + "/" +
         name.second;
}

std::string SavedDictionary(const Dictionaries::Name& name, const Dictionaries::Words& words) {
  std::string saved(1, Dictionaries::kSavedKind);
  ByteWriter writer(&saved);
  writer.U32(name.first.value());
  writer.Blob(name.second);
  writer.Varint(words.size());
  for (const std::string& word : words) writer.Blob(word);
  return saved;
}

}  // namespace

std::shared_ptr<const Dictionaries::Words> Dictionaries::Find(DbIndex db,
                                                              std::string_view name) const {
  const auto found = all_.find({db, std::string(name)});
  return found == all_.end() ? nullptr : found->second;
}

Dictionaries::Words& Dictionaries::Own(const Name& name) {
  std::shared_ptr<Words>& words = all_[name];
  if (words.use_count() != 1) words = std::make_shared<Words>(words ? *words : Words());
  return *words;
}

StatusOr<size_t> Dictionaries::Add(const Services& services, const Name& name, Words words) {
  const Words* const known = Find(name.first, name.second).get();
  if (known == nullptr && all_.size() >= kCountMax)
    return Status::InvalidArgument(Format("ERR There can be %zu dictionaries at most", kCountMax));
  if (known != nullptr) std::erase_if(words, [&](const auto& word) { return known->count(word); });
  const size_t added = words.size();
  if (added == 0) return added;
  if (added + (known == nullptr ? 0 : known->size()) > kWordsMax)
    return Status::InvalidArgument(Format("ERR A dictionary has at most %zu words", kWordsMax));
  if (services.cluster != nullptr) {
    if (known != nullptr) words.insert(known->begin(), known->end());
    const std::string_view refusal =
        services.cluster->RefusalOfText({}, SavedDictionary(name, words).size());
    if (!refusal.empty()) return Status::InvalidArgument(std::string(refusal));
  }
  Own(name).merge(words);
  Share(services, name);
  return added;
}

size_t Dictionaries::Remove(const Services& services, const Name& name, const Words& words) {
  Words& own = Own(name);
  size_t removed = 0;
  for (const std::string& word : words) removed += own.erase(word);
  if (own.empty()) all_.erase(name);
  if (removed > 0) Share(services, name);
  return removed;
}

void Dictionaries::Flush(const Services& services, std::optional<DbIndex> db) {
  for (auto at = all_.begin(); at != all_.end();) {
    const auto dictionary = at++;
    if (!db || dictionary->first.first == *db) Share(services, all_.extract(dictionary).key());
  }
}

void Dictionaries::Share(const Services& services, const Name& name) const {
  if (services.cluster == nullptr) return;
  std::optional<std::string> saved;
  if (const auto words = Find(name.first, name.second)) saved = SavedDictionary(name, *words);
  services.cluster->Share(ClusterText::kIndex, SharedDictionaryName(name), std::move(saved));
}

void Dictionaries::Save(std::vector<std::string>* saved) const {
  for (const auto& [name, words] : all_) saved->push_back(SavedDictionary(name, *words));
}

StatusOr<std::pair<Dictionaries::Name, Dictionaries::Words>> Dictionaries::ReadSaved(
    std::string_view saved, uint32_t database_count) {
  ByteReader reader(saved);
  const bool is_dictionary = reader.U8() == kSavedKind;
  const DbIndex db(reader.U32());
  const std::string name(reader.Blob(kWordBytesMax));
  Words words;
  for (uint64_t left = reader.Varint(); left > 0 && reader.ok(); --left)
    words.emplace_hint(words.end(), reader.Blob(kWordBytesMax));
  if (!is_dictionary || !reader.done() || words.empty() || db.value() >= database_count)
    return Status::Corruption("a dictionary is malformed, or beyond 'databases'");
  return std::pair(Name(db, name), std::move(words));
}

Status Dictionaries::Load(std::string_view saved, uint32_t database_count) {
  auto dictionary = ReadSaved(saved, database_count);
  if (!dictionary.ok()) return dictionary.status();
  all_[dictionary->first] = std::make_shared<Words>(std::move(dictionary->second));
  return Status::Ok();
}

void Dictionaries::Unload(std::string_view shared_name) {
  std::erase_if(
      all_, [&](const auto& named) { return SharedDictionaryName(named.first) == shared_name; });
}

}  // namespace torc
