#pragma once

namespace torc {

class CommandRegistry;

void RegisterBloomCommands(CommandRegistry& registry);     // BF.*
void RegisterCuckooCommands(CommandRegistry& registry);    // CF.*
void RegisterCountMinCommands(CommandRegistry& registry);  // CMS.*
void RegisterTopKCommands(CommandRegistry& registry);      // TOPK.*
void RegisterTDigestCommands(CommandRegistry& registry);   // TDIGEST.*

inline void RegisterSketchCommands(CommandRegistry& registry) {
  RegisterBloomCommands(registry);
  RegisterCuckooCommands(registry);
  RegisterCountMinCommands(registry);
  RegisterTopKCommands(registry);
  RegisterTDigestCommands(registry);
}

}  // namespace torc
