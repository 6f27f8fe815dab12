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

std::shared_ptr<NodeItems> ItemsOfOneShard() {
  auto items = std::make_shared<NodeItems>(1);
  items->Allocate();
  return items;
}

bool IsDue(const Item& item, UnixMs now) {
  return std::ranges::any_of(item.versions(),
                             [&](const Version& version) { return version.ExpiredAt(now); });
}

}  // namespace

Coordinator::Coordinator(NodeId self, const Retention& retention)
    : Coordinator(ItemsOfOneShard(), 0, {}) {
  retention_ = retention;
  layout_.self = self;
}

std::vector<size_t> Coordinator::HeldPartitions() const {
  std::vector<size_t> held;
  for (size_t i = 0; i < items_->holders.size(); ++i) {
    if (items_->holders[i] == table_.shard()) held.push_back(i);
  }
  return held;
}

void Coordinator::HandOver(PartitionId partition, Coordinator* to) {
  table_.HandOver(partition, &to->table_);
  items_->partitions[partition.value()].last_batch = 0;
  to->release_.Inherit(release_);
  if (clock_.last() > to->clock_.last()) to->clock_ = clock_;
  to->figures_.writers_max = std::max(to->figures_.writers_max, figures_.writers_max);
  ending_.clear();
}

// --- Memory

void Coordinator::OnWriter(std::optional<PartitionId> partition, const Dot& last) {
  if (!partition) {
    for (NodeItems::Partition& each : items_->partitions) each.last_write = last;
  } else if (partition->value() < items_->partitions.size()) {
    items_->partitions[partition->value()].last_write = last;
  }
}

void Coordinator::OnItem(std::string_view name, const Item& item) {
  const Slot slot = ItemTable::SlotOf(name);
  Dot& last = LastWrite(slot);
  for (const Dot& dot : item.seen().dots()) {
    if (dot.writer == last.writer) last.count = std::max(last.count, dot.count);
  }
  for (const CounterEntry& entry : item.counter_entries()) {
    if (entry.begin.writer == last.writer) last.count = std::max(last.count, entry.count);
  }
  const Item* const merged =
      table_.Change(slot, name, recovered_at_, [&](Item& own) { return own.Merge(item); });
  if (merged == nullptr) return;
  figures_.writers_max = std::max<uint64_t>(figures_.writers_max, merged->WriterCount());
}

void Coordinator::BeginWriting(WriterId fresh, bool remembers_all) {
  for (const size_t partition : HeldPartitions()) {
    Dot& last = items_->partitions[partition].last_write;
    if (last.writer == WriterId() || !remembers_all) last = {fresh, WriteCount()};
    if (HasBug(AvailableBug::kDotUsedTwice)) last.count = WriteCount();
  }
  stores_.NumberFrom(fresh.value(), table_.shard());
  reads_.NumberFrom(fresh.value(), table_.shard());
}

std::string Coordinator::WriterRecord() const {
  std::string record;
  for (const size_t i : HeldPartitions())
    PutWriterRecord(PartitionId(static_cast<uint16_t>(i)), items_->partitions[i].last_write,
                    &record);
  return record;
}

void Coordinator::AppendSnapshot(ItemTable::Cursor* cursor, size_t bytes_goal,
                                 std::string* out) const {
  constexpr size_t kItemsPerLook = 16;
  const size_t end = out->size() + bytes_goal;
  while (cursor->slot < kSlotCount && out->size() < end) {
    if (is_busy_ && is_busy_(Slot(static_cast<uint16_t>(cursor->slot)))) return;
    for (const ItemTable::Entry& entry : table_.Walk(cursor, kItemsPerLook)) {
      if (const auto item = table_.Whole(entry)) PutItemRecord(entry.name, *item, out);
    }
  }
}

// --- Changes

std::string_view Coordinator::Record(Slot slot, std::string_view name, const Item& item) {
  figures_.siblings_max = std::max<uint64_t>(figures_.siblings_max, item.SiblingCount());
  figures_.writers_max = std::max<uint64_t>(figures_.writers_max, item.WriterCount());
  const std::string_view recorded = PutItemRecord(name, table_.encoded(), &log_);
  EndRecord(items_->IndexOf(slot));
  if (!Owns(slot)) {
    hint_bytes_ += recorded.size();
    items_->hint_bytes += recorded.size();
  }
  return recorded;
}

void Coordinator::EndRecord(size_t partition) {
  constexpr size_t kPieceBytes = size_t{1} << 20;
  items_->partitions[partition].last_batch = taken_ + 1;
  if (log_.size() > (cuts_.empty() ? 0 : cuts_.back()) + kPieceBytes) cuts_.push_back(log_.size());
}

