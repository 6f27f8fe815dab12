#pragma once
// Reads that miss in pools with `fill-wait` or `grace`: what the key's shard finds out, and how that
// reaches the client's own shard, where it waits (README.md).

#include <optional>
#include <span>
#include <string_view>

#include "command/context.h"
#include "command/session/fill_session.h"

namespace torc {

// One call of GET, MGET or MC.GET. Make it before anything is replied.
class FillRead {
 public:
  explicit FillRead(CommandContext& context)
      : context_(context), reply_from_(context.reply.out()->size()) {}

  // Read has not found the key. Returns an expired string to reply in its place, or null. It is valid
  // until the next call.
  const Entry* Miss(const KeyRef& key) {
    return context_.Owner(key).pools().fills() == nullptr ? nullptr : MissInPool(key);
  }
  // Call it when the reply is complete.
  void End() {
    if (note_.awaited != 0 || !note_.taken.empty()) PassOnNote();
  }

 private:
  const Entry* MissInPool(const KeyRef& key);
  void PassOnNote();

  CommandContext& context_;
  size_t reply_from_;
  FillNote note_;
  std::vector<std::string_view> leased_keys_;  // those of note_.taken
};

// --- At the client's shard

// A reply from another shard or node that carries a note.
struct NotedReply {
  FillNote note;
  std::vector<std::string_view> args;  // the keys of the taken leases; without any, the read
  std::string_view reply;
};
// No command replies -0, so no other reply begins like this.
inline constexpr std::string_view kNotedReplyHead = "*4\r\n:-0\r\n";
// The views point into `reply`. Nothing if it has no note.
std::optional<NotedReply> ParseNotedReply(std::string_view reply);

// Remembers the leases that the client has taken. If its read may wait for another's, remembers that too,
// and returns true: the caller then chooses the state. `args` are those of NotedReply.
bool TakeFillNote(Session& client, const FillNote& note, std::span<const std::string_view> args);

}  // namespace torc
