#pragma once

// The check that every look-up of a typed value begins with.

#include "base/release_feature.h"
#include "command/context.h"
#include "resp/errors.h"

namespace torc {

// Whether there is a value and it is of another type: then WRONGTYPE has been replied.
inline bool RefuseOtherType(CommandContext& context, const Entry* entry, ValueType type) {
  if (entry == nullptr || entry->type() == type) return false;
  context.reply.Error(errors::kWrongType);
  return true;
}

// Whether a member of the cluster lacks the feature: then an error has been replied.
inline bool RefuseUntilUpgraded(CommandContext& context, ReleaseFeature feature) {
  const uint16_t* const lacking = context.services.lacking_features;
  if (lacking == nullptr || (*lacking & feature) == 0 || context.session.internal) return false;
  const char* const name = feature == kFeatureSketches ? "filters and sketches"
                           : feature == kFeatureJson   ? "JSON"
                           : feature == kFeaturePools  ? "pools, limits and TTLs in sets"
                           : feature == kFeatureItems  ? "memcached's protocol"
                                                       : "indexes and vector sets";
  context.reply.Error(
      Format("ERR A node of the cluster runs a release without %s: upgrade all nodes first", name));
  return true;
}

}  // namespace torc
