#pragma once

// The commands that lead from one state of the catalog (indexes.h) to another, for a cluster's CHANGES.
// A server that is in the first state refuses none of them.

#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "base/ids.h"

namespace torc {

// An index or a dictionary in both states, as it is saved (FORMAT.md). Empty: that state lacks it.
struct CatalogEntry {
  std::string_view shared_name;
  // Nothing: it existed, but its content is unknown. It is then dropped and created again.
  std::optional<std::string_view> before;
  std::string_view after;
};

using CatalogCommandVisitor =
    std::function<void(DbIndex db, std::span<const std::string_view> words)>;

// `entries` include the unchanged ones, which may hold an alias that another has lost.
void VisitCatalogDiff(std::span<const CatalogEntry> entries, const CatalogCommandVisitor& visit);

}  // namespace torc
