// Streams on disk: RDB type 19 (persist/RDB_FORMAT.md); in a DUMP, where its producers are
// remembered, type 26. Each block is written as one of Redis's
// listpacks:
//
//   entries, removed, field count, field …, 0             of the block's first entry
//   flags, ms and seq less the block's, [field count, field,] value …, number of elements before
//
// Entries that were removed left nothing behind, so there are none to be written.

#include <algorithm>
#include <array>
#include <utility>

#include "persist/rdb_format.h"
#include "persist/rdb_packed.h"
#include "persist/rdb_writer.h"
#include "store/entry.h"
#include "types/stream/stream.h"
#include "types/stream/stream_listpack.h"
#include "types/stream/stream_producers_codec.h"
#include "types/stream/stream_type.h"

namespace torc {
namespace {

std::array<char, kRdbStreamIdBytes> PackedId(StreamId id) {
  std::array<char, kRdbStreamIdBytes> bytes;
  StoreLe(bytes.data(), __builtin_bswap64(id.ms));
  StoreLe(bytes.data() + 8, __builtin_bswap64(id.seq));
  return bytes;
}

std::string_view View(const std::array<char, kRdbStreamIdBytes>& bytes) {
  return {bytes.data(), bytes.size()};
}

void WriteId(RdbWriter& writer, StreamId id) {
  writer.Length(id.ms);
  writer.Length(id.seq);
}

void AddElement(ListpackBuilder& listpack, const CompactElement& element) {
  element.is_integer ? listpack.AddNumber(element.integer) : listpack.Add(element.text);
}

void AddEntry(ListpackBuilder& listpack, const StreamBlock& block, const StreamEntry& entry) {
  const bool shared = entry.shares_fields();
  const auto fields = static_cast<int64_t>(entry.field_count());
  listpack.AddNumber(shared ? kListpackSameFields : 0);
  listpack.AddNumber(static_cast<int64_t>(entry.id().ms - block.base.ms));
  listpack.AddNumber(static_cast<int64_t>(entry.id().seq - block.base.seq));
  if (!shared) listpack.AddNumber(fields);
  entry.ForEachPair([&](const CompactElement& field, const CompactElement& value) {
    if (!shared) AddElement(listpack, field);
    AddElement(listpack, value);
  });
  listpack.AddNumber(ListpackEntryElements(fields, shared));
}

void SaveBlock(const StreamBlock& block, ListpackBuilder& listpack, RdbWriter& writer) {
  listpack.Clear();
  listpack.AddNumber(block.live);
  listpack.AddNumber(0);
  listpack.AddNumber(block.field_count);
  const char* at = block.bytes();
  for (uint32_t i = 0; i < block.field_count; ++i) AddElement(listpack, ReadStreamElement(at));
  listpack.AddNumber(0);
  for (at = block.begin(); at != block.end();) {
    const StreamEntry entry(block, at);
    AddEntry(listpack, block, entry);
    at = entry.end();
  }
  writer.RawString(View(PackedId(block.base)));
  writer.RawString(listpack.Finish());
}

// What stands behind the blocks.
struct Figures {
  explicit Figures(const StreamValue& stream)
      : length(stream.length()),
        entries_added(stream.entries_added),
        last_id(stream.last_id),
        first_id(stream.first_id()),
        max_deleted_id(stream.max_deleted_id) {}
  uint64_t length;
  uint64_t entries_added;
  StreamId last_id;
  StreamId first_id;
  StreamId max_deleted_id;
};

void SaveFigures(const Figures& figures, RdbWriter& writer) {
  writer.Length(figures.length);
  WriteId(writer, figures.last_id);
  WriteId(writer, figures.first_id);
  WriteId(writer, figures.max_deleted_id);
  writer.Length(figures.entries_added);
}

// Whether a consumer's record says when it was last active, as it does from RDB type 21 on.
enum class ActiveTime : bool { kUnsaid, kSaid };

// Writes all groups, about so many bytes at a time.
class GroupsSaver {
 public:
  explicit GroupsSaver(const StreamValue* stream, ActiveTime active_time = ActiveTime::kUnsaid)
      : stream_(stream), active_time_(active_time) {}

