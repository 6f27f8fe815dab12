// A cluster client that offers SETs and GETs at a fixed rate, follows MOVED, and goes on
// when a node is gone. cluster_loads.py drives it.
//
//   cluster_load KEYS SETS GETS SECONDS [slots:FIRST:LAST:PORT ...] [probe:PORT:PID[:EVERY-MS] ...]
//                [host:PORT:ADDRESS ...] [value:BYTES]
//
// SETS and GETS are per second, of random keys; with both 0 each key is written once, as fast as it
// goes, and with no keys only the probes run. It ends after SECONDS or when its standard input does, and prints one line of JSON; an empty
// one when it begins. What is due in a millisecond goes to each node in one batch, on a connection
// that awaits nothing. Nodes are on loopback, unless `host` says where.

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <list>
#include <map>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/key_slot.h"
#include "base/rng.h"
#include "base/text.h"
#include "clock_ns.h"
#include "probe.h"
#include "resp/reply_scanner.h"

namespace torc::bench {
namespace {

constexpr uint64_t kMillisecondNs = 1'000'000;
constexpr size_t kSlotsInPartition = 16;

struct Request {
  uint64_t key;
  bool writes;
  uint64_t began_ns;
  bool redirected = false;
};

struct NodeConnection {
  uint16_t port;
  int fd;
  std::deque<Request> awaited{};
  std::string received{};
  ReplyScanner scanner{};
};

std::string KeyText(uint64_t key) {
  std::string text = "key:000000000000";
  for (size_t at = text.size(); key > 0; key /= 10) text[--at] = static_cast<char>('0' + key % 10);
  return text;
}

uint64_t NumberOf(std::string_view text) {
  const auto number = ParseUint64(text);
  if (!number) Die("an argument is no number");
  return *number;
}

// On a thread of its own that goes before all others, where that is permitted: a probe that waits for
// the server's core sends its PING when the stall is over.
void RunProbe(const std::stop_token& stop, Probe* probe) {
  const sched_param lowest = {.sched_priority = 1};
  sched_setscheduler(0, SCHED_FIFO, &lowest);
  while (!stop.stop_requested()) {
    const uint64_t now_ns = ClockNs(CLOCK_MONOTONIC);
    probe->SendIfDue(now_ns);
    const uint64_t wait_ns = std::min(probe->DueNs() - now_ns, 100 * kMillisecondNs);
    const timespec wait{0, static_cast<long>(wait_ns)};
    pollfd watched = {probe->fd(), POLLIN, 0};
    if (ppoll(&watched, 1, &wait, nullptr) > 0) probe->ReadAnswer(ClockNs(CLOCK_MONOTONIC), 0);
  }
}

class ClusterLoad {
 public:
  ClusterLoad() { Watch(STDIN_FILENO, nullptr); }
  void Configure(std::string_view argument);
  void Offer(const Request& request) {
    due_.push_back(request);
    ++open_;
  }
  // Sends what is due, and takes what comes within so long. False if the input has ended.
  bool Turn(uint64_t wait_ns);
  uint64_t open() const { return open_; }
  // Ends the probes.
  void Print();

 private:
  void Watch(int fd, NodeConnection* connection) const;
  NodeConnection* ConnectionTo(uint16_t port);
  void SendDue();
  bool Receive(NodeConnection* connection);
  void TakeReply(Request request, std::string_view reply);

