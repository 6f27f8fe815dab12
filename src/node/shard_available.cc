// ShardGroups: commands on available keys, which any owner runs for its clients.

#include <algorithm>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/key_extraction.h"
#include "node/available_node.h"
#include "node/shard_groups.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kMixed =
    "ERR a command cannot have both available keys and others (cluster-available-prefix)";
constexpr std::string_view kInTransaction =
    "ERR transactions do not work on available keys, which nodes change without agreement "
    "(cluster-available-prefix)";
constexpr std::string_view kNotWritten =
    "MISCONF Available keys cannot be written down just now: see the log of the server";

}  // namespace

ShardGroups::KeyMode ShardGroups::ModeOf(const Command& command, Argv argv,
                                         const KeyRef& hint) const {
  const AvailableNode& available = *parts_.available;
  if (command.has_one_key && hint.text.data() != nullptr) {
    return available.Takes(hint.text) ? KeyMode::kAvailable : KeyMode::kStrong;
  }
  const auto keys = KeysOf(command, argv);
  if (!keys || keys->empty()) return KeyMode::kStrong;
  const auto count = std::ranges::count_if(
      *keys, [&](const KeyArgument& key) { return available.Takes(argv[key.position]); });
  if (count == 0) return KeyMode::kStrong;
  return static_cast<size_t>(count) == keys->size() ? KeyMode::kAvailable : KeyMode::kBoth;
}

std::string_view ShardGroups::JudgeAvailable(const Session& session, const Command& command,
                                             Argv argv, const KeyRef& hint) {
  // Other databases have strong keys only.
  if (session.db != DbIndex()) return {};
  const KeyMode mode = ModeOf(command, argv, hint);
  if (mode == KeyMode::kStrong) return {};
  if (mode == KeyMode::kBoth) return kMixed;
  if (session.transaction != nullptr) return kInTransaction;
  if (parts_.available->FormOf(command) == nullptr) {
    std::string name = command.full_name;
    std::ranges::transform(name, name.begin(), [](char c) { return c == '|' ? ' ' : ToUpper(c); });
    redirect_ = "ERR " + name +
                " does not work on available keys, which nodes change without agreement "
                "(cluster-available-prefix)";
    return redirect_;
  }
  int slot = kNoSlot;
  const bool fits = SlotOf(command, argv, hint, &slot);
  slot_ = slot;
  if (!fits) return errors::kCrossSlot;
  if (picture_.primaries.empty()) return errors::kClusterDown;
  if (command.Has(kWrite) && parts_.available->is_broken()) return kNotWritten;
  return RedirectToOwner(slot, session);
}

// To one that can be reached. If there is none this node takes the owners' place, until they are
// back.
std::string_view ShardGroups::RedirectToOwner(int slot, const Session& session) {
  const size_t partition = PartitionOfSlot(slot).value();
  std::vector<uint16_t> owners = picture_.replicas[partition];
  const uint16_t primary = picture_.primaries[partition];
  if (primary != ClusterPicture::kNobody) owners.insert(owners.begin(), primary);
  const ClusterNodeView* target = nullptr;
  for (const uint16_t place : owners) {
    const ClusterNodeView& node = picture_.nodes[place];
    if (node.myself) return kAvailable;
    if (target == nullptr && !node.failed && !node.suspect) target = &node;
  }
  if (target == nullptr) return kAvailable;
  WriteMoved(slot, *target, session, picture_.endpoint_type, &redirect_);
  return redirect_;
}

const Command& ShardGroups::AvailableForm(const Command& command) const {
  return *parts_.available->FormOf(command);
}

void ShardGroups::RunAvailable(CommandContext& context, ArgCursor args) {
  bool wakes = false;
  const uint64_t batch = parts_.available->Run(context, args, &wakes);
  awaited_batch_ = std::max(awaited_batch_, batch);
  if (wakes) parts_.wake_consensus();
}

bool ShardGroups::AwaitsBatch() const {
  return awaited_batch_ != 0 && awaited_batch_ > parts_.available->kept();
}

void ShardGroups::EndBatchWaits(uint64_t kept) {
  std::erase_if(batch_waits_, [&](const auto& awaited) {
    if (awaited.first > kept) return false;
    Met(awaited.second);
    return true;
  });
}

}  // namespace torc::cluster