  // Whether there is more.
  bool SaveSome(RdbWriter& writer, size_t bytes_max) {
    const size_t from = writer.out().size();
    while (part_ != Part::kDone) {
      if (writer.out().size() - from >= bytes_max) return true;
      Step(writer);
    }
    return false;
  }

 private:
  enum class Part : uint8_t {
    kCount,
    kHead,
    kPending,
    kReturned,  // what nobody has, as the ids of the consumer with the empty name
    kConsumer,
    kConsumerIds,
    kDone
  };
  static constexpr size_t kIdsAStep = 128;

  const ConsumerGroup& group() const { return (*stream_->groups())[group_]; }
  const Consumer& consumer() const {
    return group().consumer(group().consumers_by_name()[consumer_]);
  }
  void Step(RdbWriter& writer) {
    switch (part_) {
      case Part::kCount:
        writer.Length(stream_->group_count());
        part_ = stream_->group_count() > 0 ? Part::kHead : Part::kDone;
        return;
      case Part::kHead:
        return SaveHead(writer);
      case Part::kPending:
        return SavePending(writer);
      case Part::kReturned:
        return SaveReturned(writer);
      case Part::kConsumer:
        return SaveConsumer(writer);
      case Part::kConsumerIds:
        return SaveConsumerIds(writer);
      case Part::kDone:
        return;
    }
  }
  void SaveHead(RdbWriter& writer) {
    writer.String(group().name());
    WriteId(writer, group().last_id);
    writer.Length(static_cast<uint64_t>(group().entries_read));
    writer.Length(group().pending_count());
    part_ = Part::kPending;
    position_ = 0;
  }
  void SavePending(RdbWriter& writer) {
    const PendingTree& pending = group().pending();
    auto at = pending.At(position_);
    for (size_t i = 0; i < kIdsAStep && !at.at_end(); ++i, ++position_, pending.Next(at)) {
      writer.Bytes(View(PackedId(at.item().id)));
      writer.MsTime(at.item().delivered_ms);
      writer.Length(at.item().deliveries);
    }
    if (!at.at_end()) return;
    consumer_ = 0;
    position_ = 0;
    const size_t consumers = group().consumers_by_name().size();
    part_ = Part::kConsumer;
    if (group().returned_count() == 0) return writer.Length(consumers);
    part_ = Part::kReturned;
    writer.Length(consumers + (has_nameless() ? 0 : 1));
    writer.String({});
    writer.MsTime(has_nameless() ? consumer().seen_ms : 0);
    if (active_time_ == ActiveTime::kSaid) {
      writer.MsTime(has_nameless() ? consumer().active_ms : Consumer::kNeverActive);
    }
    writer.Length(group().returned_count() +
                  (has_nameless() ? consumer().pending.weight() : uint64_t{0}));
  }
  // Names are in order, so it would be the first.
  bool has_nameless() const {
    return !group().consumers_by_name().empty() &&
           group().consumer(group().consumers_by_name()[0]).name.empty();
  }
  void SaveReturned(RdbWriter& writer) {
    const PendingTree& pending = group().pending();
    auto at = pending.At(position_);
    for (size_t i = 0; i < kIdsAStep && !at.at_end(); ++i, ++position_, pending.Next(at)) {
      if (at.item().returned()) writer.Bytes(View(PackedId(at.item().id)));
    }
    if (!at.at_end()) return;
    position_ = 0;
    part_ = has_nameless() ? Part::kConsumerIds : Part::kConsumer;
  }
  void SaveConsumer(RdbWriter& writer) {
    if (consumer_ == group().consumers_by_name().size()) {
      part_ = ++group_ < stream_->group_count() ? Part::kHead : Part::kDone;
      return;
    }
    writer.String(consumer().name);
    writer.MsTime(consumer().seen_ms);
    if (active_time_ == ActiveTime::kSaid) writer.MsTime(consumer().active_ms);
    writer.Length(consumer().pending.weight());
    part_ = Part::kConsumerIds;
    position_ = 0;
  }
  void SaveConsumerIds(RdbWriter& writer) {
    const PendingIds& ids = consumer().pending;
    auto at = ids.At(position_);
    for (size_t i = 0; i < kIdsAStep && !at.at_end(); ++i, ++position_, ids.Next(at)) {
      writer.Bytes(View(PackedId(at.item())));
    }
    if (!at.at_end()) return;
    ++consumer_;
    part_ = Part::kConsumer;
  }

