#include "node/shard/shard_metadata.h"

#include <utility>

#include "base/cluster_version.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/topology/metadata_record.h"
#include "command/acl/access.h"
#include "command/index_control.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kUserPrefix = "user/";
constexpr std::string_view kSettingPrefix = "setting/";
// An earlier release takes it for a setting, and only warns of it.
constexpr std::string_view kPoolsName = "setting/pools";
constexpr size_t kNameBytesMax = 400;
// How far back HasJustFollowed looks.
constexpr int64_t kJustUs = 10'000'000;

std::string_view PrefixOf(ClusterText kind) {
  if (kind == ClusterText::kSetting) return kSettingPrefix;
  if (kind == ClusterText::kPools) return kPoolsName;
  if (kind == ClusterText::kIndex) return SharedChange::kIndexPrefix;
  return kind == ClusterText::kUser ? kUserPrefix : SharedChange::kLibraryPrefix;
}

// Returns the command that applies the change. Its words point into `change`.
std::vector<std::string_view> CommandFor(const SharedChange& change) {
  const std::string_view name = change.name;
  if (StartsWith(name, SharedChange::kLibraryPrefix)) {
    if (change.text.has_value()) return {"FUNCTION", "LOAD", "REPLACE", *change.text};
    return {"FUNCTION", "DELETE", name.substr(SharedChange::kLibraryPrefix.size())};
  }
  if (StartsWith(name, kSettingPrefix))
    return {"CONFIG", "SET", name.substr(kSettingPrefix.size()), *change.text};
  const std::string_view user = name.substr(kUserPrefix.size());
  if (!change.text.has_value()) return {"ACL", "DELUSER", user};
  std::vector<std::string_view> words = {"ACL", "SETUSER", user, "reset"};
  for (const std::string_view rule : Split(*change.text, ' ')) {
    if (!rule.empty()) words.push_back(rule);
  }
  return words;
}

void FollowIndex(IndexControl& indexes, const SharedChange& change) {
  if (!change.text.has_value())
    return indexes.Unload(change.name.substr(SharedChange::kIndexPrefix.size()));
  const Status loaded = indexes.Load(*change.text);
  if (loaded.ok()) return;
  Log(LogLevel::kWarning,
      "Cluster: cannot follow another node: %s. Give this node the same release",
      loaded.message().c_str());
}

}  // namespace

std::string_view ShardMetadata::RefusalOfText(std::string_view name, size_t bytes) const {
  if (follows_text_) return {};
  if (name.size() > kNameBytesMax) return "ERR In a cluster a name has at most 400 bytes";
  if (bytes > MetadataRecord::kBytesMax) {
    return "ERR In a cluster a user, an index or a library of functions takes at most 1 MB";
  }
  const SharedNodeState& node = state_->shared();
  if (node.text_bytes + node.pending_text_bytes + bytes > MetadataRecord::kAllBytesMax) {
    return "ERR In a cluster all users, indexes and libraries of functions take at most 4 MB";
  }
  return {};
}

void ShardMetadata::Share(ClusterText kind, std::string_view name,
                          std::optional<std::string> text) {
  if (kind == ClusterText::kUser)
    state_->parts.link_proof->passes().SetUsers(state_->services().process->access->users);
  // On a node that is not in a cluster yet, changes stay local.
  if (follows_text_ || !state_->map().founded) return;
  ToConsensus message{.kind = ToConsensus::Kind::kText,
                      .term = Term(state_->metadata_hold.ticket()),
                      .number = state_->post.NextNumber()};
  message.change = std::make_unique<SharedChange>();
  message.change->name = std::string(PrefixOf(kind)) + std::string(name);
  const size_t size_bytes = message.change->name.size() + (text.has_value() ? text->size() : 0);
  message.change->text = std::move(text);
  pending_[message.number].size_bytes = size_bytes;
  state_->shared().pending_text_bytes += size_bytes;
  shared_.push_back(message.number);
  state_->post.Send(std::move(message));
}

void ShardMetadata::FollowPools(std::string_view text) {
  const Services& services = state_->services();
  cluster_pools_ = text;
  const Status loaded = services.process->pools->Load(
      text, has_shared_pool_lines_ ? PoolRules::FileLines::kIgnore : PoolRules::FileLines::kApply);
  FollowPoolRules(services);
  if (loaded.ok()) return;
  Log(LogLevel::kWarning,
      "Cluster: cannot follow the cluster's rules of pools: %s. Give this node the same release "
      "and "
      "configuration",
      loaded.message().c_str());
}

