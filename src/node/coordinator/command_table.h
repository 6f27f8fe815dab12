#pragma once

// CommandTable: how each command is run for a client of the standalone port, by its spec's Fanout.

#include <cstdint>
#include <string_view>
#include <vector>

#include "node/coordinator/plan.h"

namespace torc::cluster {

enum class Way : uint8_t {
  kLocal,     // on the client's node, as on any port
  kKeys,      // at the leader of its partition, or as a transaction if it has keys in several
  kPlanned,   // always as a transaction
  kDatabase,  // likewise; outside MULTI and scripts a read holds no locks
  kNodes,     // by asking nodes
  kScript,
  kRefused,
};

class CommandTable {
 public:
  struct Row {
    Way way = Way::kLocal;
    Plan plan = nullptr;
    std::string_view refusal{};  // inside a transaction, for kKeys; else of kRefused
  };

  explicit CommandTable(const CommandRegistry& commands);
  // The way can depend on the arguments.
  Row Of(const Command& command, Argv argv) const;

 private:
  std::vector<Row> rows_;  // by Command::index
};

}  // namespace torc::cluster
