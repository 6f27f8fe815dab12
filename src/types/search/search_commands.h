#pragma once

#include <memory>
#include <string_view>

#include "command/index_control.h"
#include "torc/command.h"

namespace torc {

class CommandRegistry;
struct ProcessServices;

// The process must outlive them.
std::unique_ptr<IndexControl> MakeIndexes(const ProcessServices* process);

void RegisterIndexCommands(CommandRegistry& registry);         // FT.CREATE and its kin
void RegisterQueryCommands(CommandRegistry& registry);         // FT.SEARCH and its kin
void RegisterCursorCommands(CommandRegistry& registry);        // FT.CURSOR
void RegisterSearchConfigCommands(CommandRegistry& registry);  // FT.CONFIG

inline void RegisterSearchCommands(CommandRegistry& registry) {
  RegisterIndexCommands(registry);
  RegisterQueryCommands(registry);
  RegisterCursorCommands(registry);
  RegisterSearchConfigCommands(registry);
}

constexpr CommandSpec SearchSpec(std::string_view name, Arity arity, uint32_t flags,
                                 std::string_view syntax, std::string_view summary) {
  return {.name = name,
          .arity = arity,
          .group = Group::kSearch,
          .since = "8.0.0",
          .flags = flags,
          .acl = kAclSearch,
          .syntax = syntax,
          .complexity = "O(N) with N the documents that the rarest condition leaves",
          .summary = summary};
}

}  // namespace torc
