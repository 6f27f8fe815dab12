#pragma once

// The check that every look-up of a typed value begins with.

#include "command/context.h"
#include "resp/errors.h"

namespace torc {

// Whether there is a value and it is of another type: then WRONGTYPE has been replied.
inline bool RefuseOtherType(CommandContext& context, const Entry* entry, ValueType type) {
  if (entry == nullptr || entry->type() == type) return false;
  context.reply.Error(errors::kWrongType);
  return true;
}

// Whether no filter or sketch may be made just now: then an error has been replied.
inline bool RefuseNewSketch(CommandContext& context) {
  const bool* const peers_lack_sketches = context.services.peers_lack_sketches;
  if (peers_lack_sketches == nullptr || !*peers_lack_sketches || context.session.internal)
    return false;
  context.reply.Error(
      "ERR A node of the cluster runs a release without filters and sketches: upgrade all nodes "
      "first");
  return true;
}

}  // namespace torc
