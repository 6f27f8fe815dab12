#pragma once

// What the commands of vector sets share.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "types/vector_set/vector_set.h"

namespace torc {

inline constexpr std::string_view kInvalidVector = "ERR invalid vector specification";
inline constexpr std::string_view kInvalidEf = "ERR invalid EF";

struct FoundVectorSet {
  VectorSet* set = nullptr;  // null: there is none
  bool wrong_type = false;   // WRONGTYPE has been replied
};

// The value of the command's key, for reading.
FoundVectorSet ReadVectorSet(CommandContext& context);
// Has the shard work on the graph of the command's key in the background, if that is behind.
void ScheduleGraphWork(CommandContext& context, const VectorSet& set);

// Reads FP32 blob or VALUES count value...; at least one number unless it latches an error.
std::vector<float> TakeVector(ArgCursor& args);

std::string DimensionMismatchError(size_t given, const VectorShape& shape);
std::string InputMismatchError(size_t given, const VectorShape& shape);
std::string VectorArityError(const CommandContext& context);

// Null for an element without any.
void ReplyAttributes(ReplyWriter& reply, const VectorElement& element);

}  // namespace torc
