#include "node/admin/cluster_metadata.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "base/text.h"

namespace torc::cluster {
namespace {

void Append(const std::vector<ClusterMetadata::Waiting>& from,
            std::vector<ClusterMetadata::Waiting>* to) {
  to->insert(to->end(), from.begin(), from.end());
}

}  // namespace

std::vector<SharedChange> ClusterMetadata::Begin(const TopologyState& newest) {
  first_epoch_ = newest.epoch();
  std::vector<SharedChange> changes;
  Follow(newest, &changes);
  return changes;
}

UserEdits::Outcome ClusterMetadata::ShareEdits(const TopologyState& topology, MonoUs now) {
  UserEdits::Outcome outcome = edits_.value_or(UserEdits()).Compare(topology);
  edits_.reset();
  for (const SharedChange& change : outcome.changes) {
    pending_[std::string(MetadataRecord::kPrefix) + change.name] = {
        .text = change.text, .until = now + kKeepUs, .is_edit = true};
  }
  return outcome;
}

bool ClusterMetadata::has_shared_edits() const {
  return !edits_.has_value() &&
         std::ranges::none_of(pending_, [](const auto& each) { return each.second.is_edit; });
}

void ClusterMetadata::Change(SharedChange change, Waiting waiting, MonoUs now, uint64_t ticket) {
  if (edits_.has_value()) edits_->Supersede(change.name);
  Pending& pending = pending_[std::string(MetadataRecord::kPrefix) + change.name];
  pending.text = std::move(change.text);
  pending.version = 0;
  pending.is_edit = false;
  pending.ticket = ticket;
  pending.waiting.push_back(waiting);
  pending.until = now + kKeepUs;
}

bool ClusterMetadata::has_locked_changes() const {
  return std::ranges::any_of(pending_, [](const auto& each) { return each.second.ticket != 0; });
}

void ClusterMetadata::FailUnlessUnder(uint64_t ticket, const TopologyState& topology,
                                      Output* output) {
  std::erase_if(pending_, [&](const auto& named) {
    const bool is_lost = named.second.ticket != 0 && named.second.ticket != ticket;
    if (is_lost) Fail(named.first, named.second, topology, output);
    return is_lost;
  });
}

// The cluster's version wins: Follow applies it again. An index of which it has none is dropped, whereas
// such a user or library may be one of this node's files.
void ClusterMetadata::Fail(const std::string& name, const Pending& pending,
                           const TopologyState& topology, Output* output) {
  followed_.erase(name);
  followed_epoch_ = Epoch();
  Append(pending.waiting, &output->failed);
  std::string own_name = name.substr(MetadataRecord::kPrefix.size());
  if (StartsWith(own_name, SharedChange::kIndexPrefix) && !topology.policies().contains(name))
    output->changes.push_back({std::move(own_name), std::nullopt});
}

void ClusterMetadata::TakeKept(const TopologyState& topology, MonoUs now, Output* output) {
  std::erase_if(pending_, [&](const auto& named) {
    const auto& [name, pending] = named;
    const auto present = pending.version == 0 ? std::nullopt : FindSharedText(topology, name);
    if (!present.has_value() || present->version < pending.version || present->text != pending.text)
      return false;
    followed_[name] = HashBytes(EncodeSharedText(*present), 0);
    Append(pending.waiting, &output->kept);
    progress_until_ = now + kKeepUs;
    return true;
  });
}

void ClusterMetadata::Look(const TopologyState& topology, MonoUs now, Output* output) {
  TakeKept(topology, now, output);
  auto proposed = static_cast<size_t>(
      std::ranges::count_if(pending_, [](const auto& each) { return each.second.version != 0; }));
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto at = next++;
    const std::string& name = at->first;
    Pending& pending = at->second;
    if (pending.version == 0) pending.until = std::max(pending.until, progress_until_);
    if (now >= pending.until && pending.is_edit) {
      pending.version = 0;
      pending.until = now + kKeepUs;
    } else if (now >= pending.until) {
      Fail(name, pending, topology, output);
      pending_.erase(at);
    } else if (topology.founded() && (pending.version != 0 || proposed++ < kProposedMax)) {
      const uint64_t version = FindSharedText(topology, name).value_or(MetadataRecord()).version;
      if (version < pending.version) continue;
      // Propose the change, or propose it again if another came in between: an earlier one of
      // this node, or one without the lock.
      pending.version = version + 1;
      output->proposals.push_back(ProposalForRecord(name, {pending.version, pending.text}));
    }
  }
  if (topology.epoch() < first_epoch_) return;
  if (std::exchange(followed_epoch_, topology.epoch()) != topology.epoch())
    Follow(topology, &output->changes);
}

void ClusterMetadata::Follow(const TopologyState& topology, std::vector<SharedChange>* changes) {
  for (const auto& [name, bytes] : topology.policies()) {
    if (!StartsWith(name, MetadataRecord::kPrefix) || pending_.contains(name)) continue;
    const uint64_t hash = HashBytes(bytes, 0);
    if (std::exchange(followed_[name], hash) == hash) continue;
    auto shared = DecodeSharedText(bytes);
    if (!shared.has_value()) continue;
    SharedChange change{name.substr(MetadataRecord::kPrefix.size()), std::move(shared->text)};
    if (edits_.has_value()) change = edits_->Overlay(std::move(change));
    changes->push_back(std::move(change));
  }
}

}  // namespace torc::cluster
