// Streams that share their reads get what they would have got alone, with io_uring or without.
#include "net/joint_reader.h"

#include <doctest/doctest.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "net/net_support.h"

namespace torc {
namespace {

struct Crowd {
  explicit Crowd(size_t count) {
    server.loop->ReadJointly();
    for (size_t i = 0; i < count; ++i) {
      server.Serve(clients.emplace_back(server.listener.port()), &recorders.emplace_back());
      recorders.back().stream.JoinCrowd();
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
  std::vector<Recorder*> WhoHas(int reads) {
    std::vector<Recorder*> found;
    for (Recorder& recorder : recorders) {
      if (recorder.reads == reads) found.push_back(&recorder);
    }
    return found;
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
  constexpr size_t kClients = JointReader::kStreamsInTurn + 2;
  Crowd crowd(kClients);
  crowd.SendAll("GET ");
  const uint64_t calls = ReadCalls();
  crowd.Turn();
  if (SocketRing::Create() != nullptr) CHECK(ReadCalls() - calls < 10);
  for (size_t i = 0; i < kClients; ++i) CHECK(crowd.Take(i) == "GET " + std::to_string(i));
}

TEST_CASE("of many that are ready each has its turn before any has a second") {
  if (SocketRing::Create() == nullptr) return;
  constexpr size_t kTurns = 4;
  Crowd crowd(kTurns * JointReader::kStreamsInTurn);
  for (size_t turn = 1; turn <= kTurns; ++turn) {
    crowd.SendAll("GET ");
    crowd.Turn();
    CHECK(crowd.WhoHas(1).size() == turn * JointReader::kStreamsInTurn);
  }
}

TEST_CASE("more than libuv is told of at once are read in one turn") {
  constexpr size_t kEventsOfLibuv = 1024;
  constexpr size_t kClients = kEventsOfLibuv + 10;
  rlimit files{};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &files) == 0);
  files.rlim_cur = std::max<rlim_t>(files.rlim_cur, 3 * kClients);
  if (SocketRing::Create() == nullptr || setrlimit(RLIMIT_NOFILE, &files) != 0) return;
  Crowd crowd(kClients);
  crowd.SendAll("GET ");
  crowd.Turn();
  CHECK(crowd.WhoHas(1).size() >= kEventsOfLibuv);
  for (size_t i = 0; i < kClients && !crowd.WhoHas(0).empty(); ++i) crowd.Turn();
  for (size_t i = 0; i < kClients; ++i) CHECK(crowd.Take(i) == "GET " + std::to_string(i));
}

TEST_CASE("who waits for its turn is read as its owner wants it by then") {
  if (SocketRing::Create() == nullptr) return;
  Crowd crowd(2 * JointReader::kStreamsInTurn);
  crowd.SendAll("GET ");
  crowd.Turn();
  const std::vector<Recorder*> waiting = crowd.WhoHas(0);
  REQUIRE(waiting.size() == JointReader::kStreamsInTurn);
  SUBCASE("closed, paused, or with a place of its own") {
    waiting[0]->stream.Close();
    waiting[1]->stream.PauseReading();
    waiting[2]->wanted_bytes = size_t{1} << 20;
    waiting[2]->input.Add("*");
    waiting[2]->input.Settle();
    REQUIRE_FALSE(waiting[2]->ReadTarget().empty());
    crowd.Turn();
    CHECK(crowd.WhoHas(0).size() == 3);
    waiting[1]->stream.StartReading();
    crowd.Turn();
    CHECK(crowd.WhoHas(0) == std::vector{waiting[0]});
  }
  SUBCASE("in a turn that another thread makes") {
    std::thread([&] { crowd.Turn(); }).join();
    CHECK(crowd.WhoHas(0).empty());
  }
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
