#pragma once

// MatchDeletion: DELMATCH as a series of SCAN and UNLINK calls, each atomic by itself. Whoever runs them
// serves other clients in between: key_match_command.cc on a single server, and the coordinator in a
// cluster (node/txn/coordinated_command.h). So logs, replicas and copies see only UNLINK.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/command_registry.h"
#include "command/session.h"

namespace torc {

inline bool IsMatchDeletion(const Command& command) {
  return command.full_name == "delmatch";
}

class MatchDeletion final : public UnfinishedCommand {
 public:
  // The registry must outlive it.
  MatchDeletion(const CommandRegistry& commands, std::string_view pattern);

  bool is_over() const { return reply_.has_value(); }
  // The call to run next, until it is over.
  const Command& command() const { return *command_; }
  const std::vector<std::string>& args() const { return args_; }
  // Takes that call's reply. Keys that `client` may not delete are left.
  void Take(std::string_view reply, const Session& client);
  // DELMATCH's own, once it is over.
  const std::string& reply() const { return *reply_; }

 private:
  void TakePage(std::string_view reply);
  void ChooseNext(const Session& client);
  bool MayDelete(const Session& client, std::string_view key) const;

  const Command* scan_;
  const Command* unlink_;
  const Command* del_;
  std::string pattern_;
  std::optional<std::string> cursor_ = "0";  // nothing: the scan has ended
  std::vector<std::string> found_;           // and not yet in a call of UNLINK
  const Command* command_ = nullptr;
  std::vector<std::string> args_;
  int64_t removed_count_ = 0;
  bool has_left_keys_ = false;
  std::optional<std::string> reply_;
};

}  // namespace torc
