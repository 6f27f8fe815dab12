#pragma once

// LongCommand: a command that takes so long that others are served within it, by turns of the loop
// on its own stack: a script, or one over large values, which yields (command/yield/yielder.h).
//
// Its client is the only one in hand meanwhile, and nothing is read from it until the command is
// done: the arguments lie where they were received, and the reply where it was begun.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "command/session/reply_queue.h"
#include "loop/connection.h"

namespace torc {

class LongCommand {
 public:
  // Whose command it is; null: nobody's of this shard.
  const Connection* client() const { return client_; }
  void Begin(Connection* client) {
    client_ = client;
    client_->stream().PauseReading();
  }
  // The client has something for the execute phase: it is told so again when the command is done.
  void NoteReady() { became_ready_ = true; }
  // Another shard's reply to an earlier command of the client.
  void KeepReply(uint32_t slot, std::string_view reply) { replies_.emplace_back(slot, reply); }
  // The command is done. Returns its client, and whether it became ready meanwhile.
  std::pair<Connection*, bool> End(ReplyQueue::Spares* spare_slots) {
    Connection* const client = std::exchange(client_, nullptr);
    for (const auto& [slot, reply] : replies_) {
      client->session().replies.Fill(slot, reply, spare_slots);
    }
    replies_.clear();
    if (client->stream().open() && !client->ended()) client->stream().StartReading();
    return {client, std::exchange(became_ready_, false)};
  }

  // --- Yielding
  // The command in hand has let others run: who stood back from its keys waits for its end.
  void NoteYield() { has_yielded_ = true; }
  bool TakeYield() { return std::exchange(has_yielded_, false); }
  bool may_yield() const { return !must_finish_; }
  // What runs while this lives must be done with at once.
  class MustFinish {
   public:
    explicit MustFinish(LongCommand* command)
        : command_(command), outer_(std::exchange(command->must_finish_, true)) {}
    ~MustFinish() { command_->must_finish_ = outer_; }
    MustFinish(const MustFinish&) = delete;
    MustFinish& operator=(const MustFinish&) = delete;

   private:
    LongCommand* command_;
    const bool outer_;
  };

 private:
  Connection* client_ = nullptr;
  bool became_ready_ = false;
  std::vector<std::pair<uint32_t, std::string>> replies_;
  bool has_yielded_ = false;
  bool must_finish_ = false;
};

}  // namespace torc