void ShardMetadata::SharePoolLines(MonoUs now) {
  if (has_shared_pool_lines_ || is_sharing_pool_lines_ ||
      !state_->parts.options->pools.knows_of_lines()) [[likely]]
    return;
  const ClusterMap& map = state_->map();
  if (pool_lines_change_ || !map.founded || !map.Has(kFeatureFillWords) ||
      state_->metadata_hold.Want(now) != MetadataHold::Answer::kHeld)
    return;
  is_sharing_pool_lines_ = true;
  state_->parts.run_alone([this] { ShareHeldPoolLines(); });
}

void ShardMetadata::ShareHeldPoolLines() {
  is_sharing_pool_lines_ = false;
  if (state_->metadata_hold.Want(state_->now()) != MetadataHold::Answer::kHeld) return;
  std::string own;
  std::vector<std::string> others;
  for (const ClusterNodeView& node : state_->map().nodes) {
    const std::string address = node.host + ":" + std::to_string(node.bus_port);
    if (node.myself) own = address;
    if (node.status != "dead") others.push_back(address);
  }
  PoolRules& pools = *state_->services().process->pools;
  pools.HoldLines(own, others);
  FollowPoolRules(state_->services());
  std::string text = pools.Save();
  has_shared_pool_lines_ = text == cluster_pools_;
  if (has_shared_pool_lines_) return;
  Share(ClusterText::kPools, {}, std::move(text));
  pool_lines_change_ = shared_.back();
  shared_.pop_back();  // no client waits for it
}

void ShardMetadata::FollowText(const SharedChange& change, When when) {
  if (change.name == kPoolsName) return FollowPools(change.text.value_or(""));
  if (StartsWith(change.name, SharedChange::kIndexPrefix))
    return FollowIndex(*state_->services().process->indexes, change);
  if (StartsWith(change.name, kSettingPrefix)) {
    const std::string setting = change.name.substr(kSettingPrefix.size());
    if (when != When::kAtStart || !change.text || state_->parts.config->WasGiven(setting)) return;
    Log(LogLevel::kNotice, "Cluster: %s is '%s', as last set by CONFIG SET on standalone-port",
        setting.c_str(), change.text->c_str());
  }
  const std::vector<std::string_view> words = CommandFor(change);
  Session session;
  state_->shard().Welcome(session, ClientId(0));
  session.internal = true;
  session.user = nullptr;
  follows_text_ = true;
  state_->shard().Execute(session, words);
  follows_text_ = false;
  const MonoUs now = state_->now();
  if (now >= tidy_at_) {
    tidy_at_ = now + kJustUs;
    std::erase_if(followed_texts_, [now](const auto& text) { return text.second + kJustUs < now; });
  }
  followed_texts_[change.name] = now;
  const std::string_view reply = session.replies.bytes().view();
  if (StartsWith(reply, "-") && change.text.has_value()) {
    Log(LogLevel::kWarning,
        "Cluster: cannot apply '%s' from another node: %s. Give this node the same release and "
        "configuration",
        change.name.c_str(), std::string(reply.substr(1, reply.find('\r') - 1)).c_str());
  }
  state_->shard().Farewell(session);
}

void ShardMetadata::GrantLock(size_t shard, uint64_t ticket) {
  state_->RunAt(shard, [holder = state_->shards()[shard], ticket] {
    holder->metadata_hold.Grant(ticket, holder->now());
    holder->ended_waits.End({WaitCause::kMetadata});
  });
}

bool ShardMetadata::HasJustFollowed(ClusterText kind, std::string_view name) const {
  const auto& followed = peers_.first().followed_texts_;
  const auto found = followed.find(std::string(PrefixOf(kind)) + std::string(name));
  return found != followed.end() && state_->now() < found->second + kJustUs;
}

void ShardMetadata::Await(GroupWait wait) {
  for (const UnitNumber number : std::exchange(shared_, {})) pending_.at(number).wait = wait;
}

void ShardMetadata::EndTexts(UnitNumber number, bool is_kept) {
  const auto ended = pending_.extract(number);
  if (ended.empty()) return;
  state_->shared().pending_text_bytes -= ended.mapped().size_bytes;
  if (number == pool_lines_change_) {
    pool_lines_change_.reset();
    has_shared_pool_lines_ = is_kept;
  }
  if (const std::optional<GroupWait> wait = ended.mapped().wait) {
    is_kept ? state_->replies.Met(*wait) : state_->replies.Failed(*wait);
  } else {
    std::erase(shared_, number);
  }
}

}  // namespace torc::cluster
