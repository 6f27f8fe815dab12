#pragma once

// The check that every look-up of a typed value begins with.

#include "base/cluster_version.h"
#include "command/context.h"
#include "resp/errors.h"

namespace torc {

// Whether there is a value and it is of another type: then WRONGTYPE has been replied.
inline bool RefuseOtherType(CommandContext& context, const Entry* entry, ValueType type) {
  if (entry == nullptr || entry->type() == type) return false;
  context.reply.Error(errors::kWrongType);
  return true;
}

// A key looked up for a command that reads values of one type.
struct TypedKey {
  bool wrong_type = false;       // already replied
  const Entry* entry = nullptr;  // null: absent
};
inline TypedKey ReadTyped(CommandContext& context, const KeyRef& key, ValueType type) {
  const Entry* const entry = context.Read(key);
  if (RefuseOtherType(context, entry, type)) return {.wrong_type = true};
  return {.entry = entry};
}

// Whether the cluster's version is too low for the feature: then an error has been replied.
inline bool RefuseUntilUpgraded(CommandContext& context, const ClusterFeature& feature) {
  if (context.services.MayUse(feature) || context.session.internal) return false;
  context.reply.Error(
      Format("ERR A node of the cluster runs a release without %s, or has a cluster-version-max "
             "below %d: upgrade all nodes first",
             feature.name, static_cast<int>(feature.since)));
  return true;
}

}  // namespace torc
