#include "node/driver/shared_seed.h"

#include <vector>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/small_file.h"
#include "base/text.h"
#include "cluster/topology/metadata_record.h"

namespace torc::cluster {
namespace {

constexpr const char* kSeedFileName = "seed";
constexpr const char* kSeedRecordName = "record/hash-seed";
constexpr size_t kSeedFileBytesMax = 64;
constexpr int64_t kProposeSeedUs = 5'000'000;

std::string EncodeSeedFile(uint64_t seed, const NodeState& owner) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U64(seed);
  writer.U64(owner.cluster_id);
  writer.U32(Crc32c(0, bytes));
  return bytes;
}

// Returns nothing if the file is missing, damaged or of another cluster.
std::optional<uint64_t> ReadSeedFile(Disk* disk, const NodeFolder& folder) {
  const auto bytes =
      ReadSmallFile(disk, folder.directory() + "/" + kSeedFileName, kSeedFileBytesMax);
  if (!bytes.ok()) return std::nullopt;
  const uint64_t seed = ByteReader(*bytes).U64();
  return *bytes == EncodeSeedFile(seed, folder.state()) ? std::optional(seed) : std::nullopt;
}

}  // namespace

uint64_t SharedSeed::Derive(uint64_t cluster_id) const {
  std::string text = "torc hash seed";
  ByteWriter writer(&text);
  writer.U64(cluster_id);
  writer.Blob(secret_);
  return LoadLe<uint64_t>(reinterpret_cast<const char*>(Sha256(text).data()));
}

std::optional<uint64_t> SharedSeed::Recorded() const {
  const auto record = FindSharedText(context_->node->topology(), kSeedRecordName);
  return record.has_value() ? ParseUint64(record->text.value_or("")) : std::nullopt;
}

std::optional<ToShard> SharedSeed::Restore() {
  context_->shared_state->awaits_seed = true;
  const uint64_t cluster_id = context_->folder->state().cluster_id;
  if (cluster_id == 0) return std::nullopt;
  seed_ = ReadSeedFile(context_->disk, *context_->folder).value_or(Derive(cluster_id));
  return ToShard{.kind = ToShard::Kind::kSeed, .number = *seed_};
}

void SharedSeed::TellOnce() {
  if (seed_.has_value() || !context_->node->founded()) return;
  seed_ = Recorded().value_or(Derive(context_->node->topology().cluster_id()));
  for (std::vector<ToShard>& messages : context_->messages) {
    messages.push_back({.kind = ToShard::Kind::kSeed, .number = *seed_});
  }
}

void SharedSeed::Look(GossipNow now) {
  if (is_saved_ || !seed_.has_value() || !context_->node->founded()) return;
  if (const std::optional<uint64_t> recorded = Recorded()) return Save(*recorded);
  if (secret_.empty() || now.mono < propose_at_) return;
  propose_at_ = now.mono + kProposeSeedUs;
  // All propose the same version, so the first one wins.
  context_->node->Request(ProposalForRecord(kSeedRecordName, {1, std::to_string(*seed_)}), now);
}

void SharedSeed::Save(uint64_t seed) {
  is_saved_ = true;
  if (seed != seed_) {
    Log(LogLevel::kWarning,
        "Cluster: this node has started without the cluster's hash seed, so its cursors are not "
        "valid on other nodes, and its copies are not compared. Restart it");
  }
  const NodeFolder& folder = *context_->folder;
  if (ReadSeedFile(context_->disk, folder) == seed) return;
  const Status saved = ReplaceWholeFile(context_->disk, folder.directory(), kSeedFileName,
                                        EncodeSeedFile(seed, folder.state()));
  if (saved.ok()) return;
  Log(LogLevel::kWarning,
      "Cluster: the hash seed cannot be saved: %s. Repair the disk and restart this node before "
      "you change cluster-secret",
      saved.message().c_str());
}

}  // namespace torc::cluster
