#include "available/coordinator.h"

#include <algorithm>
#include <utility>

#include "available/deadline.h"
#include "available/planted_bug.h"
#include "available/read_repair.h"
#include "base/bytes.h"
#include "base/hash.h"

namespace torc::available {
namespace {

// What a tick looks at, to find what has expired or may go.
constexpr size_t kSweepItems = 2000;
constexpr int kSweepSlots = 1024;

bool IsDue(const Item& item, UnixMs now) {
  return std::ranges::any_of(item.versions(),
                             [&](const Version& version) { return version.ExpiredAt(now); });
}

}  // namespace

// --- Memory

void Coordinator::OnWriter(const Dot& last) {
  writer_ = last.writer;
  count_ = last.count;
}

void Coordinator::Remember(const Item& item) {
  for (const Dot& dot : item.seen().dots()) {
    if (dot.writer == writer_) count_ = std::max(count_, dot.count);
  }
  for (const CounterEntry& counter_entry : item.counter_entries()) {
    if (counter_entry.begin.writer == writer_) count_ = std::max(count_, counter_entry.count);
  }
}

void Coordinator::OnItem(std::string_view name, const Item& item) {
  Remember(item);
  const Item* const merged = table_.Change(ItemTable::SlotOf(name), name, recovered_at_,
                                           [&](Item& own) { return own.Merge(item); });
  if (merged == nullptr) return;
  figures_.writers_max = std::max<uint64_t>(figures_.writers_max, merged->WriterCount());
}

void Coordinator::BeginWriting(WriterId fresh, bool remembers_all) {
  if (writer_ == WriterId() || !remembers_all) {
    writer_ = fresh;
    count_ = WriteCount();
  }
  if (HasBug(AvailableBug::kDotUsedTwice)) count_ = WriteCount();
  stores_.NumberFrom(fresh.value());
  reads_.NumberFrom(fresh.value());
}

std::string Coordinator::WriterRecord() const {
  std::string record;
  PutWriterRecord({writer_, count_}, &record);
  return record;
}

void Coordinator::AppendSnapshot(ItemTable::Cursor* cursor, size_t bytes_goal,
                                 std::string* out) const {
  constexpr size_t kItemsPerLook = 16;
  const size_t end = out->size() + bytes_goal;
  while (cursor->slot < kSlotCount && out->size() < end) {
    for (const ItemTable::Entry& entry : table_.Walk(cursor, kItemsPerLook)) {
      PutItemRecord(entry.name, table_.Whole(entry), out);
    }
  }
}

// --- Changes

std::string_view Coordinator::Record(Slot slot, std::string_view name, const Item& item) {
  figures_.siblings_max = std::max<uint64_t>(figures_.siblings_max, item.SiblingCount());
  figures_.writers_max = std::max<uint64_t>(figures_.writers_max, item.WriterCount());
  const std::string_view recorded = PutItemRecord(name, table_.encoded(), &log_);
  if (!Owns(slot)) hint_bytes_ += recorded.size();
  return recorded;
}

void Coordinator::RenewWriter() {
  char dot[16];
  StoreLe(dot, writer_.value());
  StoreLe(dot + 8, count_.value());
  writer_ = WriterId(HashBytes({dot, sizeof(dot)}, layout_.self.value()) | 1);
  count_ = WriteCount();
  log_ += WriterRecord();
}

void Coordinator::Drop(const std::vector<std::string>& names) {
  const auto is_mine = [this](const CounterEntry& counter_entry) {
    return counter_entry.begin.writer == writer_;
  };
  for (const std::string& name : names) {
    // What a writer has added to a counter is one sum. When others have that alone, and an old copy of
    // it comes back one day, the writer must not go on with it.
    const auto guest = Owns(ItemTable::SlotOf(name)) ? std::nullopt : table_.Look(name);
    if (guest && std::ranges::any_of(guest->item.counter_entries(), is_mine)) RenewWriter();
    table_.Erase(name);
    PutDropRecord(name, &log_);
    ++figures_.items_released;
  }
}

size_t Coordinator::DropBefore(UnixMs time) {
  const auto is_new = [since = HybridClock::At(time)](const Version& version) {
    return version.stamp >= since;
  };
  std::vector<std::string> names;
  for (int slot = 0; slot < kSlotCount; ++slot) {
    table_.ForEach(Slot(static_cast<uint16_t>(slot)), [&](const ItemTable::Entry& entry) {
      if (std::ranges::none_of(entry.item.versions(), is_new)) names.push_back(entry.name);
      return true;
    });
  }
  Drop(names);
  // Others may have sums and values of it that it knows nothing of now.
  RenewWriter();
  return names.size();
}

Coordinator::Output Coordinator::TakeOutput() {
  const uint64_t number = batch();
  SendQuestions();
  taken_ = number;
  Output output = {number, std::exchange(log_, {}), outbox_.Take()};
  // The next turn is much like this one.
  log_.reserve(std::min(output.log.size(), kMessageBytesGoal));
  return output;
}

// --- Other nodes

void Coordinator::SetLayout(Layout layout) {
  // They are by the lists of before.
  for (auto& [index, news] : std::exchange(news_, {})) SendNews(index, &news);
  layout.self = layout_.self;
  layout_ = std::move(layout);
  preference_.Learn(layout_);
  stores_.PassOverAway();
  reads_.PassOverAway();
  repair_.Hurry();
}

void Coordinator::Receive(NodeId from, std::string_view payload, Now now) {
  std::optional<Message> message = DecodeMessage(payload);
  if (!message) {
    ++figures_.frames_refused;
    return;
  }
  using What = Message::Kind;
  switch (message->kind) {
    case What::kItems:
      TakeItems(*message, now);
      return;
    case What::kStore: {
      const What answer = TakeItems(*message, now) ? What::kStored : What::kFull;
      return outbox_.SendReceipt(from, {.kind = answer, .number = message->number});
    }
    case What::kStored:
    case What::kFull:
      return stores_.OnAnswer(from, message->number, message->kind == What::kStored);
    case What::kFetch:
      for (std::string& answer : AnswerFetch(table_, *message)) {
        outbox_.Send(from, std::move(answer));
      }
      return;
    case What::kFetched:
      return OnFetched(from, std::move(*message), now);
    case What::kTop:
      return repair_.OnTop(from, *message);
    case What::kGroups:
      return repair_.OnGroups(from, *message, now.mono);
    case What::kSlots:
      return repair_.OnSlots(from, *message);
    case What::kLeaves:
      return repair_.OnLeaves(from, *message);
    case What::kSummaries:
      return repair_.OnSummaries(from, *message);
    case What::kWant:
      return repair_.OnWant(from, *message);
    case What::kConfirm:
      return OnConfirm(from, *message, now);
    case What::kConfirmed:
      return Drop(release_.OnConfirmed(from, *message, now));
    case What::kForget:
      return Drop(release_.OnForget(*message, now));
  }
}

void Coordinator::OnConfirm(NodeId from, const Message& message, Now now) {
  const Slot slot(message.place);
  // Of a node that takes this one for an owner, and would drop what nobody has then.
  if (!layout_.Owns(from, slot) && !Owns(slot)) return;
  const auto age_us = static_cast<int64_t>(std::min<uint64_t>(message.number, UINT32_MAX));
  const bool is_of_deletions = age_us != 0;
  // This node may miss somebody whom the asker does not, or not remember what it had lately.
  if (is_of_deletions && (!layout_.is_whole || recovered_at_ > now.mono - age_us)) return;
  Message answer = {.kind = Message::Kind::kConfirmed, .place = message.place};
  answer.summaries = repair_.Reconcile(from, slot, message.summaries, now.mono - age_us);
  std::erase_if(answer.summaries, [&](const Summary& summary) {
    return is_of_deletions && release_.HadLately(summary.name_hash);
  });
  if (!answer.summaries.empty()) outbox_.SendReceipt(from, answer);
}

// --- Time

void Coordinator::Tick(Now now) {
  stores_.Tick();
  reads_.Tick();
  for (const NodeId node : preference_.silent()) {
    outbox_.Send(node, {.kind = Message::Kind::kStore});
  }
  repair_.Tick(now.mono);
  release_.Tick(now);
  Sweep(now);
  CountHints();
}

void Coordinator::CountHints() {
  hint_bytes_ = 0;
  const int count = static_cast<int>(layout_.owners.size());
  for (int i = 0; i < count; ++i) {
    const SlotRun run = SlotsOf(PartitionId(static_cast<uint16_t>(i)), count);
    if (Owns(Slot(static_cast<uint16_t>(run.first)))) continue;
    for (int slot = run.first; slot < run.end; ++slot) {
      hint_bytes_ += table_.BytesOf(Slot(static_cast<uint16_t>(slot)));
    }
  }
}

void Coordinator::Sweep(Now now) {
  size_t count = 0;
  for (int i = 0; i < kSweepSlots && count < kSweepItems; ++i) {
    swept_.slot %= kSlotCount;
    const Slot slot(static_cast<uint16_t>(swept_.slot));
    const bool keeps_live =
        ending_.empty() && table_.CountOf(slot) > 0 && layout_.Owns(layout_.self, slot);
    std::vector<ItemTable::Entry> items =
        table_.Walk(&swept_, kSweepItems, keeps_live ? std::optional(now.wall) : std::nullopt);
    count += table_.CountOf(slot);
    if (items.empty()) continue;
    ExpireSwept(slot, items, now);
    // These have just changed.
    std::erase_if(items,
                  [&](const ItemTable::Entry& entry) { return IsDue(entry.item, now.wall); });
    Drop(release_.Ask(slot, items, now));
  }
}

// Every owner does it by itself, and they end up with the same: see Item::Expire. So nobody is told.
void Coordinator::Expire(std::string_view name, bool with_key, Now now) {
  const Slot slot = ItemTable::SlotOf(name);
  const Item* const item = table_.Change(slot, name, now.mono, [&](Item& changed) {
    const bool has_expired = changed.Expire(now.wall);
    if (!with_key || !changed.live(now.wall)) return has_expired;
    changed.Remove();
    return true;
  });
  if (item != nullptr) Record(slot, name, *item);
}

void Coordinator::ExpireSwept(Slot slot, const std::vector<ItemTable::Entry>& items, Now now) {
  const std::optional<Item> deadline = ending_.empty() ? std::nullopt : table_.Find(ending_);
  if (!deadline || !IsDeadlineOver(ending_, *deadline, now.wall)) ending_.clear();
  for (const ItemTable::Entry& entry : items) {
    const std::string& name = entry.name;
    const bool ends = !ending_.empty() && IsUnderDeadline(name, ending_);
    if (ends || IsDue(entry.item, now.wall)) Expire(name, ends, now);
    if (!IsDeadlineOver(name, entry.item, now.wall)) continue;
    const std::vector<ItemTable::Entry> members = MembersOf(table_, name, kSweepItems);
    if (members.size() == kSweepItems) {
      // The sweep goes over the key once more, and ends it in its own time: the deadline is its last item.
      ending_ = name;
      swept_ = {slot.value(), members.front().name};
      return;
    }
    for (const ItemTable::Entry& member : members) Expire(member.name, true, now);
  }
}

}  // namespace torc::available
