#pragma once

// Configuration names of Redis and Valkey that Torc takes without giving them a meaning, so that an
// existing redis.conf starts and tools that read or set them go on working. Each keeps its value;
// those of Redis 7.2 are checked as Redis checks them. At start the operator is told which of the names that were given do
// nothing here, and why.
//
// Rooms declare what they implement first; a name that is declared already is left to its room. So
// what this table holds shrinks by itself as Torc grows.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"

namespace torc {

// Why a name means nothing here; what the log says of it.
enum class AcceptedReason : uint8_t {
  kAllocator,
  kCluster,
  kCosmetic,
  kDisk,
  kFreeing,
  kHousekeeping,
  kModules,
  kNewer,
  kOlder,
  kPlacement,
  kProcess,
  kReplication,
  kScripts,
  kSignals,
  kSockets,
  kTls,
  kTypes,
};
inline constexpr size_t kAcceptedReasonCount = 17;
const char* ReasonText(AcceptedReason reason);

// One name: its kind as in ConfigRegistry, its default, its bounds.
struct AcceptedRow {
  enum class Kind : uint8_t {
    kYesNo,
    kInteger,
    kMemory,
    kChoice,
    kFlags,
    kText,
    kWords,
  };
  ParameterSpec spec;
  Kind kind;
  AcceptedReason reason;
  std::string_view text = {};     // default of all kinds but numbers
  int64_t number = 0;             // default of numbers
  std::string_view choices = {};  // kChoice, kFlags: "no|yes|local"
  // Somebody who asks for this counts on an effect: any other value than the default is a warning.
  bool is_relied_on = false;
};

// The whole table of 7.2's names.
std::span<const AcceptedRow> AcceptedRows();
// Names of later releases of Redis and Valkey, and of earlier ones. Their values are taken as they
// are, and CONFIG GET shows them to who asks by name.
std::span<const AcceptedRow> OtherAcceptedRows();

// The row for a setting of a module whose commands Torc has, such as search-workers. It views `name`,
// which is in lower case.
std::optional<AcceptedRow> ModuleSettingRow(std::string_view name);
// What Torc has in place of the module in this file, as in "JSON"; empty if it has nothing.
std::string_view BuiltInModule(std::string_view path);

class AcceptedConfig {
 public:
  // Declares every row whose name the registry lacks. Must outlive the registry.
  explicit AcceptedConfig(ConfigRegistry& registry);
  AcceptedConfig(const AcceptedConfig&) = delete;
  AcceptedConfig& operator=(const AcceptedConfig&) = delete;

  // Lines for the log about the names that the last load gave, one per reason.
  std::vector<std::string> Notices() const;
  // One line per value that asks for an effect which it does not have.
  std::vector<std::string> Warnings() const;

 private:
  struct Value {
    const AcceptedRow* row;
    bool yes = false;
    int64_t number = 0;
    int flags = 0;
    std::string text;
    std::vector<std::string> words;
    std::vector<ConfigChoice> choices;
  };

  void Declare(const AcceptedRow& row);
  void DeclareChoices(Value& value);
  void DeclareModuleSetting(std::string_view name);
  Status LoadModule(ConfigWords words);

  ConfigRegistry& registry_;
  std::deque<Value> values_;  // stable addresses: the registry is bound to them
  std::deque<std::string> module_setting_names_;
  std::deque<AcceptedRow> module_setting_rows_;
  std::set<std::string> module_notices_;
  std::set<std::string> module_warnings_;
};

}  // namespace torc
