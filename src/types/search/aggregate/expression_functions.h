#pragma once

// The functions of the expression language. An absent or null argument gives null.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "types/search/aggregate/pipeline_row.h"

namespace torc {

struct ExpressionFunction {
  static constexpr size_t kFormattedBytesMax = size_t{1} << 20;  // of what format() returns
  static constexpr size_t kTimeBytesMax = 1024;                  // of timefmt(); more gives null
  static constexpr size_t kPiecesMax = 65536;                    // of split()

  using Arguments = std::span<const RowValue>;
  // Bit i: argument i has to be a string.
  enum Strings : uint8_t { kNone = 0, kFirst = 1, kSecond = 2, kAll = 7 };

  // The arguments are as many as it takes.
  RowValue Call(Arguments arguments, PipelineLedger& ledger) const;

  std::string_view name;
  uint8_t arguments_min;
  uint8_t arguments_max;
  Strings strings;
  RowValue (*body)(Arguments arguments, PipelineLedger& ledger);
};

// By its name in any case; null if there is none. exists() and case() are part of Expression.
const ExpressionFunction* FindExpressionFunction(std::string_view name);

}  // namespace torc