  const StreamValue* stream_;
  ActiveTime active_time_;
  Part part_ = Part::kCount;
  size_t group_ = 0;
  size_t consumer_ = 0;
  uint64_t position_ = 0;
};

class ClonedStream final : public ClonedValue {
 public:
  explicit ClonedStream(std::unique_ptr<StreamValue> stream)
      : stream_(std::move(stream)),
        figures_(*stream_),
        block_count_(stream_->block_count()),
        groups_(stream_.get()),
        producers_(stream_->producers()) {}

  bool SaveSome(RdbWriter& writer, size_t bytes_max) override {
    if (!begun_) writer.Length(block_count_);
    begun_ = true;
    if (!blocks_done_) {
      size_t done_bytes = 0;
      const auto save = [&](const StreamBlock& block) {
        done_bytes += block.size_bytes;
        SaveBlock(block, listpack_, writer);
      };
      while (stream_->DrainBlocks(1, save)) {
        if (done_bytes >= bytes_max) return true;
      }
      blocks_done_ = true;
      SaveFigures(figures_, writer);
      return true;
    }
    if (!groups_done_ && groups_.SaveSome(writer, bytes_max)) return true;
    groups_done_ = true;
    return producers_.SaveSome(writer);
  }
  bool FreeSome(size_t items_max) override { return stream_->FreeSome(items_max); }

 private:
  std::unique_ptr<StreamValue> stream_;
  Figures figures_;
  uint64_t block_count_;
  GroupsSaver groups_;
  ProducersSaver producers_;
  ListpackBuilder listpack_;
  bool begun_ = false;
  bool groups_done_ = false;
  bool blocks_done_ = false;
};

}  // namespace

uint8_t StreamRdbType(const Entry& /*entry*/) {
  return static_cast<uint8_t>(RdbType::kStreamListpacks2);
}

namespace {

void SaveWith(ActiveTime active_time, const StreamValue& stream, RdbWriter& writer) {
  ListpackBuilder listpack;
  writer.Length(stream.block_count());
  stream.ForEachBlock([&](const StreamBlock& block) { SaveBlock(block, listpack, writer); });
  SaveFigures(Figures(stream), writer);
  GroupsSaver(&stream, active_time).SaveSome(writer, SIZE_MAX);
}

}  // namespace

void SaveStream(const Entry& entry, RdbWriter& writer) {
  SaveWith(ActiveTime::kUnsaid, StreamOf(entry), writer);
}

void SaveStreamBeside(const Entry& entry, RdbWriter& writer) {
  ProducersSaver producers(StreamOf(entry).producers());
  while (producers.SaveSome(writer)) {
  }
}

int SaveStreamWhole(const Entry& entry, RdbWriter& writer) {
  const StreamValue& stream = StreamOf(entry);
  if (stream.producers() == nullptr) return 0;
  writer.U8(static_cast<uint8_t>(RdbType::kStreamListpacks4));
  SaveWith(ActiveTime::kSaid, stream, writer);
  SaveProducers(*stream.producers(), writer);
  return kRdbVersionOfProducers;
}

std::unique_ptr<ClonedValue> CloneStream(const Entry& entry) {
  constexpr uint64_t kBlocksMax = 16;
  constexpr uint64_t kPendingMax = 1000;
  const StreamValue& stream = StreamOf(entry);
  uint64_t pending = 0;
  for (size_t i = 0; i < stream.group_count() && pending <= kPendingMax; ++i) {
    pending += (*stream.groups())[i].pending_count() + 1;
  }
  constexpr size_t kProducerBytesMax = 128 << 10;
  const StreamProducers* const producers = stream.producers();
  const bool few_producers = producers == nullptr || producers->size_bytes() <= kProducerBytesMax;
  if (stream.block_count() <= kBlocksMax && pending <= kPendingMax && few_producers) return nullptr;
  return std::make_unique<ClonedStream>(stream.Clone());
}

}  // namespace torc