// All partitions go through the same names, because each name takes a number in every table.
void Coordinator::RenewWriter(size_t partition) {
  Dot& last = items_->partitions[partition].last_write;
  char former[sizeof(uint64_t)];
  StoreLe(former, last.writer.value());
  last = {WriterId(HashBytes({former, sizeof(former)}, layout_.self.value()) | 1), WriteCount()};
  PutWriterRecord(PartitionId(static_cast<uint16_t>(partition)), last, &log_);
  EndRecord(partition);
}

void Coordinator::Drop(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const Slot slot = ItemTable::SlotOf(name);
    const auto is_mine = [&](const CounterEntry& entry) {
      return entry.begin.writer == WriterOf(slot);
    };
    // What a writer has added to a counter is one sum. When others have that alone, and an old copy of
    // it comes back one day, the writer must not go on with it.
    const auto guest = Owns(slot) ? std::nullopt : table_.Look(name);
    if (guest && std::ranges::any_of(guest->item.counter_entries(), is_mine))
      RenewWriter(items_->IndexOf(slot));
    table_.Erase(name);
    PutDropRecord(name, &log_);
    EndRecord(items_->IndexOf(slot));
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
  for (const size_t partition : HeldPartitions()) RenewWriter(partition);
  return names.size();
}

Coordinator::Output Coordinator::TakeOutput() {
  const uint64_t number = batch();
  SendQuestions();
  taken_ = number;
  Output output = {number, std::exchange(log_, {}), outbox_.Take(), std::exchange(cuts_, {})};
  // The next turn is much like this one.
  log_.reserve(std::min(output.log.size(), kMessageBytesGoal));
  return output;
}

// --- Other nodes

void Coordinator::SetLayout(Layout layout) {
  // They are by the lists of before.
  for (auto& [index, news] : std::exchange(news_, {})) SendNews(index, &news);
  if (layout_.self != NodeId()) layout.self = layout_.self;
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
  Receive(from, *message, now);
}

void Coordinator::Receive(NodeId from, const Message& message, Now now,
                          const AnswersMissing& missing) {
  using What = Message::Kind;
  switch (message.kind) {
    case What::kItems:
      TakeItems(message, now);
      return;
    case What::kStore: {
      const What answer = TakeItems(message, now) ? What::kStored : What::kFull;
      outbox_.SendReceipt(from, {.kind = answer, .number = message.number});
      outbox_.last().missing = missing;
      return;
    }
    case What::kStored:
    case What::kFull:
      return stores_.OnAnswer(from, message.number, message.kind == What::kStored);
    case What::kFetch:
      for (std::string& answer : AnswerFetch(table_, message)) {
        outbox_.Send(from, std::move(answer));
      }
      outbox_.last().missing = missing;
      return;
    case What::kFetched:
      return OnFetched(from, message, now);
    case What::kTop:
      return repair_.OnTop(from, message);
    case What::kGroups:
      return repair_.OnGroups(from, message, now.mono);
    case What::kSlots:
      return repair_.OnSlots(from, message);
    case What::kLeaves:
      return repair_.OnLeaves(from, message);
    case What::kSummaries:
      return repair_.OnSummaries(from, message);
    case What::kWant:
      return repair_.OnWant(from, message);
    case What::kConfirm:
      return OnConfirm(from, message, now);
    case What::kConfirmed:
      return Drop(release_.OnConfirmed(from, message, now));
    case What::kForget:
      return Drop(release_.OnForget(message, now));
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
  const size_t before = std::exchange(hint_bytes_, HintBytesUnder(layout_));
  items_->hint_bytes += hint_bytes_ - before;
}

size_t Coordinator::HintBytesUnder(const Layout& layout) const {
  size_t bytes = 0;
  const int count = static_cast<int>(layout.owners.size());
  for (int i = 0; i < count; ++i) {
    const SlotRun run = SlotsOf(PartitionId(static_cast<uint16_t>(i)), count);
    const Slot first(static_cast<uint16_t>(run.first));
    if (layout.Owns(layout_.self, first) ||
        (count == items_->partition_count() && !table_.Holds(first)))
      continue;
    for (int slot = run.first; slot < run.end; ++slot) {
      const Slot each(static_cast<uint16_t>(slot));
      if (table_.Holds(each)) bytes += table_.BytesOf(each);
    }
  }
  return bytes;
}

void Coordinator::Sweep(Now now) {
  size_t count = 0;
  for (int i = 0; i < kSweepSlots && count < kSweepItems; ++i) {
    swept_.slot %= kSlotCount;
    const Slot slot(static_cast<uint16_t>(swept_.slot));
    if (table_.CountOf(slot) == 0 || (is_busy_ && is_busy_(slot))) {
      ++swept_.slot;
      swept_.name.clear();
      continue;
    }
    const bool keeps_live = ending_.empty() && layout_.Owns(layout_.self, slot);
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
