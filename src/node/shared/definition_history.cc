#include "node/shared/definition_history.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "cluster/topology/metadata_record.h"
#include "node/shared/shard_link.h"
#include "types/search/catalog_diff.h"

namespace torc::cluster {
namespace {

// One definition as the client has seen it, and as it is. The texts are those of CatalogEntry.
struct DefinitionStates {
  std::string name;
  std::optional<SharedBytes> before;
  SharedBytes after;

  bool existed() const { return !before || !before->empty(); }
  bool has_changed() const { return !before || before->view() != after.view(); }
};

// A function may have moved to another library, which loads only when the first has given it up. So
// if several libraries are loaded, their former versions are deleted beforehand.
void TellLibraries(const std::vector<DefinitionStates>& all, const ChangeVisitor& visit) {
  using Line = std::vector<std::string_view>;
  std::vector<const DefinitionStates*> changed;
  size_t loaded_count = 0;
  for (const DefinitionStates& each : all) {
    if (!each.name.starts_with(SharedChange::kLibraryPrefix) || !each.has_changed()) continue;
    changed.push_back(&each);
    loaded_count += each.after.empty() ? 0U : 1U;
  }
  for (const DefinitionStates* library : changed) {
    if (!library->existed() || (!library->after.empty() && loaded_count == 1)) continue;
    const std::string_view name = library->name;
    visit(DbIndex(), Line{"FUNCTION", "DELETE", name.substr(SharedChange::kLibraryPrefix.size())});
  }
  for (const DefinitionStates* library : changed) {
    if (!library->after.empty())
      visit(DbIndex(), Line{"FUNCTION", "LOAD", "REPLACE", library->after.view()});
  }
}

void TellCatalog(const std::vector<DefinitionStates>& all, const ChangeVisitor& visit) {
  std::vector<CatalogEntry> entries;
  for (const DefinitionStates& each : all) {
    if (!each.name.starts_with(SharedChange::kIndexPrefix)) continue;
    entries.push_back({std::string_view(each.name).substr(SharedChange::kIndexPrefix.size()),
                       each.before ? std::optional(each.before->view()) : std::nullopt,
                       each.after.view()});
  }
  VisitCatalogDiff(entries, [&](DbIndex db, Argv words) { visit(db, words); });
}

}  // namespace

void DefinitionHistory::Follow(const TopologyState& topology) {
  if (!topology.founded() || epoch_ == topology.epoch()) return;
  std::map<uint64_t, Definition> present;
  size_t present_bytes = 0;
  for (const auto& [policy, bytes] : topology.policies()) {
    if (!policy.starts_with(MetadataRecord::kPrefix)) continue;
    const std::string name = policy.substr(MetadataRecord::kPrefix.size());
    if (!name.starts_with(SharedChange::kLibraryPrefix) &&
        !name.starts_with(SharedChange::kIndexPrefix))
      continue;
    const std::string text = DecodeSharedText(bytes).value_or(MetadataRecord()).text.value_or("");
    const uint64_t name_hash = HashBytes(name, 0) | 1;
    present[name_hash] = {name, {HashBytes(text, name_hash) >> 1, SharedBytes(text)}};
    present_bytes += text.size();
  }
  const std::lock_guard lock(mutex_);
  for (auto& [name_hash, definition] : present_) {
    const auto next = present.find(name_hash);
    if (next == present.end() || next->second.text.hash != definition.text.hash)
      KeepFormer(std::move(definition.text));
  }
  present_.swap(present);
  present_bytes_ = present_bytes;
  epoch_ = topology.epoch();
}

void DefinitionHistory::KeepFormer(Text text) {
  if (text.bytes.empty()) return;
  former_bytes_ += text.bytes.size();
  former_.push_back(std::move(text));
  for (; former_.size() > kFormerMax || former_bytes_ > kFormerBytesMax; former_.pop_front())
    former_bytes_ -= former_.front().bytes.size();
}

void DefinitionHistory::Clear() {
  if (!epoch_) return;
  const std::lock_guard lock(mutex_);
  epoch_.reset();
  present_.clear();
  former_.clear();
  present_bytes_ = former_bytes_ = 0;
}

std::optional<SharedBytes> DefinitionHistory::TextSeen(const Seen& seen, uint64_t name_hash,
                                                       const Text& present) const {
  const auto hash = seen.hashes.find(name_hash);
  if (hash == seen.hashes.end()) return SharedBytes();
  if (hash->second == present.hash) return present.bytes;
  const auto former = std::ranges::find(former_, hash->second, &Text::hash);
  return former == former_.end() ? std::nullopt : std::optional(former->bytes);
}

void DefinitionHistory::Read(std::optional<Seen>* seen, const ChangeVisitor& visit) const {
  std::unique_lock lock(mutex_);
  if (!epoch_ || (seen->has_value() && (*seen)->epoch >= *epoch_)) return;
  Seen next{.epoch = *epoch_};
  std::vector<DefinitionStates> all;
  for (const auto& [name_hash, definition] : present_) {
    const Text& text = definition.text;
    if (!text.bytes.empty()) next.hashes[name_hash] = text.hash;
    if (seen->has_value())
      all.push_back({definition.name, TextSeen(**seen, name_hash, text), text.bytes});
  }
  lock.unlock();
  *seen = std::move(next);
  TellLibraries(all, visit);
  TellCatalog(all, visit);
}

size_t DefinitionHistory::size_bytes() const {
  const std::lock_guard lock(mutex_);
  return present_bytes_ + former_bytes_;
}

}  // namespace torc::cluster
