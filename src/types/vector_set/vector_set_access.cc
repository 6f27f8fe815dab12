#include "types/vector_set/vector_set_access.h"

#include <cstring>

#include "command/value_type.h"
#include "types/vector_set/vector_set_type.h"

namespace torc {

FoundVectorSet ReadVectorSet(CommandContext& context) {
  const Entry* const entry = context.Read(context.Key(context.argv[1]));
  if (RefuseOtherType(context, entry, ValueType::kVectorSet)) return {.wrong_type = true};
  return {.set = entry == nullptr ? nullptr : &VectorSetOf(*entry)};
}

void ScheduleGraphWork(CommandContext& context, const VectorSet& set) {
  if (!set.HasWork()) return;
  const KeyRef key = context.Key(context.argv[1]);
  GraphBacklog::Of(context.services, context.Owner(key))
      .Add(context.session.db, key.text, [](Entry& entry) {
        return entry.type() == ValueType::kVectorSet && VectorSetOf(entry).Work();
      });
}

std::vector<float> TakeVector(ArgCursor& args) {
  std::vector<float> values;
  if (args.TakeWith("FP32", 1)) {
    const std::string_view blob = args.Next();
    const size_t count = blob.size() / sizeof(float);
    if (blob.size() % sizeof(float) == 0 && count > 0 && count <= VectorShape::kDimensionsMax) {
      values.resize(count);
      std::memcpy(values.data(), blob.data(), blob.size());
    }
  } else if (args.TakeWith("VALUES", 1)) {
    const int64_t count = args.IntegerIn(1, VectorShape::kDimensionsMax, kInvalidVector);
    if (args.ok() && static_cast<size_t>(count) <= args.remaining()) {
      values.resize(static_cast<size_t>(count));
      for (float& value : values) value = static_cast<float>(args.Double(kInvalidVector));
    }
  }
  if (values.empty()) args.Fail(kInvalidVector);
  return values;
}

std::string DimensionMismatchError(size_t given, const VectorShape& shape) {
  return Format("ERR Vector dimension mismatch - got %zu but set has %u", given, shape.dimensions);
}

std::string InputMismatchError(size_t given, const VectorShape& shape) {
  return Format("ERR Input dimension mismatch for projection - got %zu but projection expects %u",
                given, shape.input_dimensions);
}

std::string VectorArityError(const CommandContext& context) {
  return "ERR wrong number of arguments for '" + std::string(context.command.spec.name) +
         "' command";
}

void ReplyAttributes(ReplyWriter& reply, const VectorElement& element) {
  element.attributes().empty() ? reply.Null() : reply.Bulk(element.attributes());
}

}  // namespace torc
