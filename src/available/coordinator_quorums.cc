// Coordinator: writes and reads that other nodes take part in.

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "available/coordinator.h"
#include "available/planted_bug.h"
#include "available/read_repair.h"

namespace torc::available {
namespace {

void PrefetchSome(const ItemTable& table, std::span<const NamedItem> items) {
  if (items.size() < 2) return;
  std::array<std::string_view, ItemTable::kPrefetchedMax> names;
  size_t count = 0;
  for (const NamedItem& named : items.first(std::min(items.size(), names.size()))) {
    if (table.Holds(named.slot)) names[count++] = named.name;
  }
  table.Prefetch({names.data(), count});
  table.PrefetchValues({names.data(), count});
}

}  // namespace

size_t Coordinator::CountOf(Copies copies) const {
  if (copies == Copies::kOne) return 1;
  return copies == Copies::kMost ? layout_.copies / 2 + 1 : layout_.copies;
}

uint64_t Coordinator::stored(Copies copies) const {
  return std::min(taken_, stores_.FirstShortOf(CountOf(copies)) - 1);
}

uint64_t Coordinator::fetched() const {
  return std::min(taken_, reads_.FirstShortOf(SIZE_MAX) - 1);
}

bool Coordinator::HasRoomFor(std::string_view key) const {
  return items_->hint_bytes < retention_.hint_bytes_max || Owns(KeySlot(key));
}

// --- Asking

void Coordinator::Tell(Slot slot, std::string_view item, Copies wanted) {
  const size_t index = preference_.IndexOf(slot);
  News& news = news_[index];
  news.items += item;
  news.wanted = std::max(news.wanted, wanted);
  if (news.items.size() > kMessageBytesGoal) SendNews(index, &news);
}

void Coordinator::SendNews(size_t list_index, News* news) {
  if (news->items.empty()) return;
  const auto& list = preference_.list(list_index);
  const size_t wanted = CountOf(news->wanted);
  for (size_t i = 0; i < list->owner_count; ++i) {
    // A release that knows no quorums is silent, and takes these.
    if (wanted > 1 && !preference_.IsAway(list->nodes[i])) continue;
    outbox_.Send(list->nodes[i], EncodeMessage({.kind = Message::Kind::kItems}) + news->items);
  }
  if (wanted > 1) {
    const Message head = {.kind = Message::Kind::kStore, .number = stores_.next_number()};
    stores_.Ask(taken_ + 1, list, wanted, EncodeMessage(head) + news->items);
  }
  *news = {};
}

void Coordinator::Fetch(std::string scope) {
  if (!Owns(ItemTable::SlotOf(scope))) release_.KeepForReader(scope);
  fetches_.push_back(std::move(scope));
}

void Coordinator::SendQuestions() {
  for (auto& [index, news] : news_) SendNews(index, &news);
  news_.clear();
  constexpr size_t kScopesMax = 64;  // in one message, with names of any length
  std::map<size_t, std::vector<Scope>> by_list;
  const auto ask = [this](size_t index, std::vector<Scope> scopes) {
    const Message fetch = {
        .kind = Message::Kind::kFetch, .number = reads_.next_number(), .scopes = std::move(scopes)};
    const auto& list = preference_.list(index);
    const size_t wanted = std::max(layout_.copies, list->owner_count + 1);
    reads_.Ask(taken_ + 1, list, wanted, EncodeMessage(fetch));
  };
  std::ranges::sort(fetches_);
  fetches_.erase(std::unique(fetches_.begin(), fetches_.end()), fetches_.end());
  for (std::string& name : std::exchange(fetches_, {})) {
    const size_t index = preference_.IndexOf(ItemTable::SlotOf(name));
    const uint64_t digest = DigestOfScope(table_, name);
    std::vector<Scope>& scopes = by_list[index];
    if (scopes.size() == kScopesMax) ask(index, std::exchange(scopes, {}));
    scopes.push_back({std::move(name), digest});
  }
  for (auto& [index, scopes] : by_list) ask(index, std::move(scopes));
}

// --- Answering

bool Coordinator::TakeItems(const Message& message, Now now) {
  bool has_all = true;
  for (size_t i = 0; i < message.items.size(); ++i) {
    if (i % ItemTable::kPrefetchedMax == 0)
      PrefetchSome(table_, std::span(message.items).subspan(i));
    const NamedItem& named = message.items[i];
    const Slot slot = named.slot;
    if (!table_.Holds(slot)) continue;
    if (!Owns(slot) && !table_.Look(named.name)) {
      // Only clients make guests. Else what an owner has just forgotten might find a place to stay.
      if (message.kind == Message::Kind::kItems) continue;
      if (items_->hint_bytes >= retention_.hint_bytes_max) {
        ++figures_.hints_refused;
        has_all = false;
        continue;
      }
    }
    for (const Version& version : named.item.versions()) {
      if (!clock_.Observe(version.stamp, now.wall)) ++figures_.clocks_refused;
    }
    const Item* const item = table_.Change(slot, named.name, now.mono, [&](Item& own) {
      const size_t siblings = own.SiblingCount();
      if (!own.Merge(named.item)) return false;
      if (own.SiblingCount() > std::max<size_t>(siblings, 1)) ++figures_.siblings_made;
      return true;
    });
    if (item == nullptr) continue;
    ++figures_.items_received;
    const std::string_view recorded = Record(slot, named.name, *item);
    // Those who had the same as the reader lack it, too.
    if (message.kind == Message::Kind::kFetched) Tell(slot, recorded, Copies::kOne);
  }
  return has_all;
}

void Coordinator::OnFetched(NodeId from, const Message& message, Now now) {
  TakeItems(message, now);
  figures_.read_repairs += message.scopes.size();
  std::vector<Scope> scopes = message.scopes;
  std::erase_if(scopes, [&](const Scope& scope) {
    return !layout_.Owns(from, ItemTable::SlotOf(scope.name)) ||
           HasBug(AvailableBug::kReadRepairsNot);
  });
  for (std::string& payload : RepairScopes(table_, scopes)) {
    outbox_.Send(from, std::move(payload));
  }
  reads_.OnAnswer(from, message.number, true);
}

}  // namespace torc::available
