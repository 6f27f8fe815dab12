#pragma once

// Where users come from and are kept: `user` lines of the configuration, or the file that `aclfile`
// names. One or the other, never both.

#include <functional>
#include <map>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/config.h"
#include "command/acl/access.h"
#include "config/config_file.h"
#include "torc/status.h"

namespace torc {

class ConfiguredUsers final : public AclFile {
 public:
  struct Parts {
    AclUsers* users;
    const CommandRegistry* commands;
    const std::string* requirepass;
  };
  // Declares both. The parts and the registry must outlive this.
  ConfiguredUsers(ConfigRegistry& config, const Parts& parts);
  ConfiguredUsers(const ConfiguredUsers&) = delete;
  ConfiguredUsers& operator=(const ConfiguredUsers&) = delete;

  // After a load: the default user gets requirepass, then all users what their lines or the file
  // say, wherever they stand. `directory`: where relative paths begin.
  Status Settle(ConfigFiles& files, const std::string& directory);
  // Lines for the log: what an operator should look at again.
  const std::vector<std::string>& warnings() const { return warnings_; }

  // Called when ACL LOAD, ACL SAVE or CONFIG REWRITE has made the files and the users in force the
  // same. `is_password_own`: the default user's is from CONFIG SET, which changes one process only.
  using FilesInForce = std::function<void(const AclUsers& users, bool is_password_own)>;
  void OnFilesInForce(FilesInForce listener) { files_in_force_ = std::move(listener); }
  // After Settle: CONFIG REWRITE leaves the users of included files to those.
  void NoteIncluded(const IncludedLines& included);
  // Why CONFIG REWRITE cannot keep the users: one of an included file has changed.
  Status CheckRewrite() const;
  // After a CONFIG REWRITE.
  void NoteRewrite();

  // --- AclFile ---
  const std::string& path() const override { return path_; }
  StatusOr<std::string> Read() override;
  Status Replace(const std::string& text) override;

 private:
  struct Line {
    std::string name;
    std::vector<std::string> rules;
  };

  struct IncludedUser {
    std::string file;
    std::string rules;  // as the file has them
  };

  Status ReadLine(ConfigWords words);
  Status ApplyLines();
  Status ReadFile(ConfigFiles& files);
  std::vector<std::string> LinesToKeep() const;
  void NoteWritten();

  Parts parts_;
  FilesInForce files_in_force_;
  std::string first_requirepass_;  // as the process began
  std::string path_;               // as it was configured; empty: no file
  std::string real_path_;          // whatever the process's directory is
  std::vector<Line> lines_;
  std::unordered_set<std::string> names_;  // of the lines
  std::map<std::string, IncludedUser> included_;
  std::vector<std::string> warnings_;
};

}  // namespace torc
