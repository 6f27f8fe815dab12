#include "types/stream/stream_producers.h"

#include <algorithm>
#include <utility>

#include "base/memory.h"

namespace torc {
namespace {

// What a string holds outside itself. By its length, because a copy may have another capacity.
size_t HeapBytes(const std::string& text) {
  const bool inside = text.size() <= std::string().capacity();
  return inside ? 0 : AllocationSize(text.size() + 1);
}

}  // namespace

// --- One producer

size_t ProducerIds::PlaceOf(std::string_view id) const {
  return by_id_.PartitionPoint([id](const Shared<Known>& known) { return known->id < id; });
}

std::optional<StreamId> ProducerIds::Find(std::string_view id) const {
  const size_t place = PlaceOf(id);
  if (place == size() || by_id_[place]->id != id) return std::nullopt;
  return by_id_[place]->entry;
}

bool ProducerIds::Add(std::string_view id, StreamId entry) {
  const size_t place = PlaceOf(id);
  if (place < size() && by_id_[place]->id == id) return false;
  auto known = Shared<Known>::Make(Known{std::string(id), entry});
  text_bytes_ += HeapBytes(known->id);
  by_id_.Insert(place, known);
  by_age_.PushBack(std::move(known));
  return true;
}

void ProducerIds::RemoveAt(size_t age_index) {
  const std::string& id = by_age_[age_index]->id;
  text_bytes_ -= HeapBytes(id);
  by_id_.Erase(PlaceOf(id));
  by_age_.Erase(age_index);
}

void ProducerIds::Remove(std::string_view id) {
  if (!Find(id)) return;
  size_t index = 0;
  while (by_age_[index]->id != id) ++index;
  RemoveAt(index);
}

void ProducerIds::Forget(uint64_t ms, size_t count_max) {
  while (size() > 0 && (by_age_[0]->entry.ms <= ms || size() > count_max)) RemoveAt(0);
}

size_t ProducerIds::CountBehind(uint64_t ms) const {
  size_t first = 0;
  while (first < size() && by_age_[first]->entry.ms <= ms) ++first;
  return size() - first;
}

size_t ProducerIds::size_bytes() const {
  static const size_t kBoxBytes = AllocationSize(Shared<Known>::kBytes);
  return text_bytes_ + size() * kBoxBytes + by_id_.size_bytes() + by_age_.size_bytes();
}

// --- All of a stream's

void StreamProducers::Configure(const Settings& settings) {
  if (settings == settings_) return;
  settings_ = settings;
  producers_ = {};
  size_bytes_ = 0;
}

uint64_t StreamProducers::OverMs(int64_t now_ms) const {
  const int64_t over_ms = now_ms - static_cast<int64_t>(settings_.duration_s) * 1000;
  return static_cast<uint64_t>(std::max<int64_t>(over_ms, 0));
}

std::optional<StreamId> StreamProducers::Find(std::string_view producer, std::string_view id,
                                              int64_t now_ms) const {
  const size_t place = PlaceOf(producer);
  if (place == producers_.size() || producers_[place].name != producer) return std::nullopt;
  const std::optional<StreamId> entry = producers_[place].ids->Find(id);
  return entry && entry->ms > OverMs(now_ms) ? entry : std::nullopt;
}

void StreamProducers::Remember(std::string_view producer, std::string_view id, StreamId entry,
                               int64_t now_ms) {
  const uint64_t over_ms = OverMs(now_ms);
  Sweep(over_ms);
  ProducerIds& ids = Of(producer).Write();
  size_bytes_ -= ids.size_bytes();
  ids.Forget(over_ms, SIZE_MAX);
  ids.Remove(id);
  ids.Add(id, entry);
  ids.Forget(0, settings_.ids_max);
  size_bytes_ += ids.size_bytes();
  ++ids_added;
}

bool StreamProducers::Restore(std::string_view producer, std::string_view id, StreamId entry) {
  ProducerIds& ids = Of(producer).Write();
  size_bytes_ -= ids.size_bytes();
  const bool added = ids.Add(id, entry);
  size_bytes_ += ids.size_bytes();
  return added;
}

StreamProducers::Tracked StreamProducers::CountTracked(int64_t now_ms) const {
  Tracked tracked;
  const uint64_t over_ms = OverMs(now_ms);
  for (const auto& [name, ids] : producers_) {
    const size_t count = ids->CountBehind(over_ms);
    tracked.producers += count > 0 ? 1 : 0;
    tracked.ids += count;
  }
  return tracked;
}

bool StreamProducers::FreeSome(size_t budget) {
  size_t freed = 0;
  while (const Producer* const last = producers_.DropSharedTail()) {
    if (freed >= budget) return true;
    freed += last->ids->size() + 1;
    producers_.PopBack();
  }
  size_bytes_ = 0;
  return false;
}

namespace {

size_t BytesOfProducer(const StreamProducers::Producer& producer) {
  static const size_t kBoxBytes = AllocationSize(Shared<ProducerIds>::kBytes);
  return kBoxBytes + HeapBytes(producer.name) + producer.ids->size_bytes();
}

}  // namespace

size_t StreamProducers::PlaceOf(std::string_view producer) const {
  return producers_.PartitionPoint([&](const Producer& other) { return other.name < producer; });
}

Shared<ProducerIds>& StreamProducers::Of(std::string_view producer) {
  const size_t place = PlaceOf(producer);
  if (place == producers_.size() || producers_[place].name != producer) {
    producers_.Insert(place, {std::string(producer), Shared<ProducerIds>::Make()});
    size_bytes_ += BytesOfProducer(producers_[place]);
  }
  return producers_.Write(place).ids;
}

void StreamProducers::Drop(size_t index) {
  size_bytes_ -= BytesOfProducer(producers_[index]);
  producers_.Erase(index);
}

void StreamProducers::Sweep(uint64_t over_ms) {
  constexpr int kProducersAtOnce = 2;
  for (int i = 0; i < kProducersAtOnce && !producers_.empty(); ++i) {
    size_t next =
        producers_.PartitionPoint([&](const Producer& one) { return one.name <= swept_; });
    if (next == producers_.size()) next = 0;
    swept_ = producers_[next].name;
    if (producers_[next].ids->CountBehind(over_ms) == 0) Drop(next);
  }
}

}  // namespace torc
