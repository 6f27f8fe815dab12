#include "command/multi_pop_args.h"

#include "resp/errors.h"

namespace torc {

MultiPopArgs ParseMultiPopArgs(ArgCursor& args, ValueType type) {
  const auto key_count =
      static_cast<size_t>(args.IntegerIn(1, INT64_MAX, errors::kKeyCountBelowOne));
  if (args.ok() && key_count >= args.remaining()) args.FailSyntax();
  if (!args.ok()) return {};
  const Argv rest = args.Rest();
  args = ArgCursor(rest, key_count);
  const bool is_list = type == ValueType::kList;
  MultiPopArgs pop{.keys = rest.first(key_count),
                   .from_back = args.Take(is_list ? "RIGHT" : "MAX")};
  if (!pop.from_back && !args.Take(is_list ? "LEFT" : "MIN")) args.FailSyntax();
  if (args.ok() && args.TakeWith("COUNT", 1))
    pop.count = static_cast<uint64_t>(args.IntegerIn(1, INT64_MAX, errors::kCountBelowOne));
  return pop;
}

}  // namespace torc
