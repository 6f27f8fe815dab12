#include "node/transfer/partition_state.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <thread>
#include <utility>

#include "host/scheduling.h"
#include "persist/rdb_loader.h"
#include "persist/rdb_reader.h"

namespace torc::cluster {
namespace {

// Frees each piece when it has been read.
class PieceSource final : public RdbSource {
 public:
  explicit PieceSource(PartitionState state)
      : pieces_(std::move(state.pieces)), has_time_(state.has_time) {}

  StatusOr<size_t> Read(char* to, size_t bytes_max) override {
    if (pieces_.empty()) return size_t{0};
    has_time_ ? std::this_thread::sleep_for(kRest) : GiveWay();
    Buffer& piece = pieces_.front();
    const size_t count = std::min({bytes_max, piece.size(), kReadBytesMax});
    std::memcpy(to, piece.data(), count);
    piece.Consume(count);
    if (piece.empty()) pieces_.pop_front();
    return count;
  }

 private:
  static constexpr size_t kReadBytesMax = size_t{32} << 10;
  static constexpr std::chrono::microseconds kRest{700};

  std::deque<Buffer> pieces_;
  bool has_time_;
};

}  // namespace

void PartitionState::Add(Buffer piece) {
  size_bytes += piece.size();
  if (!piece.empty()) pieces.push_back(std::move(piece));
}

void PartitionState::Add(std::string_view piece) {
  Buffer copy;
  copy.ReserveLast(piece.size());
  copy.Append(piece);
  Add(std::move(copy));
}

LoadedPartition::LoadedPartition(const Settings& settings)
    : options_(settings.keyspace), keyspace_(&options_, settings.types, &feed_) {
  options_.partition_count = 1;
}

StatusOr<std::unique_ptr<LoadedPartition>> LoadedPartition::Load(PartitionState state,
                                                                 const Settings& settings,
                                                                 UnixMs now) {
  constexpr size_t kKeysInStep = 100'000;
  std::unique_ptr<LoadedPartition> loaded(new LoadedPartition(settings));
  if (state.size_bytes == 0) return loaded;
  Keyspace* const keyspace = &loaded->keyspace_;
  keyspace->SetNow(now, settings.clock);
  const uint64_t size_bytes = state.size_bytes;
  PieceSource source(std::move(state));
  RdbReader reader(&source, size_bytes);
  // Frames and the log have checksums of their own.
  RdbLoader loader(&reader, settings.types, keyspace,
                   [keyspace](PartitionId) -> Keyspace& { return *keyspace; },
                   {.verify_checksum = false,
                    .keep_expired = true,
                    .databases = settings.databases,
                    .with_system = true,
                    .now = now});
  while (loader.Step(kKeysInStep)) {
  }
  if (!loader.status().ok()) return loader.status();
  return loaded;
}

}  // namespace torc::cluster
