#pragma once

#include "node/coordinator/plan.h"

namespace torc::cluster {

// For the commands of ReadsWholeIndex (types/search/query_commands.h).
void PlanSearch(Stage& stage);
// FT.DEL. A participant tries commands where there is no index, so the client's node looks that up.
void PlanDeleteDocument(Stage& stage);
inline bool ReadsIndexDefinitions(const Command& command) {
  return command.spec.group == torc::Group::kSearch || command.Is(Fanout::kDeleteDocument);
}
void PlanCursor(Stage& stage);

}  // namespace torc::cluster
