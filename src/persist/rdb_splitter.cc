#include "persist/rdb_splitter.h"

#include <cstdint>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "persist/rdb_format.h"
#include "persist/rdb_frame.h"
#include "persist/rdb_loader.h"
#include "persist/rdb_writer.h"
#include "persist/snapshot_producer.h"
#include "store/effects.h"
#include "store/keyspace.h"

namespace torc {
namespace {

// The piece that is being filled.
class RdbPiece {
 public:
  // The keyspace only names the types, and must outlive the piece.
  explicit RdbPiece(const Keyspace* keyspace) : keyspace_(keyspace) {}

  void Add(DbIndex db, const Entry& entry) {
    constexpr size_t kElementBytes = 128;
    if (bytes_.empty()) WriteRdbHeader({}, {}, &bytes_);
    writer_.U8(static_cast<uint8_t>(RdbOpcode::kSelectDb));
    writer_.Length(db.value());
    WriteRdbRecord(*keyspace_, entry, RdbAccess::kNone, writer_);
    const TypeOps& ops = keyspace_->ops(entry);
    loaded_bytes_ +=
        entry.size_bytes() + ops.outside_bytes(entry) + kElementBytes * ops.length(entry);
  }

  size_t cost_bytes() const { return bytes_.size() + loaded_bytes_; }

  // Does nothing without keys.
  Status PassTo(const RdbPieceSink& sink) {
    if (bytes_.empty()) return Status::Ok();
    WriteRdbFooter(nullptr, &bytes_);
    Status passed = sink(bytes_.view());
    bytes_.Release();
    loaded_bytes_ = 0;
    return passed;
  }

 private:
  const Keyspace* keyspace_;
  Buffer bytes_;
  RdbWriter writer_{&bytes_};
  size_t loaded_bytes_ = 0;
};

std::function<Status(std::string_view)> TextCollector(std::vector<std::string>* texts) {
  return [texts](std::string_view text) {
    texts->emplace_back(text);
    return Status::Ok();
  };
}

}  // namespace

Status SplitRdb(RdbReader* reader, const TypeTable& types, size_t piece_bytes,
                const RdbPieceSink& sink) {
  const KeyspaceOptions options;
  EffectFeed feed;
  Keyspace empty(&options, &types, &feed);
  RdbPiece piece(&empty);
  RdbHeader definitions;
  RdbLoader loader(reader, &types, &empty, [&](PartitionId) -> Keyspace& { return empty; },
                   {.keep_expired = true,
                    .databases = INT32_MAX,
                    .now = UnixMs(0),
                    .add_function = TextCollector(&definitions.functions),
                    .add_index = TextCollector(&definitions.indexes),
                    .set_pools =
                        [&](std::string_view text) {
                          definitions.pools = text;
                          return Status::Ok();
                        },
                    .visit_key = [&](DbIndex db, const Entry& entry) { piece.Add(db, entry); }});
  while (loader.Step(1)) {
    if (piece.cost_bytes() >= piece_bytes) TORC_RETURN_IF_ERROR(piece.PassTo(sink));
  }
  TORC_RETURN_IF_ERROR(loader.status());
  TORC_RETURN_IF_ERROR(piece.PassTo(sink));
  Buffer last;
  WriteRdbHeader(definitions, {}, &last);
  WriteRdbFooter(nullptr, &last);
  return sink(last.view());
}

}  // namespace torc
