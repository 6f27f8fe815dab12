#include "node/coordinator/command_table.h"

#include <algorithm>

#include "base/text.h"
#include "command/acl/access.h"
#include "node/coordinator/blocking_call.h"
#include "node/coordinator/search_plans.h"
#include "resp/errors.h"
#include "types/search/query_commands.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kOfOneNode =
    "ERR This command would see only one node's part of the data: use torc-admin, or the port of "
    "each node";
constexpr std::string_view kNotOnThisPort = "ERR This command is not supported on standalone-port";

CommandTable::Row RowOf(const Command& command) {
  switch (command.spec.fanout) {
    case Fanout::kForClusterClients:
      return {.way = Way::kRefused, .refusal = errors::kClusterDisabled};
    case Fanout::kOfOneNode:
      return {.way = Way::kRefused, .refusal = kOfOneNode};
    case Fanout::kUnsupported:
      return {.way = Way::kRefused, .refusal = kNotOnThisPort};
    case Fanout::kDeleteMatches:
      return {.way = Way::kDatabase};
    case Fanout::kCursor:
      return {Way::kNodes, PlanCursor};
    case Fanout::kDeleteDocument:
      return {Way::kKeys, PlanDeleteDocument};
    case Fanout::kWatch:
      return {Way::kPlanned, PlanWatch};
    case Fanout::kMigrate:
      return {Way::kKeys, PlanMigrate,
              "ERR On standalone-port this command cannot be part of a transaction"};
    default:
      break;
  }
  if (RunsScript(command)) return {.way = Way::kScript};
  if (const Plan plan = DatabasePlanOf(command)) return {Way::kDatabase, plan};
  if (const Plan plan = NodePlanOf(command)) return {Way::kNodes, plan};
  if (command.spec.keys[0].begin == KeySpec::Begin::kNone || command.SpeaksByPushes()) return {};
  if (command.spec.group == torc::Group::kCluster) {
    return {.way = Way::kKeys,
            .refusal =
                "ERR On standalone-port this command takes keys of one slot, and cannot be "
                "part of a transaction"};
  }
  // The link to another node would not know of the 16 databases.
  const bool is_planned = command.Has(kBlocking) || command.spec.target_db != nullptr;
  return {is_planned ? Way::kPlanned : Way::kKeys, KeyPlanOf(command)};
}

}  // namespace

CommandTable::CommandTable(const CommandRegistry& commands) : rows_(commands.size()) {
  for (const Command& command : commands.all()) rows_[command.index] = RowOf(command);
}

CommandTable::Row CommandTable::Of(const Command& command, Argv argv) const {
  Row row = rows_[command.index];
  if (command.has_one_key) return row;
  if (ReadsWholeIndex(command, argv)) return {Way::kDatabase, PlanSearch};
  if (row.way == Way::kKeys && ReadsByPattern(command, argv)) row.way = Way::kPlanned;
  if (command.Has(kBlocking) && row.way == Way::kPlanned && !BlockingCallOf(command, argv)) {
    row.way = Way::kKeys;
  }
  if (command.Is(Fanout::kTrack) && !EqualsIgnoreCase(argv[2], "ON")) return {};
  if (command.Is(Fanout::kSetConfig) && !SetsSharedConfig(argv) && !SetsPassword(command, argv))
    return {};
  const auto is_slots = [](std::string_view word) { return EqualsIgnoreCase(word, "SLOTS"); };
  if (command.Is(Fanout::kChangeHotKeys) && std::ranges::any_of(argv, is_slots)) return {};
  return row;
}

}  // namespace torc::cluster
