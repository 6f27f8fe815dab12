#pragma once

// The elements of hashes, sets, sorted sets and streams on their way in and out.

#include "command/context.h"
#include "ds/compact_block.h"
#include "resp/errors.h"

namespace torc {

inline void ReplyElement(ReplyWriter& reply, const CompactElement& element) {
  element.is_integer ? reply.BulkInteger(element.integer) : reply.Bulk(element.text);
}

// Replies the error and returns false if one of the words is longer than an element may be.
inline bool CheckCompactSizes(CommandContext& context, Argv words) {
  for (const std::string_view word : words) {
    if (word.size() <= CompactBlock::kElementBytesMax) continue;
    context.reply.Error(errors::kStringTooLong);
    return false;
  }
  return true;
}

}  // namespace torc
