#include "node/shared_texts.h"

#include <utility>

#include "base/text.h"

namespace torc::cluster {
namespace {

void Move(std::vector<SharedTexts::Waiting>* from, std::vector<SharedTexts::Waiting>* to) {
  to->insert(to->end(), from->begin(), from->end());
}

}  // namespace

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
      followed_[name] = version;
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
  for (const auto& [name, bytes] : topology.policies()) {
    if (!StartsWith(name, SharedText::kPrefix) || pending_.contains(name)) continue;
    auto shared = DecodeSharedText(bytes);
    if (!shared.has_value()) continue;
    uint64_t& followed = followed_[name];
    if (std::exchange(followed, shared->version) == shared->version) continue;
    output->changes.push_back({name.substr(SharedText::kPrefix.size()), std::move(shared->text)});
  }
}

}  // namespace torc::cluster
