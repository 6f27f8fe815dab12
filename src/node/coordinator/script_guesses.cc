#include "node/coordinator/script_guesses.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text.h"
#include "resp/reply_parts.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

constexpr size_t kRememberedScriptsMax = 256;

// Of an integer, or of a string that spells one.
std::optional<int64_t> NumberInReply(std::string_view reply) {
  if (reply.starts_with(':')) return IntegerOf(reply);
  return reply.starts_with('$') && !IsNull(reply) ? ParseInt64(TextOf(reply)) : std::nullopt;
}

// Empty unless the two replies look like a counter's.
std::string NextOfCounter(std::string_view before, std::string_view last) {
  const std::optional<int64_t> was = NumberInReply(before);
  const std::optional<int64_t> is = NumberInReply(last);
  if (!was.has_value() || !is.has_value() || *is <= *was || *is == INT64_MAX) return {};
  if (last.starts_with(':')) return EncodedInteger(*is + 1);
  const std::string next = std::to_string(*is + 1);
  return "$" + std::to_string(next.size()) + "\r\n" + next + "\r\n";
}

}  // namespace

void ScriptGuesses::Remember(uint64_t script, const std::vector<Reply>& replies) {
  if (scripts_.size() >= kRememberedScriptsMax && !scripts_.contains(script))
    scripts_.erase(scripts_.begin());
  std::vector<Known>& calls = scripts_[script];
  calls.resize(std::min(replies.size(), kCallsMax));
  for (size_t i = 0; i < calls.size(); ++i) {
    const auto& [command, reply] = replies[i];
    const std::string_view kept = reply.size() <= kReplyBytesMax ? reply : std::string_view();
    Known& known = calls[i];
    known.next = known.command == command ? NextOfCounter(known.last, kept) : std::string();
    known.command = command;
    known.last = kept;
  }
}

std::string_view ScriptGuesses::Guess(uint64_t script, size_t place, size_t command) const {
  const auto found = scripts_.find(script);
  if (found == scripts_.end() || place >= found->second.size()) return {};
  const Known& known = found->second[place];
  if (known.command != command) return {};
  return known.next.empty() ? known.last : known.next;
}

}  // namespace torc::cluster
