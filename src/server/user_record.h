#pragma once

// UserRecord: the file clusterdir/users, which has the configured users as this node last took them in.
// A start compares the configuration with it to find what was edited (node/admin/user_edits.h). It is an ACL
// file and a line with its CRC32C; one that is missing or damaged makes nothing count as edited.

#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/users/acl_users.h"
#include "node/admin/user_edits.h"
#include "torc/env.h"

namespace torc {

// Thread-safe.
class UserRecord final : public cluster::UserMemory {
 public:
  // `configured`: before the cluster has changed them. `disk` and `commands` outlive the record.
  UserRecord(Disk* disk, std::string folder, const AclUsers& configured,
             const CommandRegistry* commands);

  // For a node without a disk, before Recall. Its predecessor had the same `place`.
  void UseNotes(const std::string& place) { note_head_ = place + "\n"; }

  cluster::UserEdits Recall(const std::vector<std::string_view>& notes) override;
  void KeepConfigured() override;
  std::string Note() override;
  // A command has read or written the files, which now say this. With `but_default` the default user
  // stays as it was recorded, so that the next start takes it for edited.
  void Keep(const AclUsers& users, bool but_default);

 private:
  std::optional<cluster::UserRules> Parse(std::string_view file) const;
  std::optional<cluster::UserRules> Read() const;
  void Write(cluster::UserRules rules);

  Disk* const disk_;
  const std::string folder_;
  const CommandRegistry* const commands_;
  const cluster::UserRules configured_;
  std::string note_head_;  // a note's first line; empty: the node has a disk
  std::mutex mutex_;
  std::optional<cluster::UserRules> recorded_;  // guarded by it
  std::string note_;                            // likewise
  bool is_kept_by_command_ = false;             // likewise
};

}  // namespace torc
