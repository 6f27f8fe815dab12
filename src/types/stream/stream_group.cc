#include "types/stream/stream_group.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/memory.h"

namespace torc {

Consumer::Consumer(const Consumer& other)
    : name(other.name),
      seen_ms(other.seen_ms),
      active_ms(other.active_ms),
      pending(other.pending.Clone()) {}

ConsumerGroup::ConsumerGroup(const ConsumerGroup& other)
    : last_id(other.last_id),
      entries_read(other.entries_read),
      name_(other.name_),
      pending_(other.pending_.Clone()),
      consumers_(other.consumers_),
      consumer_bytes_(other.consumer_bytes_),
      by_name_(other.by_name_),
      free_numbers_(other.free_numbers_),
      returned_count_(other.returned_count_),
      returned_last_(other.returned_last_),
      by_age_(other.by_age_),
      sorted_to_ms_(other.sorted_to_ms_) {}

namespace {

size_t BytesOf(const Consumer& consumer) {
  static const size_t kBoxBytes = AllocationSize(Shared<Consumer>::kBytes);
  return kBoxBytes + consumer.name.capacity() + consumer.pending.size_bytes();
}

}  // namespace

size_t ConsumerGroup::PlaceOf(std::string_view name) const {
  return by_name_.PartitionPoint([&](uint32_t number) { return consumers_[number]->name < name; });
}

std::optional<uint32_t> ConsumerGroup::FindConsumer(std::string_view name) const {
  const size_t place = PlaceOf(name);
  if (place == by_name_.size()) return std::nullopt;
  const uint32_t number = by_name_[place];
  return consumers_[number]->name == name ? std::optional(number) : std::nullopt;
}

uint32_t ConsumerGroup::AddConsumer(std::string_view name, int64_t now_ms) {
  auto number = static_cast<uint32_t>(consumers_.size());
  if (free_numbers_.empty()) {
    consumers_.PushBack({});
  } else {
    number = free_numbers_.back();
    free_numbers_.PopBack();
  }
  by_name_.Insert(PlaceOf(name), number);
  consumers_.Write(number) = Shared<Consumer>::Make(name, now_ms);
  consumer_bytes_ += BytesOf(*consumers_[number]);
  return number;
}

void ConsumerGroup::RemoveConsumer(uint32_t number, Pace& pace) {
  constexpr uint64_t kUnits = 24;
  const PendingIds ids = consumers_[number]->pending.Clone();
  ids.ForEach([&](StreamId id) {
    PendingTree::Cursor at = SeekPending(id);
    pending_.Erase(at);
    pace.Step(kUnits);
  });
  by_name_.Erase(PlaceOf(consumers_[number]->name));
  consumer_bytes_ -= BytesOf(*consumers_[number]);
  consumers_.Write(number) = {};
  free_numbers_.PushBack(number);
}

PendingTree::Cursor ConsumerGroup::SeekPending(StreamId id) const {
  return pending_.LowerBound([id](const PendingEntry& entry) { return entry.id < id; });
}

std::optional<PendingEntry> ConsumerGroup::FindPending(StreamId id) const {
  const PendingTree::Cursor at = SeekPending(id);
  if (at.at_end() || at.item().id != id) return std::nullopt;
  return at.item();
}

namespace {

PendingIds::Cursor SeekId(const PendingIds& ids, StreamId id) {
  return ids.LowerBound([id](StreamId other) { return other < id; });
}

}  // namespace

void ConsumerGroup::AddPendingOf(uint32_t consumer, StreamId id) {
  if (consumer == PendingEntry::kNobody) {
    ++returned_count_;
    return;
  }
  PendingIds& ids = WriteConsumer(consumer).pending;
  const size_t bytes_before = ids.size_bytes();
  PendingIds::Cursor at = SeekId(ids, id);
  ids.Insert(at, id);
  consumer_bytes_ += ids.size_bytes() - bytes_before;
}

void ConsumerGroup::RemovePendingOf(uint32_t consumer, StreamId id) {
  if (consumer == PendingEntry::kNobody) {
    if (--returned_count_ == 0) returned_last_ = 0;
    return;
  }
  PendingIds& ids = WriteConsumer(consumer).pending;
  const size_t bytes_before = ids.size_bytes();
  PendingIds::Cursor at = SeekId(ids, id);
  TORC_DCHECK(!at.at_end() && at.item() == id, "a consumer knows what is pending for it");
  ids.Erase(at);
  consumer_bytes_ += ids.size_bytes() - bytes_before;
}

void ConsumerGroup::SetPending(const PendingEntry& entry) {
  if (entry.returned()) returned_last_ = std::max(returned_last_, entry.delivered_ms);
  if (entry.delivered_ms < sorted_to_ms_) NoteAge(entry);
  PendingTree::Cursor at = SeekPending(entry.id);
  if (at.at_end() || at.item().id != entry.id) {
    pending_.Insert(at, entry);
    return AddPendingOf(entry.consumer, entry.id);
  }
  const PendingEntry old = pending_.Replace(at, entry);
  if (old.consumer == entry.consumer) return;
  RemovePendingOf(old.consumer, entry.id);
  AddPendingOf(entry.consumer, entry.id);
}

bool ConsumerGroup::RemovePending(StreamId id) {
  PendingTree::Cursor at = SeekPending(id);
  if (at.at_end() || at.item().id != id) return false;
  const PendingEntry old = pending_.Erase(at);
  RemovePendingOf(old.consumer, id);
  return true;
}

PendingEntry ConsumerGroup::Return(StreamId id, uint64_t deliveries) {
  const PendingEntry entry = {
      .id = id,
      .delivered_ms = std::min(returned_last_ + 1, PendingEntry::kReturnedMsMax - 1),
      .deliveries = deliveries,
      .consumer = PendingEntry::kNobody};
  SetPending(entry);
  return entry;
}

void ConsumerGroup::SortByAge() {
  std::vector<Delivered> all;
  all.reserve(pending_count());
  pending_.ForEach([&](const PendingEntry& entry) {
    all.push_back({entry.delivered_ms, entry.id});
  });
  std::sort(all.begin(), all.end(), std::greater<>());
  by_age_ = {};
  for (const Delivered& delivered : all) by_age_.PushBack(delivered);
  sorted_to_ms_ = all.empty() ? INT64_MIN : all.front().ms + 1;
}

void ConsumerGroup::NoteAge(const PendingEntry& entry) {
  const Delivered delivered = {entry.delivered_ms, entry.id};
  const size_t place =
      by_age_.PartitionPoint([&](const Delivered& other) { return other > delivered; });
  if (place == by_age_.size() || by_age_[place] != delivered) by_age_.Insert(place, delivered);
}

std::vector<PendingEntry> ConsumerGroup::PendingSince(int64_t delivered_ms, uint64_t count_max) {
  const auto find = [this](const Delivered& delivered) {
    std::optional<PendingEntry> entry = FindPending(delivered.id);
    if (entry && entry->delivered_ms != delivered.ms) entry.reset();
    return entry;
  };
  while (!by_age_.empty() && !find(by_age_.back())) by_age_.PopBack();
  std::vector<PendingEntry> found;
  const auto look = [&] {
    found.clear();
    for (size_t i = by_age_.size(); i-- > 0 && found.size() < count_max;) {
      if (by_age_[i].ms > delivered_ms) return;
      if (const auto entry = find(by_age_[i])) found.push_back(*entry);
    }
  };
  look();
  const bool saw_all = delivered_ms < sorted_to_ms_ || found.size() == pending_count();
  if (saw_all || found.size() == count_max) return found;
  SortByAge();
  look();
  return found;
}

size_t ConsumerGroup::size_bytes() const {
  static const size_t kBoxBytes = AllocationSize(Shared<ConsumerGroup>::kBytes);
  return kBoxBytes + pending_.size_bytes() + name_.capacity() + consumers_.size_bytes() +
         by_name_.size_bytes() + free_numbers_.size_bytes() + consumer_bytes_;
}

bool ConsumerGroup::FreeSome(size_t budget) {
  if (pending_.FreeSome(budget)) return true;
  for (size_t freed = 0; by_age_.DropSharedTail() != nullptr; ++freed) {
    if (freed > budget) return true;
    by_age_.PopBack();
  }
  by_name_ = {};
  while (Shared<Consumer>* const last = consumers_.DropSharedTail()) {
    if (last->is_own() && last->Write().pending.FreeSome(budget)) return true;
    consumers_.PopBack();
  }
  return false;
}

void ConsumerGroup::CheckInvariants() const {
  pending_.CheckInvariants();
  uint64_t by_consumer = 0;
  size_t consumer_bytes = 0;
  for (const uint32_t number : by_name_) {
    const PendingIds& ids = consumers_[number]->pending;
    ids.CheckInvariants();
    by_consumer += ids.weight();
    consumer_bytes += BytesOf(*consumers_[number]);
    ids.ForEach([&](StreamId id) {
      const auto entry = FindPending(id);
      TORC_CHECK(entry.has_value(), "what is pending for a consumer is pending");
      TORC_CHECK(entry->consumer == number, "a pending entry knows its consumer");
    });
  }
  TORC_CHECK(consumer_bytes == consumer_bytes_, "the bytes of all consumers are counted");
  TORC_CHECK(by_consumer + returned_count_ == pending_count(),
             "each pending entry is some consumer's, or was given back");
}

size_t ConsumerGroups::PlaceOf(std::string_view name) const {
  return groups_.PartitionPoint(
      [&](const Shared<ConsumerGroup>& group) { return group->name() < name; });
}

std::optional<size_t> ConsumerGroups::Find(std::string_view name) const {
  const size_t place = PlaceOf(name);
  if (place == groups_.size() || groups_[place]->name() != name) return std::nullopt;
  return place;
}

bool ConsumerGroups::Add(std::string_view name, StreamId last_id, int64_t entries_read) {
  if (Find(name)) return false;
  auto group = Shared<ConsumerGroup>::Make(name, last_id, entries_read);
  CountWritten();
  counted_bytes_ += group->size_bytes();
  groups_.Insert(PlaceOf(name), std::move(group));
  return true;
}

void ConsumerGroups::CountWritten() {
  if (written_ == kNone) return;
  counted_bytes_ += groups_[written_]->size_bytes();
  written_ = kNone;
}

ConsumerGroup& ConsumerGroups::Write(size_t index) {
  if (written_ != index) {
    CountWritten();
    counted_bytes_ -= groups_[index]->size_bytes();
    written_ = index;
  }
  return groups_.Write(index).Write();
}

void ConsumerGroups::Remove(size_t index) {
  CountWritten();
  counted_bytes_ -= groups_[index]->size_bytes();
  groups_.Erase(index);
}

size_t ConsumerGroups::size_bytes() const {
  return groups_.size_bytes() + counted_bytes_ +
         (written_ == kNone ? 0 : groups_[written_]->size_bytes());
}

void ConsumerGroups::CheckInvariants() const {
  size_t bytes = 0;
  for (size_t i = 0; i < groups_.size(); ++i) {
    groups_[i]->CheckInvariants();
    if (i != written_) bytes += groups_[i]->size_bytes();
  }
  TORC_CHECK(bytes == counted_bytes_, "the bytes of all groups are counted");
}

bool ConsumerGroups::FreeSome(size_t budget) {
  while (Shared<ConsumerGroup>* const last = groups_.DropSharedTail()) {
    if (last->is_own() && last->Write().FreeSome(budget)) return true;
    groups_.PopBack();
  }
  return false;
}

}  // namespace torc
