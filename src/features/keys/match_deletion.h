#pragma once

// MatchDeletion: DELMATCH or POOL FLUSH as a series of SCAN and UNLINK calls, each atomic by itself. Whoever runs them
// serves other clients in between: key_match_command.cc on a single server, and the coordinator in a
// cluster (node/coordinator/coordinated_command.h). So logs, replicas and copies see only UNLINK.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/services.h"
#include "command/session/session.h"
#include "command/spec/arg_cursor.h"

namespace torc {

class MatchDeletion final : public UnfinishedCommand {
 public:
  // `argv`: the client's call of a command with Fanout::kDeleteMatches.
  MatchDeletion(const Services& services, const Session& client, Argv argv);

  bool is_over() const { return reply_.has_value(); }
  // The call to run next, until it is over.
  const Command& command() const { return *command_; }
  const std::vector<std::string>& args() const { return args_; }
  DbIndex db() const { return db_; }
  // Takes that call's reply. Keys that `client` may not delete are left.
  void Take(std::string_view reply, const Session& client);
  // The client's, once it is over.
  const std::string& reply() const { return *reply_; }

 private:
  void ChoosePool(const Services& services, const Session& client, std::string_view name);
  std::string RemovedText() const;
  void TakePage(std::string_view reply);
  // How many of the keys found, from the first on, the next UNLINK leaves.
  size_t KeptForLater() const;
  void ChooseNext(const Session& client);
  // Takes some of the keys that were found. False if the client may delete none of these.
  bool ChooseUnlink(const Session& client);
  bool MayDelete(const Session& client, std::string_view key) const;

  const Command* scan_;
  const Command* unlink_;
  const Command* del_;
  const Command* invalidate_;
  std::shared_ptr<const PoolTable> pools_;  // as they were at its start
  std::optional<PoolId> pool_;              // nothing: it deletes from all
  // Fills of keys that do not exist, and values in their grace, are found by no SCAN. They are
  // invalidated before the first call, and after the last.
  std::vector<std::string> invalidation_;  // the first and the last step; empty: none is left
  int partition_count_;
  DbIndex db_;
  DbIndex last_db_;
  std::string pattern_ = "*";
  std::optional<std::string> cursor_ = "0";  // nothing: the scan has ended
  std::vector<std::string> found_;           // and not yet in a call of UNLINK
  const Command* command_ = nullptr;
  std::vector<std::string> args_;
  int64_t removed_count_ = 0;
  bool has_left_keys_ = false;
  std::optional<std::string> reply_;
};

}  // namespace torc
