#include "types/stream/stream_producers_codec.h"

#include "base/buffer.h"
#include "persist/rdb_format.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"

namespace torc {
namespace {

void SaveRange(const StreamProducers& producers, size_t from, size_t to, RdbWriter& writer) {
  writer.Length(producers.settings().duration_s);
  writer.Length(producers.settings().ids_max);
  writer.Length(to - from);
  for (; from != to; ++from) {
    const auto& [name, ids] = producers.by_name()[from];
    writer.String(name);
    writer.Length(ids->size());
    ids->ForEach([&](std::string_view id, StreamId entry) {
      writer.String(id);
      writer.Length(entry.ms);
      writer.Length(entry.seq);
    });
  }
  writer.Length(producers.ids_added);
  writer.Length(producers.duplicates);
}

}  // namespace

void SaveProducers(const StreamProducers& producers, RdbWriter& writer) {
  SaveRange(producers, 0, producers.by_name().size(), writer);
}

bool ProducersSaver::SaveSome(RdbWriter& writer) {
  constexpr size_t kIdsAField = 1000;
  if (producers_ == nullptr) return false;
  const StreamProducers::Producers& all = producers_->by_name();
  const size_t from = next_;
  for (size_t ids = 0; next_ < all.size() && ids < kIdsAField; ++next_) {
    ids += all[next_].ids->size() + 1;
  }
  Buffer field;
  RdbWriter inner(&field, writer.options());
  SaveRange(*producers_, from, next_, inner);
  writer.U8(static_cast<uint8_t>(RdbOpcode::kAux));
  writer.String(kStreamProducersField);
  writer.RawString(field.view());
  return next_ < all.size();
}

void LoadProducers(RdbReader& reader, StreamValue* stream) {
  const StreamProducers::Settings settings = {.duration_s = reader.Length(),
                                              .ids_max = reader.Length()};
  if (!reader.ok()) return;
  if (!StreamProducers::AreValid(settings)) {
    return reader.Fail("what a stream remembers of its producers is out of range");
  }
  StreamProducers& producers = stream->WriteProducers(settings);
  std::string name;
  std::string id;
  const uint64_t producer_count = reader.Count(2);
  for (uint64_t i = 0; i < producer_count && reader.ok(); ++i) {
    reader.StringInto(&name);
    const uint64_t id_count = reader.Count(3);
    for (uint64_t j = 0; j < id_count && reader.ok(); ++j) {
      reader.StringInto(&id);
      const uint64_t ms = reader.Length();
      const uint64_t seq = reader.Length();
      if (reader.ok() && !producers.Restore(name, id, {ms, seq})) {
        return reader.Fail("a producer has an id twice");
      }
    }
  }
  producers.ids_added = reader.Length();
  producers.duplicates = reader.Length();
}

}  // namespace torc
