#include "node/shard/shard_metadata.h"

#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "cluster/topology/metadata_record.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kUserPrefix = "user/";
constexpr std::string_view kLibraryPrefix = "library/";
constexpr size_t kNameBytesMax = 400;
// What a moment is in HasJustFollowed.
constexpr int64_t kJustUs = 10'000'000;

std::string_view PrefixOf(ClusterText kind) {
  return kind == ClusterText::kUser ? kUserPrefix : kLibraryPrefix;
}

// The command that brings the text about; its words view `change`.
std::vector<std::string_view> CommandFor(const SharedChange& change) {
  const std::string_view name = change.name;
  if (StartsWith(name, kLibraryPrefix)) {
    if (change.text.has_value()) return {"FUNCTION", "LOAD", "REPLACE", *change.text};
    return {"FUNCTION", "DELETE", name.substr(kLibraryPrefix.size())};
  }
  const std::string_view user = name.substr(kUserPrefix.size());
  if (!change.text.has_value()) return {"ACL", "DELUSER", user};
  std::vector<std::string_view> words = {"ACL", "SETUSER", user, "reset"};
  for (const std::string_view rule : Split(*change.text, ' ')) {
    if (!rule.empty()) words.push_back(rule);
  }
  return words;
}

}  // namespace

std::string_view ShardMetadata::RefusalOfText(std::string_view name, size_t bytes) const {
  if (follows_text_) return {};
  if (name.size() > kNameBytesMax) return "ERR In a cluster a name has at most 400 bytes";
  if (bytes > MetadataRecord::kBytesMax) {
    return "ERR In a cluster a user or a library of functions takes at most 1 MB";
  }
  if (state_->parts.shared_state->text_bytes + bytes > MetadataRecord::kAllBytesMax) {
    return "ERR In a cluster all users and libraries of functions take at most 4 MB";
  }
  return {};
}

void ShardMetadata::Share(ClusterText kind, std::string_view name,
                          std::optional<std::string> text) {
  // Of a node that is not in a cluster yet they are its own.
  if (follows_text_ || !state_->cluster_map.founded) return;
  ToConsensus message{.kind = ToConsensus::Kind::kText, .number = ++state_->last_number};
  message.change = std::make_unique<SharedChange>();
  message.change->name = std::string(PrefixOf(kind)) + std::string(name);
  message.change->text = std::move(text);
  shared_.push_back(message.number);
  state_->outgoing.push_back(std::move(message));
}

void ShardMetadata::FollowText(const SharedChange& change) {
  const std::vector<std::string_view> words = CommandFor(change);
  Session session;
  state_->parts.shard->Welcome(session, ClientId(0));
  session.internal = true;
  session.user = nullptr;
  follows_text_ = true;
  state_->parts.shard->Execute(session, words);
  follows_text_ = false;
  const MonoUs now = state_->parts.now();
  std::erase_if(state_->followed_texts,
                [now](const auto& text) { return text.second + kJustUs < now; });
  state_->followed_texts[change.name] = now;
  const std::string_view reply = session.replies.bytes().view();
  if (StartsWith(reply, "-") && change.text.has_value()) {
    Log(LogLevel::kWarning,
        "Cluster: '%s' of another node cannot be had here: %s. Give this node the same release and "
        "configuration",
        change.name.c_str(), std::string(reply.substr(1, reply.find('\r') - 1)).c_str());
  }
  state_->parts.shard->Farewell(session);
}

bool ShardMetadata::HasJustFollowed(ClusterText kind, std::string_view name) const {
  const auto& followed = state_->shards.front()->followed_texts;
  const auto found = followed.find(std::string(PrefixOf(kind)) + std::string(name));
  return found != followed.end() && state_->parts.now() < found->second + kJustUs;
}

void ShardMetadata::EndTexts(UnitNumber number, bool is_kept) {
  std::erase_if(text_waits_, [&](const auto& waiting) {
    if (waiting.first != number) return false;
    is_kept ? state_->Met(waiting.second) : state_->Failed(waiting.second);
    return true;
  });
}

}  // namespace torc::cluster
