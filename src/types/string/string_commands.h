#pragma once

namespace torc {

class CommandRegistry;

void RegisterStringSetCommands(CommandRegistry& registry);      // SET and its kin
void RegisterStringGetCommands(CommandRegistry& registry);      // GET, MGET, GETRANGE, LCS, …
void RegisterStringCompareCommands(CommandRegistry& registry);  // DELEX, DELIFEQ, DIGEST
void RegisterStringNumberCommands(CommandRegistry& registry);   // INCR and its kin
void RegisterIncrexCommand(CommandRegistry& registry);          // INCREX
void RegisterStringMultiCommands(CommandRegistry& registry);    // MSET, MSETNX, MSETEX
void RegisterThrottleCommand(CommandRegistry& registry);        // CL.THROTTLE

inline void RegisterStringCommands(CommandRegistry& registry) {
  RegisterStringSetCommands(registry);
  RegisterStringGetCommands(registry);
  RegisterStringCompareCommands(registry);
  RegisterStringNumberCommands(registry);
  RegisterIncrexCommand(registry);
  RegisterStringMultiCommands(registry);
  RegisterThrottleCommand(registry);
}

}  // namespace torc
