#include "command/session/quorum.h"

#include <optional>

#include "base/text.h"

namespace torc {
namespace {

// What W says: a word of write-copies, or how many copies.
std::optional<WriteCopies> ParseWriteCopies(std::string_view text, int copies) {
  if (EqualsIgnoreCase(text, "configured")) return WriteCopies::kConfigured;
  if (EqualsIgnoreCase(text, "majority")) return WriteCopies::kMost;
  if (EqualsIgnoreCase(text, "all")) return WriteCopies::kAll;
  const auto count = ParseInt64(text);
  if (!count || *count < 1 || *count > copies) return std::nullopt;
  if (*count == 1) return WriteCopies::kOne;
  return *count <= copies / 2 + 1 ? WriteCopies::kMost : WriteCopies::kAll;
}

// The primary has what any number of copies has.
std::optional<ReadCopies> ParseReadCopies(std::string_view text, int copies) {
  if (EqualsIgnoreCase(text, "configured")) return ReadCopies::kConfigured;
  if (EqualsIgnoreCase(text, "majority") || EqualsIgnoreCase(text, "strong"))
    return ReadCopies::kMost;
  if (EqualsIgnoreCase(text, "session")) return ReadCopies::kSession;
  if (EqualsIgnoreCase(text, "eventual")) return ReadCopies::kOne;
  if (EqualsIgnoreCase(text, "nearest")) return ReadCopies::kNearest;
  const auto count = ParseInt64(text);
  if (!count || *count < 1 || *count > copies) return std::nullopt;
  return *count == 1 ? ReadCopies::kOne : ReadCopies::kMost;
}

}  // namespace

void TakeQuorum(ArgCursor& args, int copies, WriteCopies* writes, ReadLevel* reads) {
  std::optional<int32_t> age_ms_max;
  while (args.ok()) {
    if (args.Take("W")) {
      const auto taken = ParseWriteCopies(args.Next(), copies);
      if (!taken) {
        return args.Fail(
            Format("ERR W is majority, all, configured, or a number of copies up to %d", copies));
      }
      *writes = *taken;
    } else if (args.Take("R")) {
      const auto taken = ParseReadCopies(args.Next(), copies);
      if (!taken) {
        return args.Fail(
            Format("ERR R is strong, session, eventual, nearest, configured, or a number of copies "
                   "up to %d",
                   copies));
      }
      *reads = {.copies = *taken};
    } else if (args.Take("MAXAGE")) {
      age_ms_max = static_cast<int32_t>(
          args.IntegerIn(0, INT32_MAX, "ERR MAXAGE is a number of milliseconds"));
    } else {
      break;
    }
  }
  if (!age_ms_max.has_value()) return;
  if (!IsEventual(reads->copies)) args.Fail("ERR MAXAGE goes with R eventual");
  reads->age_ms_max = *age_ms_max;
}

}  // namespace torc
