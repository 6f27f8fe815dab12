#pragma once

// LongCommand: the stack on which a shard runs what may yield: a command over large values
// (command/yield/yielder.h), or a script. When it does, the loop goes on without it and resumes it once a turn.
//
// Nothing is read from its client or sent to it until the command is done: the arguments lie where they
// were received, and the reply where it was begun.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "command/session/reply_queue.h"
#include "command/yield/fiber.h"
#include "loop/connection.h"

namespace torc {

class LongCommand {
 public:
  // --- The stack
  // Begins `function` there, unless is_paused(). Both return whether it has ended.
  bool Run(std::function<void()> function) {
    if (!stack_.has_value()) stack_.emplace(Fiber::kThreadStackBytes);
    stack_->Begin(std::move(function));
    return Resume();
  }
  bool Resume() {
    state_ = State::kRunning;
    const bool has_ended = stack_->Resume();
    state_ = has_ended ? State::kNone : State::kPaused;
    return has_ended;
  }
  // While is_running().
  void Pause() {
    has_yielded_ = true;
    stack_->Pause();
  }
  bool is_running() const { return state_ == State::kRunning; }
  bool is_paused() const { return state_ == State::kPaused; }
  // Whether it has paused since the last call: then some commands may be parked until its end.
  bool TakeYield() { return std::exchange(has_yielded_, false); }

  // --- Its client, from the first pause on
  // Null also for a request of another shard's client.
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

 private:
  enum class State : uint8_t { kNone, kRunning, kPaused };

  State state_ = State::kNone;
  Connection* client_ = nullptr;
  bool became_ready_ = false;
  bool has_yielded_ = false;
  std::vector<std::pair<uint32_t, std::string>> replies_;
  std::optional<Fiber> stack_;  // made when it is first needed
};

}  // namespace torc
