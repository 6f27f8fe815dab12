#include "available/release.h"

#include <algorithm>
#include <utility>

#include "available/planted_bug.h"

namespace torc::available {
namespace {

constexpr int64_t kAnswerUs = 500'000;
constexpr size_t kAskedMax = 20'000;
// Longer than a read waits for its answers.
constexpr int64_t kReaderUs = 2'000'000;

uint64_t HashOfKey(std::string_view name) {
  return ItemTable::HashOfName(PartsOf(name).key.text);
}

}  // namespace

bool Release::IsKeeper(Slot slot) const {
  return *std::ranges::min_element(layout_.OwnersOf(slot)) == layout_.self;
}

std::vector<NodeId> Release::Witnesses(Slot slot) const {
  const bool is_own = layout_.Owns(layout_.self, slot);
  std::vector<NodeId> witnesses = is_own ? layout_.nodes : layout_.OwnersOf(slot);
  std::erase(witnesses, layout_.self);
  return witnesses;
}

bool Release::MayGo(Slot slot, const ItemTable::Entry& entry, Now now) const {
  if (layout_.OwnersOf(slot).empty()) return false;
  if (!layout_.Owns(layout_.self, slot)) return true;
  return layout_.is_whole && IsKeeper(slot) && !entry.item.live(now.wall) &&
         entry.changed + retention_.deleted_us <= now.mono;
}

std::vector<std::string> Release::Ask(Slot slot, const std::vector<ItemTable::Entry>& items,
                                      Now now) {
  // Of what has changed or gone meanwhile no answer is awaited.
  if (asked_.size() >= kAskedMax && now.mono >= tidy_at_) {
    tidy_at_ = now.mono + kAnswerUs;
    std::erase_if(asked_, [&](const auto& asked) { return asked.second.until <= now.mono; });
  }
  std::vector<std::string> free;
  const std::vector<NodeId> others = Witnesses(slot);
  const bool is_own = layout_.Owns(layout_.self, slot);
  Message message = {.kind = Message::Kind::kConfirm,
                     .place = slot.value(),
                     .number = is_own ? static_cast<uint64_t>(retention_.deleted_us) : 0};
  for (const ItemTable::Entry& entry : items) {
    const std::string& name = entry.name;
    if (!MayGo(slot, entry, now)) continue;
    if (others.empty() || (!is_own && HasBug(AvailableBug::kHandedBackUnasked))) {
      free.push_back(name);
      continue;
    }
    const auto asked = asked_.find(entry.name_hash);
    const bool is_open = asked != asked_.end() && asked->second.until > now.mono &&
                         asked->second.digest == entry.digest;
    if (is_open || (asked == asked_.end() && asked_.size() >= kAskedMax)) continue;
    const bool is_old_guest = !is_own && entry.changed + retention_.hint_us <= now.mono;
    asked_[entry.name_hash] = {name, entry.digest, others, now.mono + kAnswerUs, is_old_guest};
    message.summaries.push_back({entry.name_hash, entry.digest});
  }
  if (message.summaries.empty()) return free;
  for (const NodeId other : others) out_.Send(other, message);
  return free;
}

std::vector<std::string> Release::OnConfirmed(NodeId from, const Message& message, Now now) {
  const Slot slot(message.place);
  std::vector<std::string> free;
  Message forget = {.kind = Message::Kind::kForget, .place = message.place};
  for (const Summary& summary : message.summaries) {
    const auto at = asked_.find(summary.name_hash);
    if (at == asked_.end() || at->second.digest != summary.digest) continue;
    std::erase(at->second.missing, from);
    const bool is_own = layout_.Owns(layout_.self, slot);
    const bool is_enough =
        (at->second.is_old_guest && !is_own) ||
        HasBug(is_own ? AvailableBug::kForgottenUnconfirmed : AvailableBug::kHandedBackToOne);
    if (!at->second.missing.empty() && !is_enough) continue;
    const Asked asked = std::move(at->second);
    asked_.erase(at);
    // It may have changed since, and the layout as well.
    const auto entry =
        ItemTable::SlotOf(asked.name) == slot ? table_.Look(asked.name) : std::nullopt;
    if (!entry) continue;
    const bool is_same =
        entry->digest == asked.digest || HasBug(AvailableBug::kChangedWhileHandedBack);
    if (!is_same || !MayGo(slot, *entry, now) || (!is_own && IsRead(asked.name))) continue;
    free.push_back(asked.name);
    if (is_own) forget.summaries.push_back(summary);
    if (!is_own && !entry->item.live(now.wall)) had_now_.insert(summary.name_hash);
  }
  if (forget.summaries.empty()) return free;
  for (const NodeId other : Witnesses(slot)) out_.Send(other, forget);
  return free;
}

std::vector<std::string> Release::OnForget(const Message& message, Now now) const {
  std::vector<Summary> theirs = message.summaries;
  std::ranges::sort(theirs);
  std::vector<std::string> free;
  for (const ItemTable::Entry& entry : table_.FindAll(Slot(message.place), NameHashesOf(theirs))) {
    const bool is_meant =
        std::ranges::binary_search(theirs, Summary{entry.name_hash, entry.digest});
    if (is_meant && !entry.item.live(now.wall)) free.push_back(entry.name);
  }
  return free;
}

bool Release::HadLately(uint64_t name_hash) const {
  return had_now_.contains(name_hash) || had_before_.contains(name_hash);
}

void Release::KeepForReader(std::string_view name) {
  read_now_.insert(HashOfKey(name));
}

bool Release::IsRead(std::string_view name) const {
  return read_now_.contains(HashOfKey(name)) || read_before_.contains(HashOfKey(name));
}

void Release::Inherit(const Release& other) {
  for (const auto* had : {&other.had_now_, &other.had_before_})
    had_now_.insert(had->begin(), had->end());
  for (const auto* read : {&other.read_now_, &other.read_before_})
    read_now_.insert(read->begin(), read->end());
}

void Release::Tick(Now now) {
  if (now.mono >= read_period_end_) {
    read_period_end_ = now.mono + kReaderUs;
    read_before_ = std::exchange(read_now_, {});
  }
  if (now.mono < period_end_) return;
  period_end_ = now.mono + retention_.deleted_us;
  had_before_ = std::exchange(had_now_, {});
}

}  // namespace torc::available
