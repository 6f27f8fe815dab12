#include "sim/driver/clients/client_call.h"

#include <map>
#include <memory>
#include <utility>

#include "sim/driver/driver_process.h"
#include "sim/driver/sim_socket.h"

namespace torc::cluster::sim {
namespace {

struct OpenCall {
  void Read() {
    world->Trace(socket.received());
    reader.Feed(std::exchange(socket.received(), {}));
    while (auto reply = reader.Next()) replies.push_back(std::move(*reply));
    if (reader.malformed() || replies.size() > call.commands.size())
      world->Violate("a client cannot read its replies: " + reader.error());
    if (replies.size() >= call.commands.size() || socket.ending().has_value()) End();
  }
  void End() {
    if (call.answer == nullptr) return;
    socket.Close();
    std::exchange(call.answer, nullptr)(std::move(replies));
  }

  DriverWorld* world;
  SimSocket socket;
  ClientCall call;
  testing::RespReader reader = testing::RespReader();
  Replies replies{};
};

}  // namespace

bool Call(DriverWorld* world, size_t machine, ClientCall call) {
  DriverProcess* const process = world->machines[machine].process;
  if (process == nullptr) return false;
  auto [near, far] = SimSocket::Connect(world, SimSocket::kClient, machine);
  process->Accept(std::move(far), call.is_standalone);
  std::map<int64_t, std::string> pieces;  // by when they are sent
  int64_t in_us = 0;
  for (const std::vector<std::string>& command : call.commands) {
    if (command[0] == "MULTI") in_us += call.think_us;
    testing::AppendCommand(command, &pieces[in_us]);
    in_us += call.between_us;
  }
  const auto open = std::make_shared<OpenCall>(OpenCall{world, std::move(near), std::move(call)});
  open->socket.OnNews([open = open.get()] { open->Read(); });
  open->socket.Send(pieces[0]);
  pieces.erase(0);
  for (auto& piece : pieces) {
    world->After(piece.first, [open, later = std::move(piece.second)] {
      if (open->call.answer != nullptr) open->socket.Send(later);
    });
  }
  world->After(open->call.patience_us, [open] { open->End(); });
  return true;
}

}  // namespace torc::cluster::sim