  // By partition, of 1024: a library reads the whole map again after one MOVED.
  std::vector<uint16_t> ports_ = std::vector<uint16_t>(kSlotCount / kSlotsInPartition);
  std::vector<uint16_t> known_;
  std::map<uint16_t, in_addr> hosts_;  // by port
  // Not poll: connections that were opened during a stall would cost in each turn after it.
  int epoll_ = epoll_create1(0);
  Rng rng_{1};
  size_t value_bytes_ = 64;
  std::vector<Request> due_;
  std::list<NodeConnection> connections_;
  std::list<Probe> probes_;
  std::vector<std::jthread> probe_threads_;
  uint64_t open_ = 0;
  uint64_t errors_ = 0;
  uint64_t missing_ = 0;
  uint64_t cut_off_ = 0;
  Histogram others_;                   // requests that were answered where they were sent
  std::map<size_t, uint64_t> pauses_;  // by partition: the longest of those that were not
};

void ClusterLoad::Configure(std::string_view argument) {
  const auto words = Split(argument, ':');
  if ((words.size() == 3 || words.size() == 4) && words[0] == "probe") {
    Address address;
    address.port = static_cast<uint16_t>(NumberOf(words[1]));
    probes_.emplace_back(address, static_cast<int>(NumberOf(words[2])),
                         (words.size() == 4 ? NumberOf(words[3]) : 1) * kMillisecondNs);
    probes_.back().CountOnlyHome();
    probe_threads_.emplace_back(RunProbe, &probes_.back());
    return;
  }
  if (words.size() == 2 && words[0] == "value") {
    value_bytes_ = NumberOf(words[1]);
    return;
  }
  if (words.size() == 3 && words[0] == "host") {
    in_addr* const host = &hosts_[static_cast<uint16_t>(NumberOf(words[1]))];
    if (inet_pton(AF_INET, std::string(words[2]).c_str(), host) != 1) Die("a host is no address");
    return;
  }
  if (words.size() != 4 || NumberOf(words[2]) >= kSlotCount) Die("an unknown argument");
  known_.push_back(static_cast<uint16_t>(NumberOf(words[3])));
  for (uint64_t i = NumberOf(words[1]); i <= NumberOf(words[2]); ++i)
    ports_[i / kSlotsInPartition] = known_.back();
}

void ClusterLoad::Watch(int fd, NodeConnection* connection) const {
  epoll_event event{EPOLLIN, {.ptr = connection}};
  if (epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) != 0) Die("the input is no pipe or terminal");
}

// Null if the node is gone.
NodeConnection* ClusterLoad::ConnectionTo(uint16_t port) {
  constexpr size_t kConnectionsMax = 64;
  std::vector<NodeConnection*> busy;
  for (NodeConnection& connection : connections_) {
    if (connection.port != port) continue;
    if (connection.awaited.empty()) return &connection;
    busy.push_back(&connection);
  }
  if (busy.size() >= kConnectionsMax) return busy[rng_.Below(busy.size())];
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  const in_addr host = hosts_.try_emplace(port, in_addr{htonl(INADDR_LOOPBACK)}).first->second;
  const sockaddr_in address{AF_INET, htons(port), host, {}};
  if (connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) {
    close(fd);
    return nullptr;
  }
  const int yes = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
  connections_.push_back({port, fd});
  Watch(fd, &connections_.back());
  return &connections_.back();
}

void ClusterLoad::SendDue() {
  const std::string value =
      "\r\n$" + std::to_string(value_bytes_) + "\r\n" + std::string(value_bytes_, 'v');
  std::map<uint16_t, std::pair<NodeConnection*, std::string>> batches;
  for (Request& request : std::exchange(due_, {})) {
    const std::string key = KeyText(request.key);
    const uint16_t port = ports_[KeySlot(key).value() / kSlotsInPartition];
    if (!batches.contains(port)) batches[port].first = ConnectionTo(port);
    auto& [connection, bytes] = batches[port];
    if (connection == nullptr) {
      std::ranges::replace(ports_, port, known_[rng_.Below(known_.size())]);
      request.redirected = true;
      due_.push_back(request);
      continue;
    }
    bytes.append(request.writes ? "*3\r\n$3\r\nSET" : "*2\r\n$3\r\nGET").append("\r\n$16\r\n");
    bytes.append(key).append(request.writes ? std::string_view(value) : "").append("\r\n");
    connection->awaited.push_back(request);
  }
  for (const auto& [port, batch] : batches) {
    // A connection that has ended says so when it is read.
    if (batch.first != nullptr)
      send(batch.first->fd, batch.second.data(), batch.second.size(), MSG_NOSIGNAL);
  }
}

void ClusterLoad::TakeReply(Request request, std::string_view reply) {
  if (StartsWith(reply, "-MOVED ")) {
    reply.remove_suffix(2);
    ports_[NumberOf(Split(reply, ' ')[1]) / kSlotsInPartition] =
        static_cast<uint16_t>(NumberOf(reply.substr(reply.rfind(':') + 1)));
    request.redirected = true;
    return due_.push_back(request);
  }
  --open_;
  if (reply[0] == '-' && ++errors_ == 1) std::fwrite(reply.data(), 1, reply.size(), stderr);
  if (StartsWith(reply, "$-1")) ++missing_;
  const uint64_t taken_ns = ClockNs(CLOCK_MONOTONIC) - request.began_ns;
  if (!request.redirected) return others_.Record(taken_ns);
  uint64_t& pause_ns = pauses_[KeySlot(KeyText(request.key)).value() / kSlotsInPartition];
  pause_ns = std::max(pause_ns, taken_ns);
}

// False if the connection has ended: what it awaited is sent again.
bool ClusterLoad::Receive(NodeConnection* connection) {
  char bytes[64 << 10];
  const ssize_t count = read(connection->fd, bytes, sizeof(bytes));
  if (count <= 0) {
    close(connection->fd);
    cut_off_ += connection->awaited.size();
    due_.insert(due_.end(), connection->awaited.begin(), connection->awaited.end());
    return false;
  }
  std::string_view rest = connection->received.append(bytes, static_cast<size_t>(count));
  while (const size_t size = connection->scanner.Find(rest)) {
    TakeReply(connection->awaited.front(), rest.substr(0, size));
    connection->awaited.pop_front();
    rest.remove_prefix(size);
  }
  connection->received = std::string(rest);
  return true;
}

bool ClusterLoad::Turn(uint64_t wait_ns) {
  SendDue();
  std::array<epoll_event, 64> events{};
  const timespec wait{0, static_cast<long>(wait_ns)};
  const int count = epoll_pwait2(epoll_, events.data(), events.size(), &wait, nullptr);
  bool has_input = true;
  for (const epoll_event& event :
       std::span(events).first(static_cast<size_t>(std::max(count, 0)))) {
    auto* const connection = static_cast<NodeConnection*>(event.data.ptr);
    has_input &= connection != nullptr;
    if (connection == nullptr || Receive(connection)) continue;
    connections_.remove_if([=](const NodeConnection& other) { return &other == connection; });
  }
  return has_input;
}

void ClusterLoad::Print() {
  probe_threads_.clear();
  Histogram pauses;
  for (const auto& [partition, pause_ns] : pauses_) pauses.Record(pause_ns);
  uint64_t stall_ns = 0;
  uint64_t rare_stall_ns = 0;
  for (const Probe& probe : probes_) {
    stall_ns = std::max(stall_ns, probe.home_cpu_ns().max());
    rare_stall_ns = std::max(rare_stall_ns, probe.home_cpu_ns().Quantile(0.999));
  }
  const std::pair<const char*, uint64_t> times[] = {{"p50", others_.Quantile(0.5)},
                                                    {"p99", others_.Quantile(0.99)},
                                                    {"worst", others_.max()},
                                                    {"pause_p50", pauses.Quantile(0.5)},
                                                    {"pause_p99", pauses.Quantile(0.99)},
                                                    {"pause_worst", pauses.max()},
                                                    {"stall_p999", rare_stall_ns},
                                                    {"stall", stall_ns}};
  std::printf(R"({"answered": %zu, "errors": %zu, "missing": %zu, "cut_off": %zu)", others_.count(),
              errors_, missing_, cut_off_);
  for (const auto& [name, ns] : times) {
    std::printf(R"(, "%s_ms": %.2f)", name, static_cast<double>(ns) / kMillisecondNs);
  }
  std::printf("}\n");
}

int RunClusterLoad(const std::vector<std::string_view>& arguments) {
  constexpr uint64_t kFillingMax = 30'000;
  if (arguments.size() < 5)
    Die("usage: cluster_load KEYS SETS GETS SECONDS slots:FIRST:LAST:PORT ...");
  const uint64_t keys = NumberOf(arguments[0]);
  const uint64_t sets = NumberOf(arguments[1]);
  const uint64_t rate = sets + NumberOf(arguments[2]);
  ClusterLoad load;
  for (size_t i = 4; i < arguments.size(); ++i) load.Configure(arguments[i]);
  std::puts("");
  std::fflush(stdout);
  const uint64_t began_ns = ClockNs(CLOCK_MONOTONIC);
  const uint64_t turn_ns = keys == 0 ? 100 * kMillisecondNs : kMillisecondNs;
  const uint64_t end_ns = began_ns + NumberOf(arguments[3]) * 1000 * kMillisecondNs;
  Rng rng(began_ns);
  uint64_t offered = 0;
  bool offers = true;
  for (uint64_t now_ns = began_ns; now_ns < end_ns && (offers || load.open() > 0);
       now_ns = ClockNs(CLOCK_MONOTONIC)) {
    const uint64_t due = rate == 0 ? std::min(keys, offered + kFillingMax - load.open())
                                   : (now_ns - began_ns) / kMillisecondNs * rate / 1000;
    for (; offers && offered < due; ++offered) {
      load.Offer(
          {rate == 0 ? offered : rng.Below(keys), rate == 0 || rng.Below(rate) < sets, now_ns});
    }
    offers &= load.Turn(turn_ns - (now_ns - began_ns) % turn_ns);
    offers &= rate > 0 || keys == 0 || offered < keys;
  }
  load.Print();
  return load.open() == 0 ? 0 : 1;
}

}  // namespace
}  // namespace torc::bench

int main(int argc, char** argv) {
  return torc::bench::RunClusterLoad({argv + 1, argv + argc});
}
