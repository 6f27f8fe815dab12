#include "available/repair.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "available/planted_bug.h"

namespace torc::available {
namespace {

// What a comparison goes into at a time: the rest is left to the next one, which comes soon then.
constexpr size_t kGroupsAtOnce = 16;
constexpr int64_t kSoonUs = 100'000;
// Slots with fewer items are compared item by item, others have a leaf for so many.
constexpr size_t kItemsPerLeaf = 64;
// Between two ticks, to each node: 40 MB/s at ten ticks a second.
constexpr size_t kTickBytesMax = size_t{4} << 20;
// The items of one slot that an answer is about: the node has other things to do, heartbeats too.
constexpr size_t kItemsAtOnce = 8192;

bool IsCompared(const ItemTable::Entry& entry) {
  return !HasBug(AvailableBug::kRepairSkipsDeleted) || entry.item.SiblingCount() > 0 ||
         !entry.item.counter_entries().empty();
}

}  // namespace

uint64_t Repair::DigestWith(NodeId peer, size_t slot) const {
  const Slot at(static_cast<uint16_t>(slot));
  if (table_.DigestOf(at) == 0 || !layout_.Share(peer, at)) return 0;
  if (!HasBug(AvailableBug::kRepairSkipsDeleted)) return table_.DigestOf(at);
  uint64_t digest = 0;
  table_.ForEach(at, [&](const ItemTable::Entry& entry) {
    digest ^= IsCompared(entry) ? entry.digest : 0;
    return true;
  });
  return digest;
}

std::vector<uint64_t> Repair::SlotDigests(NodeId peer, size_t group) const {
  std::vector<uint64_t> digests(kGroupSlots);
  for (size_t i = 0; i < kGroupSlots; ++i) {
    digests[i] = DigestWith(peer, group * kGroupSlots + i);
  }
  return digests;
}

std::vector<uint64_t> Repair::GroupDigests(NodeId peer) const {
  std::vector<uint64_t> digests(kGroupCount);
  for (size_t slot = 0; slot < kSlotCount; ++slot) {
    digests[slot / kGroupSlots] ^= DigestWith(peer, slot);
  }
  return digests;
}

uint64_t Repair::TopDigest(NodeId peer) const {
  uint64_t top = 0;
  for (const uint64_t digest : GroupDigests(peer)) top ^= digest;
  return top;
}

void Repair::CompareWithAll() {
  for (const NodeId peer : layout_.Peers()) asked_.insert(peer);
}

void Repair::Tick(MonoUs now) {
  sent_bytes_.clear();
  std::erase_if(backlogs_, [now](const auto& of) { return of.second.seen + 2 * kPeriodUs < now; });
  const std::set<NodeId> asked = std::exchange(asked_, {});
  for (const NodeId peer : layout_.Peers()) {
    const bool is_due = table_.shard() == 0 && peer > layout_.self && next_[peer] <= now;
    if (!is_due && !asked.contains(peer)) continue;
    next_[peer] = now + kPeriodUs;
    ++figures_.comparisons;
    out_.Send(peer, {.kind = Message::Kind::kTop, .digests = {TopDigest(peer)}});
  }
}

bool Repair::MaySend(NodeId to, size_t bytes) {
  size_t& sent = sent_bytes_[to];
  if (sent > kTickBytesMax / table_.shard_count()) return false;
  sent += bytes;
  return true;
}

void Repair::OnTop(NodeId from, const Message& message) {
  if (message.digests[0] == TopDigest(from)) return;
  out_.Send(from, {.kind = Message::Kind::kGroups, .digests = GroupDigests(from)});
}

void Repair::NoteDifference(NodeId peer, size_t groups, MonoUs now) {
  if (groups <= kGroupsAtOnce) {
    backlogs_.erase(peer);
    return;
  }
  Backlog& backlog = backlogs_.try_emplace(peer, Backlog{.began = now}).first->second;
  backlog.seen = now;
  backlog.groups = groups;
  backlog.groups_max = std::max(backlog.groups_max, groups);
}

std::optional<Progress> Repair::ProgressAt(MonoUs now) const {
  if (backlogs_.empty()) return std::nullopt;
  Progress progress = {.unit = Progress::Unit::kSlots};
  for (const auto& [peer, backlog] : backlogs_) {
    progress.done += (backlog.groups_max - backlog.groups) * kGroupSlots;
    progress.total += backlog.groups_max * kGroupSlots;
    progress.elapsed_ms =
        std::max(progress.elapsed_ms, (now.value() - backlog.began.value()) / 1000);
  }
  return progress;
}

void Repair::OnGroups(NodeId from, const Message& message, MonoUs now) {
  const std::vector<uint64_t> own = GroupDigests(from);
  size_t differing = 0;
  for (size_t i = 0; i < kGroupCount; ++i) differing += own[i] != message.digests[i] ? 1 : 0;
  NoteDifference(from, differing, now);
  size_t found = 0;
  for (size_t i = 0; i < kGroupCount; ++i) {
    const size_t group = (first_group_ + i) % kGroupCount;
    if (own[group] == message.digests[group]) continue;
    if (++found > kGroupsAtOnce) {
      first_group_ = group;
      next_[from] = std::min(next_[from], now + kSoonUs);
      return;
    }
    out_.Send(from, {.kind = Message::Kind::kSlots,
                     .place = static_cast<uint16_t>(group),
                     .digests = SlotDigests(from, group)});
  }
}

void Repair::OnSlots(NodeId from, const Message& message) {
  const std::vector<uint64_t> own = SlotDigests(from, message.place);
  for (size_t i = 0; i < kGroupSlots; ++i) {
    if (own[i] == message.digests[i]) continue;
    const Slot slot(static_cast<uint16_t>(message.place * kGroupSlots + i));
    if (!layout_.Share(from, slot) || !table_.Holds(slot)) continue;
    const size_t count = table_.CountOf(slot);
    if (count <= kItemsPerLeaf) {
      SendSummaries(from, slot, 1, {0});
      continue;
    }
    const size_t leaf_count = std::min(std::bit_ceil(count / kItemsPerLeaf + 1), kLeavesMax);
    std::vector<uint64_t> leaves = table_.LeafDigests(slot, leaf_count);
    if (!MaySend(from, leaves.size() * sizeof(uint64_t))) return;
    out_.Send(
        from,
        {.kind = Message::Kind::kLeaves, .place = slot.value(), .digests = std::move(leaves)});
  }
}

void Repair::OnLeaves(NodeId from, const Message& message) {
  const Slot slot(message.place);
  if (!layout_.Share(from, slot)) return;
  const size_t leaf_count = message.digests.size();
  const std::vector<uint64_t> own = table_.LeafDigests(slot, leaf_count);
  const size_t count_max =
      std::max<size_t>(kItemsAtOnce * leaf_count / (table_.CountOf(slot) + 1), 1);
  std::vector<uint16_t> differing;
  // Leaves that are being written to always differ, and must not keep the others waiting.
  const size_t first = first_leaf_;
  for (size_t i = 0; i < leaf_count; ++i) {
    const size_t leaf = (first + i) % leaf_count;
    if (own[leaf] == message.digests[leaf]) continue;
    if (differing.size() == count_max) {
      first_leaf_ = leaf;
      asked_.insert(from);
      break;
    }
    differing.push_back(static_cast<uint16_t>(leaf));
  }
  std::ranges::sort(differing);
  if (!differing.empty()) {
    SendSummaries(from, slot, static_cast<uint16_t>(leaf_count), std::move(differing));
  }
}

void Repair::SendSummaries(NodeId to, Slot slot, uint16_t leaf_count,
                           std::vector<uint16_t> leaves) {
  Message message = {.kind = Message::Kind::kSummaries,
                     .place = slot.value(),
                     .leaf_count = leaf_count,
                     .leaves = std::move(leaves)};
  if (!MaySend(to, 0)) return;
  table_.ForEachInLeaves(slot, leaf_count, message.leaves, [&](const ItemTable::Entry& entry) {
    if (IsCompared(entry)) message.summaries.push_back({entry.name_hash, entry.digest});
    return true;
  });
  if (!MaySend(to, message.summaries.size() * sizeof(Summary))) return;
  out_.Send(to, message);
}

void Repair::OnSummaries(NodeId from, const Message& message) {
  const Slot slot(message.place);
  if (!layout_.Share(from, slot)) return;
  Reconcile(from, slot, message.summaries);
  // What the other one does not have at all.
  std::vector<uint64_t> theirs = NameHashesOf(message.summaries);
  std::ranges::sort(theirs);
  std::vector<ItemTable::Entry> missing;
  table_.ForEachInLeaves(
      slot, message.leaf_count, message.leaves, [&](const ItemTable::Entry& entry) {
        if (IsCompared(entry) && !std::ranges::binary_search(theirs, entry.name_hash)) {
          missing.push_back(entry);
        }
        return missing.size() < kItemsAtOnce;
      });
  if (missing.size() == kItemsAtOnce) asked_.insert(from);
  SendItems(from, missing);
}

std::vector<Summary> Repair::Reconcile(NodeId from, Slot slot, std::vector<Summary> theirs,
                                       MonoUs before) {
  std::ranges::sort(theirs);
  std::vector<ItemTable::Entry> differing;
  std::vector<Summary> right;
  std::vector<uint64_t> wanted;
  std::vector<bool> found(theirs.size());
  for (const ItemTable::Entry& entry : table_.FindAll(slot, NameHashesOf(theirs))) {
    const auto at = std::ranges::lower_bound(theirs, entry.name_hash, {}, &Summary::name_hash);
    found[static_cast<size_t>(at - theirs.begin())] = true;
    if (at->digest == entry.digest) {
      if (entry.changed <= before) right.push_back(*at);
    } else {
      differing.push_back(entry);
      wanted.push_back(entry.name_hash);
    }
  }
  const bool is_owner = layout_.Owns(layout_.self, slot);
  for (size_t i = 0; i < theirs.size(); ++i) {
    if (found[i]) continue;
    if (is_owner) {
      wanted.push_back(theirs[i].name_hash);
    } else {
      right.push_back(theirs[i]);
    }
  }
  SendItems(from, differing);
  const bool asks = !wanted.empty() && !HasBug(AvailableBug::kRepairOneWay);
  if (asks && MaySend(from, wanted.size() * sizeof(uint64_t))) {
    out_.Send(from,
              {.kind = Message::Kind::kWant, .place = slot.value(), .digests = std::move(wanted)});
  }
  return right;
}

void Repair::OnWant(NodeId from, const Message& message) {
  SendItems(from, table_.FindAll(Slot(message.place), message.digests));
}

void Repair::SendItems(NodeId to, const std::vector<ItemTable::Entry>& items) {
  std::string payload;
  for (const ItemTable::Entry& entry : items) {
    if (payload.empty()) payload = EncodeMessage({.kind = Message::Kind::kItems});
    if (const auto item = table_.Whole(entry)) AddItem(entry.name, *item, &payload);
    ++figures_.items_sent;
    const bool is_last = &entry == &items.back();
    if (payload.size() < kMessageBytesGoal && !is_last) continue;
    if (!MaySend(to, payload.size())) return;
    out_.Send(to, std::exchange(payload, {}));
  }
}

}  // namespace torc::available
