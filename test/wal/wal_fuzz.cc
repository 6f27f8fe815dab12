// Arbitrary bytes as one of a node's files, beside others that are sound: either refused, or what is
// found can be gone on from and is found again. The first byte says which file, and whether the rest
// is all of it or only the payload of a batch, so that a fuzzer need not find checksums.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "persist/sim_disk.h"
#include "wal/node_folder.h"
#include "wal/record.h"
#include "wal/write_ahead_log.h"

namespace {

using namespace torc;
using namespace torc::cluster;

constexpr uint64_t kLogId = 7;
constexpr const char* kSegmentPath = "dir/log.0000000000000000";
constexpr const char* kVotesPath = "dir/votes.0000000000000007";
constexpr const char* kManifestPath = "dir/manifest";
constexpr const char* kNodePath = "dir/node";

enum class Input : uint8_t { kSegment, kPayload, kVotes, kVotesPayload, kManifest, kNode };

std::string FileOf(FileHead::Kind kind, std::string_view payload) {
  Buffer bytes;
  AppendFileHead({kind, kLogId, 0}, &bytes);
  BatchWriter batch(kLogId, FileHead::kBytes);
  batch.Begin(&bytes);
  bytes.Append(payload);
  batch.End(0, &bytes);
  return std::string(bytes.view());
}

// Takes everything, and touches it.
class AnySink final : public RecoverySink {
 public:
  Status OnClear(GroupId /*group*/) override { return Status::Ok(); }
  Status OnState(GroupId /*group*/, std::string_view bytes) override {
    for (const char byte : bytes) sum += static_cast<unsigned char>(byte);
    return Status::Ok();
  }
  Status OnInstall(GroupId /*group*/, const Checkpoint& checkpoint) override {
    sum += checkpoint.membership.voters.size();
    return Status::Ok();
  }
  Status OnEntry(GroupId group, LogIndex /*index*/, const LogEntry& entry) override {
    return OnState(group, entry.payload);
  }
  uint64_t sum = 0;
};

StatusOr<RecoveredLog> Recover(SimDisk* disk, bool goes_on) {
  InlineWorkQueue queue;
  WriteAheadLog log(disk, &queue, &queue, {.directory = "dir", .boot_id = "boot 1"},
                    [](std::span<const KeptWrite> /*writes*/, Durability /*level*/) {});
  TORC_RETURN_IF_ERROR(log.Open());
  AnySink sink;
  auto found = log.Recover(&sink);
  if (!found.ok() || !goes_on) return found;
  Write vote;
  vote.group = GroupId(1);
  vote.term = Term(UINT64_MAX);
  TORC_CHECK(log.Append({&vote, 1}), "a sound log can be appended to");
  return found;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  if (size_bytes == 0) return 0;
  const std::string content(reinterpret_cast<const char*>(data) + 1, size_bytes - 1);
  const auto input = static_cast<Input>(data[0] % 6);
  SimDisk disk;
  disk.SetContent(kSegmentPath, FileOf(FileHead::Kind::kSegment, {}));
  disk.SetContent(kVotesPath, FileOf(FileHead::Kind::kVotes, {}));
  disk.SetContent(kManifestPath, EncodeManifest({.log_id = kLogId, .boot_id = "boot 1"}));
  if (input == Input::kSegment) disk.SetContent(kSegmentPath, content);
  if (input == Input::kPayload) {
    disk.SetContent(kSegmentPath, FileOf(FileHead::Kind::kSegment, content));
  }
  if (input == Input::kVotes) disk.SetContent(kVotesPath, content);
  if (input == Input::kVotesPayload)
    disk.SetContent(kVotesPath, FileOf(FileHead::Kind::kVotes, content));
  if (input == Input::kManifest) disk.SetContent(kManifestPath, content);
  if (input == Input::kNode) {
    disk.SetContent(kNodePath, content);
    const auto folder = NodeFolder::Open(&disk, "dir", [](const std::string&) { return 0; });
    if (folder.ok()) TORC_CHECK((*folder)->Save((*folder)->state()).ok(), "it can be kept again");
    return 0;
  }
  const auto found = Recover(&disk, true);
  if (!found.ok()) return 0;
  const auto again = Recover(&disk, false);
  TORC_CHECK(again.ok(), "what was recovered once is again");
  size_t others = 0;
  for (const GroupState& group : again->groups) others += group.group != GroupId(1) ? 1 : 0;
  for (const GroupState& group : found->groups) others -= group.group != GroupId(1) ? 1 : 0;
  TORC_CHECK(others == 0, "all groups are found again");
  return 0;
}
