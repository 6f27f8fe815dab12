#include "config/config_users.h"

#include <stdlib.h>

#include <memory>
#include <string_view>
#include <utility>

#include "base/config_words.h"
#include "base/log.h"
#include "base/text.h"
#include "config/config_disk.h"

namespace torc {
namespace {

constexpr const char* kBoth =
    "Configuring users by 'user' lines and by an ACL file ('aclfile') at the same time is not "
    "possible: keep one of them, so that nobody has to guess who may do what.";

// The user's line begins from nothing, the default user's too.
std::vector<std::string_view> FromNothing(const std::vector<std::string>& rules) {
  std::vector<std::string_view> all = {"reset"};
  all.insert(all.end(), rules.begin(), rules.end());
  return all;
}

std::string AbsolutePath(const std::string& directory, const std::string& path) {
  const std::string joined =
      path.starts_with('/') || directory.empty() ? path : directory + "/" + path;
  const std::unique_ptr<char, decltype(&::free)> real(::realpath(joined.c_str(), nullptr), &::free);
  return real ? std::string(real.get()) : joined;
}

}  // namespace

ConfiguredUsers::ConfiguredUsers(ConfigRegistry& config, const Parts& parts) : parts_(parts) {
  config.Directive("user", {.load = [this](ConfigWords words) { return ReadLine(words); },
                            .lines = [this] { return LinesToKeep(); }});
  config.Text({.name = "aclfile", .immutable = true}, &path_);
}

Status ConfiguredUsers::ReadLine(ConfigWords words) {
  if (words.empty()) {
    return Status::InvalidArgument("Bad directive or wrong number of arguments");
  }
  Line line{words[0], {words.begin() + 1, words.end()}};
  const auto refuse = [&line](const std::string& why) {
    return Status::InvalidArgument("Error in user declaration '" + line.name + "': " + why);
  };
  if (names_.contains(line.name)) {
    return refuse("Duplicate user found. A user can only be defined once in config files");
  }
  AclUsers trial;
  const Status fits = trial.Set(line.name, FromNothing(line.rules), *parts_.commands);
  if (!fits.ok()) return refuse(fits.message());
  names_.insert(line.name);
  lines_.push_back(std::move(line));
  return Status::Ok();
}

Status ConfiguredUsers::ApplyLines() {
  for (const Line& line : lines_) {
    TORC_RETURN_IF_ERROR(parts_.users->Set(line.name, FromNothing(line.rules), *parts_.commands));
  }
  return Status::Ok();
}

Status ConfiguredUsers::ReadFile(ConfigFiles& files) {
  const auto text = files.Read(real_path_);
  if (!text.ok()) {
    return Status::IoError(
        "Aborting the start because of ACL errors: Error loading ACLs, opening "
        "file '" +
        path_ + "': " + text.status().message());
  }
  AclUsers::Table replaced;
  const Status loaded = parts_.users->Load(*text, path_, *parts_.commands, &replaced);
  if (!loaded.ok()) {
    return Status::InvalidArgument("Aborting the start because of ACL errors: " + loaded.message());
  }
  return Status::Ok();
}

Status ConfiguredUsers::Settle(ConfigFiles& files, const std::string& directory) {
  first_requirepass_ = *parts_.requirepass;
  if (!parts_.requirepass->empty()) parts_.users->SetDefaultPassword(*parts_.requirepass);
  if (path_.empty()) {
    TORC_RETURN_IF_ERROR(ApplyLines());
    if (!first_requirepass_.empty() &&
        !parts_.users->default_user().HasPassword(first_requirepass_)) {
      warnings_.emplace_back(
          "requirepass has no effect beside the line 'user default', which CONFIG REWRITE may have "
          "written: change the password in that line, or remove it.");
    }
  } else {
    if (!lines_.empty()) return Status::InvalidArgument(kBoth);
    real_path_ = AbsolutePath(directory, path_);
    TORC_RETURN_IF_ERROR(ReadFile(files));
    if (!parts_.requirepass->empty()) {
      warnings_.emplace_back(
          "requirepass has no effect beside aclfile: the file decides the default user's "
          "password.");
    }
  }
  for (const auto& [name, user] : parts_.users->all()) {
    if (user->enabled()) continue;
    warnings_.push_back("The user '" + name +
                        "' is disabled (there is no 'on' modifier in the user description). Make "
                        "sure this is not a configuration error.");
  }
  return Status::Ok();
}

std::vector<std::string> ConfiguredUsers::LinesToKeep() const {
  std::vector<std::string> lines;
  if (!path_.empty()) return lines;
  // A line for the default user overrides requirepass, so there is none while that says it all.
  AclUsers plain;
  plain.SetDefaultPassword(*parts_.requirepass);
  for (const auto& [name, user] : parts_.users->all()) {
    const std::string rules = user->Rules();
    const bool is_plain = name == AclUsers::kDefaultName && rules == plain.default_user().Rules();
    if (is_plain || included_.contains(name)) continue;
    std::string line = QuoteConfigWordIfNeeded(name);
    for (const std::string_view word : Split(rules, ' ')) {
      line += " " + QuoteConfigWordIfNeeded(word);
    }
    lines.push_back(std::move(line));
  }
  return lines;
}

StatusOr<std::string> ConfiguredUsers::Read() {
  DiskConfigFiles files;
  auto text = files.Read(real_path_);
  if (!text.ok()) {
    return Status::IoError("Error loading ACLs, opening file '" + path_ +
                           "': " + text.status().message());
  }
  if (!files_in_force_) return text;
  // ACL LOAD takes the text if it is valid.
  AclUsers users;
  users.new_channels = parts_.users->new_channels;
  AclUsers::Table replaced;
  if (users.Load(*text, path_, *parts_.commands, &replaced).ok()) files_in_force_(users, false);
  return text;
}

void ConfiguredUsers::NoteIncluded(const IncludedLines& included) {
  for (const auto& [name, file] : included.users) {
    included_[name] = {.file = file, .rules = parts_.users->Find(name)->Rules()};
  }
}

Status ConfiguredUsers::CheckRewrite() const {
  for (const auto& [name, declared] : included_) {
    const AclUser* const user = parts_.users->Find(name);
    if (user != nullptr && user->Rules() == declared.rules) continue;
    return Status::InvalidArgument(
        "Rewriting config file: the user '" + Escaped(name) + "' has changed, but is declared in " +
        Escaped(declared.file) +
        ", which is included and not rewritten. Change it there and restart, or undo the change");
  }
  return Status::Ok();
}

void ConfiguredUsers::NoteRewrite() {
  if (path_.empty()) NoteWritten();
}

void ConfiguredUsers::NoteWritten() {
  if (!files_in_force_) return;
  const std::string& password = *parts_.requirepass;
  files_in_force_(*parts_.users, password != first_requirepass_ &&
                                     parts_.users->default_user().HasPassword(password));
}

Status ConfiguredUsers::Replace(const std::string& text) {
  Status replaced = ReplaceFile(real_path_, text);
  if (replaced.ok()) {
    NoteWritten();
  } else {
    Log(LogLevel::kWarning,
        "The ACL file %s could not be written: %s. Check space and permissions in its folder",
        path_.c_str(), replaced.message().c_str());
  }
  return replaced;
}

}  // namespace torc
