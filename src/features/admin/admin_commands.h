#pragma once

// Commands for whoever runs a server and for tools: settings, what commands there are, figures,
// whole databases, and DEBUG.

#include <cstdint>
#include <string_view>

namespace torc {

class CommandRegistry;
class InfoSections;
struct Services;

// Redis's modules whose commands are built in. Libraries look for them in MODULE LIST and INFO.
inline constexpr std::string_view kBuiltInModules[] = {"search", "ReJSON", "bf"};
inline constexpr int64_t kBuiltInModuleVersion = 80400;

void RegisterConfigCommands(CommandRegistry& registry);       // CONFIG
void RegisterCommandInfoCommands(CommandRegistry& registry);  // COMMAND, COUNT, LIST, INFO
void RegisterCommandDocsCommands(CommandRegistry& registry);  // COMMAND DOCS
void RegisterCommandKeysCommands(CommandRegistry& registry);  // COMMAND GETKEYS, GETKEYSANDFLAGS
void RegisterDatabaseCommands(CommandRegistry& registry);     // DBSIZE, FLUSHDB, FLUSHALL, SWAPDB
void RegisterServerCommands(CommandRegistry& registry);  // INFO, TIME, ROLE, LOLWUT, SHUTDOWN, …
void RegisterCommandLogCommands(CommandRegistry& registry);  // SLOWLOG, COMMANDLOG
void RegisterLatencyCommands(CommandRegistry& registry);     // LATENCY
void RegisterMemoryCommands(CommandRegistry& registry);      // MEMORY
void RegisterHotkeysCommands(CommandRegistry& registry);     // HOTKEYS
void RegisterDebugCommands(CommandRegistry& registry);       // DEBUG

inline void RegisterAdminCommands(CommandRegistry& registry) {
  RegisterConfigCommands(registry);
  RegisterCommandInfoCommands(registry);
  RegisterCommandDocsCommands(registry);
  RegisterCommandKeysCommands(registry);
  RegisterDatabaseCommands(registry);
  RegisterServerCommands(registry);
  RegisterCommandLogCommands(registry);
  RegisterLatencyCommands(registry);
  RegisterMemoryCommands(registry);
  RegisterHotkeysCommands(registry);
  RegisterDebugCommands(registry);
}

// All of INFO's sections in Redis's order, with what the engine knows; the server adds to the same
// sections what only it can know. `services` must outlive them.
void RegisterAdminInfo(InfoSections& info, const Services* services);
void RegisterHotkeysInfo(InfoSections& info, const Services* services);

}  // namespace torc
