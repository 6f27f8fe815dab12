#include "server/user_record.h"

#include <utility>

#include "base/crc.h"
#include "base/log.h"
#include "base/small_file.h"
#include "base/text.h"

namespace torc {
namespace {

constexpr const char* kUserRecordName = "users";
constexpr size_t kUserRecordBytesMax = size_t{256} << 20;
// A topology is sent as a whole, with the notes of all nodes.
constexpr size_t kUserNoteBytesMax = size_t{16} << 10;

cluster::UserRules RulesOfAll(const AclUsers& users) {
  cluster::UserRules rules;
  for (const auto& [name, user] : users.all()) rules[name] = user->Rules();
  return rules;
}

std::string ChecksumLine(std::string_view text) {
  return Format("crc %08x\n", Crc32c(0, text));
}

}  // namespace

UserRecord::UserRecord(Disk* disk, std::string folder, const AclUsers& configured,
                       const CommandRegistry* commands)
    : disk_(disk),
      folder_(std::move(folder)),
      commands_(commands),
      configured_(RulesOfAll(configured)),
      recorded_(Read()) {}

// The rules are parsed, so that another release's way of writing the same ones is no edit.
std::optional<cluster::UserRules> UserRecord::Parse(std::string_view file) const {
  const size_t checksum_bytes = ChecksumLine({}).size();
  if (file.size() < checksum_bytes) return std::nullopt;
  const std::string_view text = file.substr(0, file.size() - checksum_bytes);
  AclUsers users;
  AclUsers::Table replaced;
  const bool is_sound = file.ends_with(ChecksumLine(text)) &&
                        users.Load(text, kUserRecordName, *commands_, &replaced).ok();
  return is_sound ? std::optional(RulesOfAll(users)) : std::nullopt;
}

std::optional<cluster::UserRules> UserRecord::Read() const {
  const std::string path = folder_ + "/" + kUserRecordName;
  const auto file = ReadSmallFile(disk_, path, kUserRecordBytesMax);
  if (file.status().code() == StatusCode::kNotFound) return std::nullopt;
  if (auto rules = file.ok() ? Parse(*file) : std::nullopt) return rules;
  Log(LogLevel::kWarning,
      "Cluster: %s cannot be read, and is written anew. This start cannot tell whether the "
      "configured users were edited: compare them with ACL LIST",
      path.c_str());
  return std::nullopt;
}

void UserRecord::Write(cluster::UserRules rules) {
  if (rules == recorded_) return;
  std::string text;
  for (const auto& [name, words] : rules) text.append("user " + name).append(" " + words + "\n");
  text += ChecksumLine(text);
  note_ = note_head_.empty() || text.size() > kUserNoteBytesMax ? "" : note_head_ + text;
  const Status written = ReplaceWholeFile(disk_, folder_, kUserRecordName, text);
  if (written.ok()) {
    recorded_ = std::move(rules);
    return;
  }
  Log(LogLevel::kWarning,
      "Cluster: %s/%s cannot be written: %s. The next start may take the configured users for "
      "edited: free some space",
      folder_.c_str(), kUserRecordName, written.message().c_str());
}

cluster::UserEdits UserRecord::Recall(const std::vector<std::string_view>& notes) {
  const std::lock_guard lock(mutex_);
  for (const std::string_view note : notes) {
    // Of several notes for this place, one that shows no edit wins.
    if (note_head_.empty() || !note.starts_with(note_head_) || recorded_ == configured_) continue;
    if (auto rules = Parse(note.substr(note_head_.size()))) Write(*std::move(rules));
  }
  cluster::UserEdits edits(configured_, recorded_);
  if (!edits.any()) Write(configured_);
  return edits;
}

std::string UserRecord::Note() {
  const std::lock_guard lock(mutex_);
  return note_;
}

void UserRecord::KeepConfigured() {
  const std::lock_guard lock(mutex_);
  if (!is_kept_by_command_) Write(configured_);
}

void UserRecord::Keep(const AclUsers& users, bool but_default) {
  const std::lock_guard lock(mutex_);
  is_kept_by_command_ = true;
  cluster::UserRules rules = RulesOfAll(users);
  const std::string name(AclUsers::kDefaultName);
  if (but_default) rules[name] = recorded_.value_or(configured_)[name];
  Write(std::move(rules));
}

}  // namespace torc
