#pragma once

// Which calls may have to yield (yield/yielder.h), and which must wait for one that has.

#include <algorithm>
#include <cstdint>

#include "command/services.h"
#include "command/spec/arg_cursor.h"

namespace torc {

// Units of work, as Pace counts them, in a microsecond.
inline constexpr int64_t kUnitsPerUs = 4;

// Elements that a command may work on in one go while another one yields.
inline uint64_t ElementsOfSlice(int64_t slice_us) {
  return static_cast<uint64_t>(std::max<int64_t>(slice_us, 0)) * kUnitsPerUs;
}

// Whether the call's keys hold so much that it may have to yield.
bool IsLongCall(const Services& services, const Session& session, const Command& command,
                Argv argv);
// Whether the call must wait for the end of a command that has yielded.
bool MustStandBack(const Services& services, const Session& session, const Command& command,
                   Argv argv);

}  // namespace torc
