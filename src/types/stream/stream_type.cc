// What the rest of the system knows of streams.

#include "types/stream/stream_type.h"
#include "base/hash.h"
#include "persist/rdb_format.h"
#include "store/entry.h"
#include "types/stream/stream.h"
#include "types/stream/stream_producers_codec.h"

namespace torc {
namespace {

std::string_view EncodingName(const Entry& /*entry*/) {
  return "stream";
}

void FreeValue(Entry* entry) {
  delete &StreamOf(*entry);
}

void CopyValue(const Entry& from, Entry* to) {
  to->set_value_box(StreamOf(from).Clone().release());
}

size_t OutsideBytes(const Entry& entry) {
  return StreamOf(entry).size_bytes();
}

void PrefetchTail(const Entry& entry, std::string_view /*part*/) {
  StreamOf(entry).PrefetchTail();
}

size_t Length(const Entry& entry) {
  return StreamOf(entry).length();
}

template <class T>
uint64_t HashOf(const T& value, uint64_t seed) {
  return HashBytes({reinterpret_cast<const char*>(&value), sizeof(value)}, seed);
}

// When consumers were last heard of is no part of the content: it does not travel with effects.
uint64_t GroupDigest(const ConsumerGroup& group, uint64_t seed) {
  seed = HashBytes(group.name(), seed);
  seed = HashOf(group.entries_read, HashOf(group.last_id, seed));
  for (const uint32_t number : group.consumers_by_name()) {
    seed = HashBytes(group.consumer(number).name, seed);
  }
  group.pending().ForEach([&](const PendingEntry& entry) {
    seed = HashOf(entry.id, seed);
    seed = HashOf(entry.deliveries, HashOf(entry.delivered_ms, seed));
    seed = HashBytes(group.OwnerOf(entry), seed);
  });
  return seed;
}

uint64_t Digest(const Entry& entry, uint64_t seed) {
  const StreamValue& stream = StreamOf(entry);
  for (StreamWalk walk(stream, kStreamIdMin, kStreamIdMax); !walk.AtEnd(); walk.Next()) {
    seed = HashOf(walk.entry().id(), seed);
    walk.entry().ForEachPair([&](const CompactElement& field, const CompactElement& value) {
      seed = HashBytes(CompactText(field).view(), seed);
      seed = HashBytes(CompactText(value).view(), seed);
    });
  }
  seed = HashOf(stream.last_id, HashOf(stream.max_deleted_id, seed));
  seed = HashOf(stream.entries_added, seed);
  // What it remembers of its producers ends with time, which runs differently in a replay.
  if (const StreamProducers* const producers = stream.producers()) {
    seed = HashOf(producers->settings().duration_s, HashOf(producers->settings().ids_max, seed));
  }
  for (size_t i = 0; i < stream.group_count(); ++i) {
    seed = GroupDigest((*stream.groups())[i], seed);
  }
  return seed;
}

}  // namespace

StreamValue& StreamOf(const Entry& entry) {
  return *static_cast<StreamValue*>(entry.value_box());
}

const TypeOps kStreamType = {
    .name = "stream",
    .encoding = EncodingName,
    .free_value = FreeValue,
    .copy_value = CopyValue,
    .outside_bytes = OutsideBytes,
    .length = Length,
    .digest = Digest,
    .prefetch_part = PrefetchTail,
    .rdb_types =
        RdbTypes({RdbType::kStreamListpacks, RdbType::kStreamListpacks2, RdbType::kStreamListpacks3,
                  RdbType::kStreamListpacks4, RdbType::kStreamListpacks5}),
    .rdb_type = StreamRdbType,
    .save = SaveStream,
    .load = LoadStream,
    .save_beside = SaveStreamBeside,
    .beside_name = kStreamProducersField,
    .load_beside = LoadStreamBeside,
    .save_whole = SaveStreamWhole,
    .clone = CloneStream};

}  // namespace torc
