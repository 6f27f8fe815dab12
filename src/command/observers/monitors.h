#pragma once

// MONITOR: sessions that are told of every command of every client, behind the command's run and
// without its secrets.

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "command/pubsub.h"
#include "command/session/outbox.h"
#include "command/session/session.h"
#include "command/spec/arg_cursor.h"

namespace torc {

class Monitors {
 public:
  // The outbox must outlive this.
  explicit Monitors(Outbox* outbox) : outbox_(outbox) {}

  void Add(Session& session) {
    session.monitor = true;
    sessions_.push_back(&session);
  }
  void Remove(Session& session) {
    if (!session.monitor) return;
    session.monitor = false;
    std::erase(sessions_, &session);
  }
  bool any() const { return !sessions_.empty() || has_relay(); }
  bool has_standalone() const { return std::ranges::any_of(sessions_, &Session::standalone); }
  // Gets each line too, for the monitors of other nodes; null: there are none.
  void set_relay(std::function<void(const std::string&)> relay) { relay_ = std::move(relay); }
  bool has_relay() const { return relay_ != nullptr; }
  // A line that Feed has made, on any node.
  void Show(std::string_view line, Audience audience);
  // One line to every monitor: time, database and source, then the arguments. `redacted_args`: see
  // CommandContext::RedactArg.
  void Feed(int64_t unix_time_us, DbIndex db, std::string_view source, Argv argv,
            uint64_t redacted_args);

 private:
  Outbox* outbox_;
  std::vector<Session*> sessions_;
  std::function<void(const std::string&)> relay_;
};

}  // namespace torc
