#pragma once

// UserRecord: the file clusterdir/users, which has the configured users as this node last took them in.
// A start compares the configuration with it to find what was edited (node/admin/user_edits.h). It is an ACL
// file and a line with its CRC32C; one that is missing or damaged makes nothing count as edited.

#include <mutex>
#include <optional>
#include <string>

#include "command/acl/acl_users.h"
#include "node/admin/user_edits.h"
#include "torc/env.h"

namespace torc {

// Thread-safe.
class UserRecord {
 public:
  // `configured`: before the cluster has changed them. `disk` and `commands` outlive the record.
  UserRecord(Disk* disk, std::string folder, const AclUsers& configured,
             const CommandRegistry* commands);

  // Of this start.
  cluster::UserEdits edits() const { return {configured_, recorded_at_start_}; }
  // The configuration of this start is in force in the cluster.
  void KeepConfigured();
  // A command has read or written the files, which now say this. With `but_default` the default user
  // stays as it was recorded, so that the next start takes it for edited.
  void Keep(const AclUsers& users, bool but_default);

 private:
  std::optional<cluster::UserRules> Read() const;
  void Write(cluster::UserRules rules);

  Disk* const disk_;
  const std::string folder_;
  const CommandRegistry* const commands_;
  const cluster::UserRules configured_;
  const std::optional<cluster::UserRules> recorded_at_start_;
  std::mutex mutex_;
  std::optional<cluster::UserRules> recorded_;  // guarded by it
  bool is_kept_by_command_ = false;             // likewise
};

}  // namespace torc
