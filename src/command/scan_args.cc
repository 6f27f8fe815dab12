#include "command/scan_args.h"

#include <algorithm>
#include <bit>

#include "base/text.h"
#include "command/context.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr int kClusterCursorBit = 52;
constexpr uint64_t kClusterCursor = uint64_t{1} << kClusterCursorBit;
constexpr int kSharedPositionBits = 24;
constexpr int kPlaceBits = 36;
constexpr uint64_t kSecondsCount = uint64_t{1} << (kClusterCursorBit - kPlaceBits);

}  // namespace

ElementCursor::ElementCursor(const CommandContext& context, uint64_t cursor, int position_bits)
    : position(cursor), is_shared_(context.services.keyspace->options().shares_seed) {
  if (!is_shared_) {
    // Of another node, or of this one before a restart.
    if (cursor >> kSharedPositionBits == kClusterCursor >> kSharedPositionBits) position = 0;
    return;
  }
  dropped_bits_ = std::max(position_bits - kSharedPositionBits, 0);
  const uint64_t kept = cursor ^ kClusterCursor;
  position = kept >> (position_bits - dropped_bits_) == 0 ? kept << dropped_bits_ : 0;
}

uint64_t ElementCursor::ForClient() const {
  return is_shared_ && position != 0 ? kClusterCursor | position >> dropped_bits_ : position;
}

NodeCursor::NodeCursor(uint64_t cursor, int partition_count, int64_t now_s)
    : began_s(now_s),
      dropped_bits(kTablePositionBits - kPlaceBits +
                   static_cast<int>(std::bit_width(static_cast<uint32_t>(partition_count - 1)))) {
  if (cursor >> kClusterCursorBit != 1) return;
  // A clock that was set back makes the scan seem older, which costs duplicates and loses nothing.
  const uint64_t age_s = (static_cast<uint64_t>(now_s) - (cursor >> kPlaceBits)) % kSecondsCount;
  began_s -= static_cast<int64_t>(age_s);
  const uint64_t place = cursor % (uint64_t{1} << kPlaceBits) << dropped_bits;
  partition = place >> kTablePositionBits;
  position = place % (uint64_t{1} << kTablePositionBits);
}

uint64_t NodeCursor::ForClient() const {
  return kClusterCursor | static_cast<uint64_t>(began_s) % kSecondsCount << kPlaceBits |
         (partition << kTablePositionBits | position) >> dropped_bits;
}

std::optional<uint64_t> ParseScanCursor(std::string_view text) {
  text = errors::ShownText(text);
  if (text.empty()) return 0;
  const bool negative = StartsWith(text, "-");
  if (negative || StartsWith(text, "+")) text.remove_prefix(1);
  if (text.empty()) return std::nullopt;
  while (text.size() > 1 && text[0] == '0') text.remove_prefix(1);
  const auto magnitude = ParseUint64(text);
  if (!magnitude) return std::nullopt;
  return negative ? ~*magnitude + 1 : *magnitude;
}

ScanOptions ParseScanOptions(ArgCursor& args, ScanKind kind) {
  ScanOptions options;
  while (!args.AtEnd() && args.ok()) {
    if (args.TakeWith("COUNT", 1)) {
      options.count = args.Integer();
      if (args.ok() && options.count < 1) args.FailSyntax();
    } else if (args.TakeWith("MATCH", 1)) {
      options.pattern = args.Next();
    } else if (kind == ScanKind::kKeys && args.TakeWith("TYPE", 1)) {
      options.type = args.Next();
    } else if ((kind == ScanKind::kFields && args.Take("NOVALUES")) ||
               (kind == ScanKind::kScoredMembers && args.Take("NOSCORES"))) {
      options.no_values = true;
    } else {
      args.FailSyntax();
    }
  }
  return options;
}

void ReplyScan(ReplyWriter& reply, uint64_t cursor, std::span<const std::string> found) {
  reply.Array(2);
  reply.Bulk(DecimalText::Unsigned(cursor).view());
  reply.Array(found.size());
  for (const std::string& text : found) reply.Bulk(text);
}

}  // namespace torc
