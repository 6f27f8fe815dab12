#pragma once

// CommandBatch: the connections whose turn it is, and those of their commands that were parsed
// together. Parsing, looking up and running go over the whole batch one after another, and the memory
// that commands would wait for is fetched for many at once.
//
// A command that yields cuts the batch in two. What lies behind it is put back where it came from.

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "command/dispatch/dispatcher.h"
#include "command/session/session.h"
#include "loop/connection.h"
#include "resp/request_batch.h"

namespace torc {

class Shard;
namespace cluster {
class ShardAvailable;
}  // namespace cluster

class CommandBatch {
 public:
  // Part of a connection's input that was parsed into the batch.
  struct Work {
    Connection* connection;
    size_t first_command;
    size_t command_count;
    size_t wire_bytes;  // that the commands, and what was skipped between them, took
    bool broken;        // a protocol error follows
    bool has_more;      // whole commands are left in the input, or more of it was put off
    bool may_yield = false;
  };

  // --- Whose turn it is
  // All connections of the list, in its order; it is left empty.
  void Serve(std::vector<Connection*>* connections) {
    serving_.clear();
    serving_.swap(*connections);
    served_ = 0;
  }
  // Some have not been parsed yet.
  bool has_unserved() const { return served_ < serving_.size(); }
  size_t unserved_count() const { return serving_.size() - served_; }
  // They are told to `take`, and are not this batch's any more. They may be served in a later turn,
  // when the arena holds what other clients have sent: so their input is copied out of it.
  template <typename Take>
  void GiveUpUnserved(Take&& take) {
    for (; served_ < serving_.size(); ++served_) {
      serving_[served_]->input().Settle();
      take(*serving_[served_]);
    }
  }
  // The turn is over. An empty list gets the memory of the one that was served.
  void End(std::vector<Connection*>* connections) {
    serving_.clear();
    if (connections->empty()) connections->swap(serving_);
  }

  // --- Their commands
  struct Sizes {
    size_t count_goal;    // of commands, or of connections
    size_t commands_max;  // of one connection, before others get their turn
  };
  static constexpr Sizes kUsualSizes = {256, 128};
  // Forgets those before, and parses and looks up the next, until the batch is full.
  void ParseNext(Shard& shard, Sizes sizes = kUsualSizes);
  // Has the keys that the current work's commands name fetched into the cache, and the next few.
  void PrefetchAhead(Shard& shard);
  void Prefetch(cluster::ShardAvailable& available) const;
  // Calls `run` for each work; it is the current one meanwhile.
  template <typename Run>
  void ForEachWork(Run&& run) {
    for (executing_ = 0; executing_ < works_.size(); ++executing_) run();
  }
  const std::vector<Work>& works() const { return works_; }
  // No reference to it survives a command, which may yield.
  Work& current() { return works_[executing_]; }
  // Of the current work's commands the one at `index`.
  Argv args(const Work& work, size_t index) const {
    return requests_.Args(requests_.commands[work.first_command + index]);
  }
  // The work's commands, and the words that they count in. They stay where they are when it is cut.
  std::span<const RequestBatch::Command> commands(const Work& work) const {
    return std::span(requests_.commands).subspan(work.first_command, work.command_count);
  }
  const PreparedCommand* prepared(const Work& work) const {
    return prepared_.data() + work.first_command;
  }
  const std::string_view* words() const { return requests_.args.data(); }
  size_t command_count() const { return requests_.commands.size(); }

  // --- A current command that yields
  // Moves the current work, with all that was parsed, to `rest`. Only the works before it are left here;
  // `take` is told of the connections behind it, whose commands are in their inputs again.
  template <typename Take>
  void CutAtCurrent(CommandBatch* rest, Take&& take) {
    rest->works_.assign(1, current());
    std::swap(rest->requests_, requests_);
    std::swap(rest->prepared_, prepared_);
    for (const Work& work : std::span(works_).subspan(executing_ + 1)) {
      work.connection->ParseAgainBehind(0);
      --served_;
    }
    GiveUpUnserved(take);
    works_.resize(executing_);
  }

  // What a large request fills by itself; null where there is no such, or it takes several.
  static Buffer* BlockOf(const Work& work);

 private:
  Work Parse(Connection* connection, Shard& shard, size_t commands_max);

  std::vector<Connection*> serving_;
  size_t served_ = 0;         // so many of them are in works_, or done
  size_t executing_ = 0;      // of works_
  size_t fetched_ = 0;        // of the commands
  uint64_t flush_count_ = 0;  // of the keyspace, when their tables were looked up
  RequestBatch requests_;
  std::vector<PreparedCommand> prepared_;  // of each of them; behind these, of earlier ones
  std::vector<Work> works_;
};

}  // namespace torc
