// Streams that share their reads get what they would have got alone, with io_uring or without.
#include "net/joint_reader.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <fstream>
#include <string>
#include <thread>

#include "net/net_support.h"

namespace torc {
namespace {

struct Crowd {
  explicit Crowd(size_t count) {
    server.loop->ReadJointly();
    for (size_t i = 0; i < count; ++i) {
      server.Serve(clients.emplace_back(server.listener.port()), &recorders.emplace_back());
      recorders.back().stream.ShareReads();
    }
  }
  void SendAll(const std::string& text) {
    for (size_t i = 0; i < clients.size(); ++i) REQUIRE(clients[i].Send(text + std::to_string(i)));
  }
  // Loopback has delivered when send returns.
  void Turn() {
    server.loop->RunOnce(EventLoop::Wait::kForEvent);
    for (Recorder& recorder : recorders) recorder.input.Settle();
    server.loop->EndTurn();
  }
  std::string Take(size_t i) {
    std::string text(recorders[i].input.bytes());
    recorders[i].input.Consume(text.size());
    recorders[i].input.Settle();
    return text;
  }

  Acceptor server;
  std::deque<Client> clients;
  std::deque<Recorder> recorders;
};

// Of this thread; 0 where the kernel does not count.
uint64_t ReadCalls() {
  std::ifstream file("/proc/thread-self/io");
  std::string name;
  uint64_t count = 0;
  while (file >> name >> count && name != "syscr:") {
  }
  return count;
}

TEST_CASE("requests that are ready together are read without a call for each") {
  constexpr size_t kClients = SocketRing::kOperationsMax + 20;
  Crowd crowd(kClients);
  crowd.SendAll("GET ");
  const uint64_t calls = ReadCalls();
  crowd.Turn();
  if (SocketRing::Create() != nullptr) CHECK(ReadCalls() - calls < 10);
  for (size_t i = 0; i < kClients; ++i) CHECK(crowd.Take(i) == "GET " + std::to_string(i));
}

TEST_CASE("however much more comes than before, it is read in one piece") {
  for (const size_t client_count : {1U, 3U}) {
    Crowd crowd(client_count);
    for (const size_t size : {5U, 255U, 5U, 256U, 3000U, 9000U, 5U, 5U, 8191U, 5U, 5U, 20'000U}) {
      CAPTURE(size);
      const std::string text(size, static_cast<char>('a' + size % 26));
      const int reads = crowd.recorders[0].reads;
      crowd.SendAll(text);
      crowd.Turn();
      CHECK(crowd.recorders[0].reads == reads + 1);
      for (size_t i = 0; i < client_count; ++i) CHECK(crowd.Take(i) == text + std::to_string(i));
    }
  }
}

TEST_CASE("ends and resets are told, and who is paused or closed meanwhile is not read") {
  Crowd crowd(6);
  crowd.clients[0].ShutDownSending();
  crowd.clients[1].Reset();
  crowd.recorders[2].stream.PauseReading();
  // Whoever is told first closes the other.
  crowd.recorders[3].on_read = [&] { crowd.recorders[4].stream.Close(); };
  crowd.recorders[4].on_read = [&] { crowd.recorders[3].stream.Close(); };
  for (size_t i = 2; i < 6; ++i) REQUIRE(crowd.clients[i].Send("x"));
  crowd.server.loop->Post([&] { crowd.recorders[5].stream.Close(); });
  crowd.Turn();
  CHECK(crowd.recorders[0].ends == 1);
  CHECK(crowd.recorders[0].end_error.empty());
  CHECK(crowd.recorders[1].ends == 1);
  CHECK_FALSE(crowd.recorders[1].end_error.empty());
  CHECK(crowd.recorders[2].reads == 0);
  CHECK(crowd.recorders[3].reads + crowd.recorders[4].reads == 1);
  crowd.recorders[2].stream.StartReading();
  crowd.Turn();
  CHECK(crowd.Take(2) == "x");
}

TEST_CASE("a turn that another thread makes does without the ring") {
  Crowd crowd(3);
  crowd.SendAll("PING ");
  std::thread([&] { crowd.Turn(); }).join();
  for (size_t i = 0; i < 3; ++i) CHECK(crowd.Take(i) == "PING " + std::to_string(i));
}

}  // namespace
}  // namespace torc
