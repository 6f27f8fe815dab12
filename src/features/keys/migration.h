#pragma once

// What MIGRATE says to another server, wherever its keys are: in this process, or on several nodes.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "command/peer_talk.h"

namespace torc {

// Its views are into the command.
struct Migration {
  std::string_view host;
  int64_t port = 0;
  std::string_view db;
  int64_t timeout_ms = 0;
  bool copy = false;
  bool replace = false;
  std::vector<std::string_view> login;  // AUTH and what follows it
  std::vector<std::string_view> keys;
};

// Hides the password, also when the arguments are wrong. Call it before anybody looks at them.
void RedactMigration(CommandContext& context);
// Nothing, with the error replied, if the words make no sense.
std::optional<Migration> ParseMigration(ArgCursor args, ReplyWriter& reply);

class MigrationTalk {
 public:
  // Appends the value of a key as DUMP has it, and returns its time to live in ms, or 0.
  using Dump = std::function<int64_t(size_t key, Buffer* payload)>;
  // All keys of the migration exist.
  MigrationTalk(const ProcessServices& process, Migration migration, Dump dump);

  // Goes on for a fraction of a millisecond; false at its end.
  bool Continue();
  // The client's reply, unless it is empty.
  const std::string& failure() const { return failure_; }
  // The keys that the other server has taken.
  const std::vector<std::string_view>& taken() const { return taken_; }

 private:
  void Say(const std::vector<std::string_view>& words);
  void SayKey(size_t key);
  void ReadAnswers();

  Clock* clock_;
  Migration migration_;
  Dump dump_;
  std::unique_ptr<PeerTalk> peer_;  // null: there is no way to other servers
  std::vector<std::string_view> taken_;
  Buffer out_;
  Buffer in_;
  size_t preamble_;      // commands before the first key's
  size_t sent_ = 0;      // keys
  size_t answered_ = 0;  // commands
  int64_t heard_ns_;
  std::string failure_;  // the first refusal, or why it ended
};

}  // namespace torc
