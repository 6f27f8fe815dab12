#include "node/wire/partition_state.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <thread>
#include <utility>

#include "base/small_file.h"
#include "host/scheduling.h"
#include "persist/rdb_file.h"
#include "persist/rdb_loader.h"
#include "persist/rdb_reader.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

Buffer CopyToBuffer(std::string_view bytes) {
  Buffer copy;
  copy.ReserveLast(bytes.size());
  copy.Append(bytes);
  return copy;
}

// Frees each piece when it has been read.
class PieceSource final : public RdbSource {
 public:
  explicit PieceSource(PartitionState state)
      : pieces_(std::move(state.pieces)),
        packed_pieces_(std::move(state.packed_pieces)),
        has_time_(state.has_time) {}

  StatusOr<size_t> Read(char* to, size_t bytes_max) override {
    if (pieces_.empty() && !packed_pieces_.empty()) UnpackNext();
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

  void UnpackNext() {
    const auto& [packed, plain_bytes] = packed_pieces_.front();
    Buffer& piece = pieces_.emplace_back();
    TextPacker::Unpack(packed.view(), kZstdAlone, piece.ReserveLast(plain_bytes), plain_bytes);
    piece.Commit(plain_bytes);
    packed_pieces_.pop_front();
  }

  std::deque<Buffer> pieces_;
  std::deque<PartitionState::PackedPiece> packed_pieces_;
  bool has_time_;
};

}  // namespace

Status ReadOpenUnit(RdbReader* reader, UnitAssembly* units) {
  if (reader->Peek(kOpenUnitMagic.size()) != kOpenUnitMagic) return Status::Ok();
  reader->Skip(kOpenUnitMagic.size());
  for (uint64_t left = reader->Count(); left > 0 && reader->ok();) {
    const std::string_view bytes = reader->Bytes(std::min<uint64_t>(left, kUnitPartBytes));
    units->AddOpen(bytes);
    left -= bytes.size();
  }
  return reader->status();
}

class SpoolFile {
 public:
  explicit SpoolFile(Tier* tier)
      : disk_(tier->spool_disk()),
        path_(tier->NewSpoolPath()),
        file_(disk_->Open(path_, Disk::Mode::kReplace)) {}
  ~SpoolFile() { (void)disk_->Remove(path_); }
  SpoolFile(const SpoolFile&) = delete;
  SpoolFile& operator=(const SpoolFile&) = delete;

  void Append(std::string_view bytes) {
    if (!file_.ok()) return;
    if (Status written = WriteAll(file_->get(), bytes); !written.ok()) file_ = std::move(written);
  }
  // Or the first error.
  StatusOr<std::unique_ptr<File>> OpenToRead() const {
    if (!file_.ok()) return file_.status();
    return disk_->Open(path_, Disk::Mode::kRead);
  }

 private:
  Disk* disk_;
  std::string path_;
  StatusOr<std::unique_ptr<File>> file_;
};

void PartitionState::Receive(std::string_view piece, Tier* tier) {
  constexpr uint64_t kUnspooledBytesMax = uint64_t{256} << 10;
  constexpr uint64_t kPlainBytesMax = uint64_t{4} << 20;
  if (tier == nullptr && size_bytes >= kPlainBytesMax && !piece.empty()) {
    std::string packed;
    if (packer == nullptr) packer = std::make_shared<TextPacker>();
    packer->Append(piece, kZstdAlone, PackingEffort::kQuick, &packed);
    packed_pieces.push_back({CopyToBuffer(packed), piece.size()});
    size_bytes += piece.size();
    return;
  }
  Add(piece);
  if (tier == nullptr) return;
  const bool is_large =
      size_bytes > kUnspooledBytesMax || tier->options().forced != TierOptions::Forced::kNone;
  if (is_large && spool == nullptr) spool = std::make_shared<SpoolFile>(tier);
  for (; spool != nullptr && !pieces.empty(); pieces.pop_front())
    spool->Append(pieces.front().view());
}

void PartitionState::Add(Buffer piece) {
  size_bytes += piece.size();
  if (!piece.empty()) pieces.push_back(std::move(piece));
}

void PartitionState::Add(std::string_view piece) {
  Add(CopyToBuffer(piece));
}

LoadedPartition::LoadedPartition(const Settings& settings)
    : options_(settings.keyspace), keyspace_(&options_, settings.types, &feed_) {
  options_.partition_count = 1;
  if (settings.tier == nullptr) return;
  KeyspaceTier::Attach(
      std::make_unique<KeyspaceTier>(&keyspace_, &eviction_, settings.tier, [] {}));
  keyspace_.tier()->spiller().set_memory_limit_bytes(settings.memory_limit_bytes);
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
  const std::shared_ptr<SpoolFile> spool = std::move(state.spool);
  const auto file = spool == nullptr ? std::unique_ptr<File>() : spool->OpenToRead();
  if (!file.ok()) return file.status();
  RdbFileSource from_file(file->get());
  PieceSource from_pieces(std::move(state));
  RdbReader reader(spool == nullptr ? static_cast<RdbSource*>(&from_pieces) : &from_file,
                   size_bytes);
  // Frames and the log have checksums of their own.
  reader.DisableChecksum();
  TORC_RETURN_IF_ERROR(ReadOpenUnit(&reader, &loaded->units_));
  RdbLoader loader(&reader, settings.types, keyspace,
                   [keyspace](PartitionId) -> Keyspace& { return *keyspace; },
                   {.verify_checksum = false,
                    .keep_expired = true,
                    .databases = settings.databases,
                    .with_system = true,
                    .now = now,
                    .takes_kept_tier = false});
  while (loader.Step(kKeysInStep)) {
  }
  if (!loader.status().ok()) return loader.status();
  if (settings.tier != nullptr && settings.tier->options().forced != TierOptions::Forced::kNone)
    keyspace->tier()->spiller().SpillByForce();
  return loaded;
}

}  // namespace torc::cluster
