#include "node/coordinator/blocking_call.h"

#include <cmath>

#include "base/text.h"

namespace torc::cluster {
namespace {

// What would end in some hundred years does not end.
constexpr double kTimeoutUsMax = 1e16;

int64_t TimeoutUs(double us) {
  return us < kTimeoutUsMax ? static_cast<int64_t>(std::ceil(us)) : 0;
}

}  // namespace

std::optional<StreamRead> StreamReadOf(Argv argv) {
  StreamRead read;
  for (size_t i = 1; i + 1 < argv.size(); ++i) {
    const std::string_view word = argv[i];
    if (EqualsIgnoreCase(word, "STREAMS")) {
      read.first_key = i + 1;
      read.key_count = (argv.size() - read.first_key) / 2;
      const bool is_balanced = read.first_key + 2 * read.key_count == argv.size();
      return is_balanced ? std::optional(read) : std::nullopt;
    }
    if (EqualsIgnoreCase(word, "BLOCK")) read.block_ms = ParseInt64(argv[i + 1]);
    read.has_total_limit |= EqualsIgnoreCase(word, "MAXCOUNT") || EqualsIgnoreCase(word, "MAXSIZE");
    if (EqualsIgnoreCase(word, "GROUP")) ++i;
    if (!EqualsIgnoreCase(word, "NOACK")) ++i;
  }
  return std::nullopt;
}

std::optional<BlockingCall> BlockingCallOf(const Command& command, Argv argv) {
  if (!command.Has(kBlocking)) return std::nullopt;
  BlockingCall call;
  if (command.spec.group == torc::Group::kStream) {
    const std::optional<StreamRead> read = StreamReadOf(argv);
    if (!read || !read->block_ms || *read->block_ms < 0) return std::nullopt;
    const Argv keys = argv.subspan(read->first_key, read->key_count);
    call.keys.assign(keys.begin(), keys.end());
    call.timeout_us = TimeoutUs(static_cast<double>(*read->block_ms) * 1e3);
    return call;
  }
  for (const CallKey& key : KeysOfCall(command, DbIndex(0), argv)) call.keys.push_back(key.text);
  const size_t timeout_at =
      command.spec.timeout_at == 0 ? argv.size() - 1 : command.spec.timeout_at;
  const std::optional<double> seconds = ParseDouble(argv[timeout_at]);
  if (call.keys.empty() || !seconds || !(*seconds >= 0)) return std::nullopt;
  // A second key spec is that of a destination.
  if (command.spec.keys[1].begin != KeySpec::Begin::kNone) call.keys.resize(1);
  call.timeout_us = TimeoutUs(*seconds * 1e6);
  call.takes = !command.Has(kMayLeaveItems);
  return call;
}

}  // namespace torc::cluster
