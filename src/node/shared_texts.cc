#include "node/shared_texts.h"

#include <utility>

#include "base/hash.h"
#include "base/text.h"

namespace torc::cluster {
namespace {

void Move(std::vector<SharedTexts::Waiting>* from, std::vector<SharedTexts::Waiting>* to) {
  to->insert(to->end(), from->begin(), from->end());
}

}  // namespace

std::vector<SharedChange> SharedTexts::Begin(const TopologyState& newest) {
  first_epoch_ = newest.epoch();
  std::vector<SharedChange> changes;
  Follow(newest, &changes);
  return changes;
}

void SharedTexts::Change(SharedChange change, Waiting waiting, MonoUs now) {
  Pending& pending = pending_[std::string(SharedText::kPrefix) + change.name];
  pending.text = std::move(change.text);
  pending.version = 0;
  pending.waiting.push_back(waiting);
  pending.until = now + kKeepUs;
}

void SharedTexts::Look(const TopologyState& topology, MonoUs now, Output* output) {
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto at = next++;
    const std::string& name = at->first;
    Pending& pending = at->second;
    const auto present = FindSharedText(topology, name);
    const uint64_t version = present.has_value() ? present->version : 0;
    if (pending.version != 0 && version >= pending.version && present->text == pending.text) {
      followed_[name] = HashBytes(EncodeSharedText(*present), 0);
      Move(&pending.waiting, &output->kept);
      pending_.erase(at);
    } else if (now >= pending.until) {
      // The cluster's is what counts: it is followed again below.
      followed_.erase(name);
      Move(&pending.waiting, &output->failed);
      pending_.erase(at);
    } else if (topology.founded() && (pending.version == 0 || version >= pending.version)) {
      // At first, and when another node's change came in between: the last one counts.
      pending.version = version + 1;
      output->wishes.push_back(WishForText(name, {pending.version, pending.text}));
    }
  }
  if (topology.epoch() >= first_epoch_) Follow(topology, &output->changes);
}

void SharedTexts::Follow(const TopologyState& topology, std::vector<SharedChange>* changes) {
  for (const auto& [name, bytes] : topology.policies()) {
    if (!StartsWith(name, SharedText::kPrefix) || pending_.contains(name)) continue;
    const uint64_t hash = HashBytes(bytes, 0);
    if (std::exchange(followed_[name], hash) == hash) continue;
    auto shared = DecodeSharedText(bytes);
    if (!shared.has_value()) continue;
    changes->push_back({name.substr(SharedText::kPrefix.size()), std::move(shared->text)});
  }
}

}  // namespace torc::cluster
