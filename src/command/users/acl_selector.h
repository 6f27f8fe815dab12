#pragma once

// AclSelector: one set of permissions: which commands, on which keys and channels, and in which
// databases. A user has a root selector and any number of others; a call is allowed if one of them
// allows all of it.
//
// Allowed commands are stored as one bit per registered command or subcommand; the rules as given
// are kept only for display. A rule's command is looked up when the rule is applied, so a check
// costs one bit test, and a glob match per key or channel.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"
#include "command/spec/key_extraction.h"

namespace torc {

// Why a rule is refused.
enum class AclFault : uint8_t {
  kNone,
  kSyntax,
  kUnknown,        // no such command, subcommand or category
  kFirstArgOfSub,  // "+config|get|x"
  kKeysAfterAll,   // a pattern that changes nothing
  kChannelsAfterAll,
  kNoSuchPassword,
  kBadHash,
  kBadLimit,
};
// Returns Redis's error text for the fault.
std::string_view AclFaultText(AclFault fault);

// Which part of a call is denied, from the least to the most informative.
enum class AclDenial : uint8_t { kNone, kDatabase, kCommand, kKey, kChannel };

// Stands for all databases: FLUSHALL is refused to a user who is restricted to some of them.
inline constexpr uint32_t kAllDatabases = ~uint32_t{0};

struct AclVerdict {
  AclDenial denial = AclDenial::kNone;
  // The argument index of the key or channel; for a database, its number or kAllDatabases.
  uint32_t position = 0;
  bool allowed() const { return denial == AclDenial::kNone; }
};

// A call being checked. Its keys are extracted on first use.
class AclCall {
 public:
  AclCall(const Command& command_in, Argv argv_in, DbIndex db_in)
      : command(command_in), argv(argv_in), db(db_in) {}
  const Command& command;
  const Argv argv;
  const DbIndex db;  // the client's selected database
  // Empty if the arguments do not fit the key specs: the command itself will refuse them.
  const std::vector<KeyArgument>& keys() {
    if (!keys_) keys_ = KeysOf(command, argv).value_or(std::vector<KeyArgument>());
    return *keys_;
  }

 private:
  std::optional<std::vector<KeyArgument>> keys_;
};

class AclSelector {
 public:
  enum Access : uint8_t { kReads = 1, kWrites = 2, kReadsAndWrites = 3 };
  struct KeyPattern {
    std::string glob;
    uint8_t access;
  };
  enum class Channels : uint8_t { kNone, kAll };

  // Creates a selector that allows nothing, except all channels if `channels` is kAll.
  explicit AclSelector(Channels channels) : all_channels_(channels == Channels::kAll) {}

  // Applies one ACL rule about commands, keys, channels or databases. A failed rule may still
  // change the selector, so apply rules to a copy.
  AclFault Apply(std::string_view rule, const CommandRegistry& registry);

  bool allows_everything() const {
    return all_commands_ && all_keys_ && all_channels_ && !databases_;
  }
  AclVerdict Check(AclCall& call) const;
  bool AllowsCommand(const Command& command, Argv argv) const;
  // Whether the key may be used in the ways that the bits of `use` (KeyUse) say.
  bool AllowsKey(std::string_view key, uint16_t use) const;
  // The same for every key that begins so.
  bool AllowsPrefix(std::string_view prefix, uint16_t use) const;
  bool AllowsDatabase(uint32_t db) const;
  // Whether every possible key can be read.
  bool ReadsAllKeys() const;
  // `as_pattern`: `channel` is a pattern to subscribe to, and must equal one of the selector's.
  bool AllowsChannel(std::string_view channel, bool as_pattern) const;

  // As ACL GETUSER shows them: "-@all +get", "~a* %R~b", "&c*".
  std::string CommandsText() const;
  std::string KeysText() const;
  std::string ChannelsText() const;
  // Returns "db=0,3", or "resetdbs" if no database is allowed, or "" if all are.
  std::string DatabasesText() const;
  // Returns the rules that turn a new selector into this one, as in ACL LIST and config files.
  std::string Rules() const;

 private:
  AclFault ApplyCommand(std::string_view name, bool allow, const CommandRegistry& registry);
  AclFault AllowFirstArg(const std::string& rule, const CommandRegistry& registry);
  AclFault ApplyCategory(std::string_view name, bool allow, const CommandRegistry& registry);
  AclFault AddKeyPattern(std::string_view rule);
  AclFault AddChannel(std::string_view pattern);
  AclFault SetDatabases(std::string_view ids);
  AclVerdict CheckDatabases(AclCall& call) const;
  AclVerdict CheckFlushKey(AclCall& call) const;
  void AllowAllCommands(bool allow);
  void Set(const Command& command, bool allow);
  void SetBit(size_t index, bool allow);
  bool Bit(size_t index) const {
    return all_commands_ ||
           (index / 64 < commands_.size() && (commands_[index / 64] >> (index % 64) & 1) != 0);
  }
  // Records the rule for display, and drops earlier rules that it overrides.
  void KeepRule(std::string_view name, bool allow);

  std::vector<uint64_t> commands_;                         // one bit per Command::index
  std::map<size_t, std::vector<std::string>> first_args_;  // by index: allowed first arguments
  std::vector<std::string> command_rules_;                 // "+get", "-@hash"; follow "±@all"
  std::vector<KeyPattern> keys_;
  std::vector<std::string> channels_;
  std::optional<std::vector<uint32_t>> databases_;  // nullopt: all databases
  const Command* flushdb_ = nullptr;                // null until a rule is applied
  bool all_commands_ = false;
  bool began_with_all_ = false;  // the rules are shown after "+@all" instead of "-@all"
  bool all_keys_ = false;
  bool all_channels_;
};

}  // namespace torc
