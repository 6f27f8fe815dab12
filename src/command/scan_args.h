#pragma once

// What SCAN, SSCAN, HSCAN and ZSCAN have in common: cursors and options.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/glob.h"
#include "command/spec/arg_cursor.h"

namespace torc {

// Redis reads cursors with strtoul: a sign and leading zeros are fine, a negative one wraps
// around, a zero byte ends the text, and no text is 0.
std::optional<uint64_t> ParseScanCursor(std::string_view text);

class CommandContext;

// The cursor of HSCAN, SSCAN and ZSCAN: a position in the order of the elements' hashes.
//
// All nodes of a cluster have one such order, and their cursors say so by bit 52. A cursor without it
// is from a node with an order of its own, and the scan starts over. Below that bit are only the
// upper 24 bits of the position, so that such a node takes the cursor for its first leaf's.
class ElementCursor {
 public:
  // `position_bits`: so many has a position, at most 52.
  ElementCursor(const CommandContext& context, uint64_t cursor, int position_bits);
  // Whether the scan may stop at `position`.
  bool fits() const { return position % (uint64_t{1} << dropped_bits_) == 0; }
  uint64_t ForClient() const;

  uint64_t position = 0;

 private:
  bool is_shared_;
  int dropped_bits_ = 0;
};

// The cursor of SCAN at a node of a cluster, which also knows when the scan began:
//
//   1 | Unix seconds, modulo 2^16 | partition | upper bits of the position in its table
//  52   51 … 36                     35 … 0
struct NodeCursor {
  // Anything else than such a cursor begins a scan.
  NodeCursor(uint64_t cursor, int partition_count, int64_t now_s);
  uint64_t ForClient() const;

  int64_t began_s;
  uint64_t partition = 0;
  uint64_t position = 0;
  int dropped_bits;  // of the position
};

struct ScanOptions {
  std::string_view pattern = "*";
  std::optional<std::string_view> type;  // SCAN's alone
  int64_t count = 10;
  bool no_values = false;  // HSCAN's NOVALUES, ZSCAN's NOSCORES

  bool filters() const { return pattern != "*" || type.has_value(); }
  bool Matches(std::string_view text) const { return pattern == "*" || GlobMatch(pattern, text); }
};

enum class ScanKind : uint8_t { kKeys, kFields, kMembers, kScoredMembers };

// Reads MATCH, COUNT and what else this kind of scan takes; errors are latched.
ScanOptions ParseScanOptions(ArgCursor& args, ScanKind kind);

void ReplyScan(ReplyWriter& reply, uint64_t cursor, std::span<const std::string> found);

}  // namespace torc
