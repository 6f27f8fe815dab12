// Offers GETs and SETs of 1 KB to a cache, and lists those that are not answered rightly within 10 ms of
// when they were due. availability.py drives it.
//
//   availability_load KEYS WRITE-PERCENT RATE IN-FLIGHT SECONDS
//
// RATE is per second; with 0, IN-FLIGHT requests are always under way. Each line of input,
// `FIRST-SLOT LAST-SLOT PORT...`, names the ports on loopback that take these slots from now on. The load
// begins with the first line, and ends after SECONDS or with the input. It follows MOVED, and repeats
// nothing else.
//
// The output has a line `DUE-MS PORT FAULT COUNT` for the requests that failed, by CLOCK_MONOTONIC, and
// then `REQUESTS READS HITS`. A read is right if it misses, or returns a whole value of its key that no
// acknowledged write had replaced when the read was due.

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <map>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/key_slot.h"
#include "base/rng.h"
#include "base/text.h"
#include "clock_ns.h"
#include "resp/reply_scanner.h"
#include "sockets.h"

namespace torc::bench {
namespace {

constexpr uint64_t kMillisecondNs = 1'000'000;
constexpr uint64_t kInTimeNs = 10 * kMillisecondNs;
// A client has given up by then, so a later reply acknowledges nothing.
constexpr uint64_t kTimeoutNs = 1000 * kMillisecondNs;
constexpr size_t kConnectionsPerPort = 32;
constexpr size_t kValueBytes = 1000;

uint64_t NumberOf(std::string_view text) {
  const auto number = ParseUint64(text);
  if (!number) Die("a number is expected");
  return *number;
}

std::string Bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

struct Request {
  std::string key_text() const { return "key:" + std::to_string(key); }
  std::string ValueOf(uint64_t of_version) const {
    std::string value = key_text() + "=" + std::to_string(of_version);
    value.resize(kValueBytes, '.');
    return value;
  }

  uint64_t key = 0;
  bool writes = false;
  uint64_t due_ns = 0;
  uint64_t version = 0;  // that it writes, or the oldest that it may read
};

// What each key may hold. A key has one write at a time, so its versions take effect in order.
class Versions {
 public:
  explicit Versions(size_t key_count) : acknowledged_(key_count), is_written_(key_count) {}

  void Begin(Request* request) {
    request->writes &= !is_written_[request->key];
    if (request->writes) is_written_[request->key] = true;
    request->version = request->writes ? ++last_ : acknowledged_[request->key];
  }
  void Acknowledge(const Request& write) {
    is_written_[write.key] = false;
    acknowledged_[write.key] = write.version;
  }
  // The write may take effect at any later time.
  void Doubt(const Request& write) {
    is_written_[write.key] = false;
    in_doubt_.insert(write.version);
  }
  bool Allow(const Request& read, std::string_view reply) const {
    const size_t begin = reply.find('=') + 1;
    const auto version = ParseUint64(reply.substr(begin, reply.find('.') - begin));
    return version && reply == Bulk(read.ValueOf(*version)) &&
           (*version >= read.version || in_doubt_.contains(*version));
  }

 private:
  std::vector<uint64_t> acknowledged_;
  std::vector<bool> is_written_;
  std::set<uint64_t> in_doubt_;
  uint64_t last_ = ClockNs(CLOCK_MONOTONIC);  // above those of earlier runs
};

class CacheClients {
 public:
  explicit CacheClients(size_t key_count) : versions_(key_count) { Watch(STDIN_FILENO, nullptr); }
  void Offer(Request request);
  // Sends what is due, and takes what comes within so long.
  void Turn(uint64_t wait_ns);
  void ReadRoutes();
  // Requests that are still under way count as lost.
  void Print();

  bool has_input() const { return has_input_; }
  uint64_t offered() const { return offered_; }
  uint64_t in_flight() const { return offered_ - ended_; }

 private:
  struct Link {
    uint16_t port = 0;
    int fd = -1;
    std::deque<Request> awaited{};
    std::string unsent{};
    std::string received{};
    ReplyScanner scanner{};
  };

  void Watch(int fd, Link* link) const;
  bool Open(Link* link, uint16_t port) const;
  void Send(const Request& request);
  void Receive(Link* link);
  void Lose(Link* link);
  void TakeReply(const Request& request, uint16_t port, std::string_view reply);
  void GiveUp(const Request& request, uint16_t port, std::string_view fault);
  void End(const Request& request, uint16_t port, std::string_view fault);

  int epoll_ = epoll_create1(0);
  Rng rng_{1};
  Versions versions_;
  std::vector<std::vector<uint16_t>> ports_{kSlotCount, {0}};  // by slot
  std::map<uint16_t, std::array<Link, kConnectionsPerPort>> links_;
  std::set<Link*> sending_;
  std::vector<Request> due_;
  std::string input_;
  bool has_input_ = true;
  uint64_t offered_ = 0;
  uint64_t ended_ = 0;
  uint64_t reads_ = 0;
  uint64_t hits_ = 0;
  std::map<std::tuple<uint64_t, uint16_t, std::string_view>, uint64_t> faults_;
};

void CacheClients::Watch(int fd, Link* link) const {
  epoll_event event{EPOLLIN, {.ptr = link}};
  if (epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) != 0) Die("the input is no pipe or terminal");
}

void CacheClients::ReadRoutes() {
  std::array<char, 4096> bytes{};
  const ssize_t count = read(STDIN_FILENO, bytes.data(), bytes.size());
  has_input_ = count > 0;
  if (has_input_) input_.append(bytes.data(), static_cast<size_t>(count));
  for (size_t end = 0; (end = input_.find('\n')) != std::string::npos; input_.erase(0, end + 1)) {
    const auto words = Split(std::string_view(input_).substr(0, end), ' ');
    if (words.size() < 3 || NumberOf(words[1]) >= kSlotCount) Die("a line is no route");
    std::vector<uint16_t> ports;
    for (size_t i = 2; i < words.size(); ++i)
      ports.push_back(static_cast<uint16_t>(NumberOf(words[i])));
    const uint64_t last = NumberOf(words[1]);
    for (uint64_t slot = NumberOf(words[0]); slot <= last; ++slot) ports_[slot] = ports;
  }
}

void CacheClients::Offer(Request request) {
  versions_.Begin(&request);
  due_.push_back(request);
  ++offered_;
}

bool CacheClients::Open(Link* link, uint16_t port) const {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  if (connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) {
    close(fd);
    return false;
  }
  const int yes = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
  *link = {port, fd};
  Watch(fd, link);
  return true;
}

void CacheClients::Send(const Request& request) {
  const std::string key = request.key_text();
  const std::vector<uint16_t>& ports = ports_[KeySlot(key).value()];
  const uint16_t port = ports[rng_.Below(ports.size())];
  Link& link = *std::ranges::min_element(links_[port], {},
                                         [](const Link& one) { return one.awaited.size(); });
  if (link.fd < 0 && !Open(&link, port)) return GiveUp(request, port, "lost");
  link.unsent.append(request.writes ? "*3\r\n$3\r\nSET\r\n" : "*2\r\n$3\r\nGET\r\n") += Bulk(key);
  if (request.writes) link.unsent += Bulk(request.ValueOf(request.version));
  link.awaited.push_back(request);
  sending_.insert(&link);
}

void CacheClients::End(const Request& request, uint16_t port, std::string_view fault) {
  ++ended_;
  if (!fault.empty()) ++faults_[{request.due_ns / kMillisecondNs, port, fault}];
}

void CacheClients::GiveUp(const Request& request, uint16_t port, std::string_view fault) {
  if (request.writes) versions_.Doubt(request);
  End(request, port, fault);
}

void CacheClients::TakeReply(const Request& request, uint16_t port, std::string_view reply) {
  const uint64_t taken_ns = ClockNs(CLOCK_MONOTONIC) - request.due_ns;
  if (taken_ns > kTimeoutNs) return GiveUp(request, port, "late");
  if (reply.starts_with("-MOVED ")) {
    reply.remove_suffix(2);
    ports_[KeySlot(request.key_text()).value()] = {
        static_cast<uint16_t>(NumberOf(reply.substr(reply.rfind(':') + 1)))};
    return due_.push_back(request);
  }
  if (reply.starts_with('-')) return GiveUp(request, port, "error");
  const bool hits = !request.writes && reply != "$-1\r\n";
  reads_ += request.writes ? 0 : 1;
  hits_ += hits ? 1 : 0;
  if (request.writes ? reply != "+OK\r\n" : hits && !versions_.Allow(request, reply))
    return GiveUp(request, port, "wrong");
  if (request.writes) versions_.Acknowledge(request);
  End(request, port, taken_ns > kInTimeNs ? "late" : "");
}

void CacheClients::Lose(Link* link) {
  if (link->fd >= 0) close(link->fd);
  for (const Request& request : link->awaited) GiveUp(request, link->port, "lost");
  sending_.erase(link);
  *link = {};
}

void CacheClients::Receive(Link* link) {
  char bytes[64 << 10];
  const ssize_t count = read(link->fd, bytes, sizeof(bytes));
  if (count <= 0) return Lose(link);
  std::string_view rest = link->received.append(bytes, static_cast<size_t>(count));
  while (const size_t size = link->scanner.Find(rest)) {
    if (link->awaited.empty()) Die("a reply without a request");
    TakeReply(link->awaited.front(), link->port, rest.substr(0, size));
    link->awaited.pop_front();
    rest.remove_prefix(size);
  }
  link->received.erase(0, link->received.size() - rest.size());
}

void CacheClients::Turn(uint64_t wait_ns) {
  for (const Request& request : std::exchange(due_, {})) Send(request);
  // A connection that has ended says so when it is read.
  std::erase_if(sending_, [](Link* link) {
    const ssize_t count =
        send(link->fd, link->unsent.data(), link->unsent.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (count > 0) link->unsent.erase(0, static_cast<size_t>(count));
    return link->unsent.empty();
  });
  std::array<epoll_event, 128> events{};
  const timespec wait{0, static_cast<long>(wait_ns)};
  const int count = std::max(epoll_pwait2(epoll_, events.data(), events.size(), &wait, nullptr), 0);
  for (const epoll_event& event : std::span(events).first(static_cast<size_t>(count)))
    event.data.ptr == nullptr ? ReadRoutes() : Receive(static_cast<Link*>(event.data.ptr));
}

void CacheClients::Print() {
  for (const Request& request : due_) GiveUp(request, 0, "lost");
  for (auto& [port, links] : links_) {
    for (Link& link : links) Lose(&link);
  }
  for (const auto& [what, count] : faults_) {
    const auto& [due_ms, port, fault] = what;
    std::printf("%zu %u %s %zu\n", due_ms, port, std::string(fault).c_str(), count);
  }
  std::printf("%zu %zu %zu\n", offered_, reads_, hits_);
}

// Close to Zipf's law with an exponent of 0.8.
uint64_t PopularKey(Rng* rng, uint64_t key_count) {
  constexpr uint64_t kSteps = uint64_t{1} << 40;
  const double x = static_cast<double>(rng->Below(kSteps)) / static_cast<double>(kSteps);
  return static_cast<uint64_t>(x * x * x * x * x * static_cast<double>(key_count));
}

void RunAvailabilityLoad(const std::vector<std::string_view>& arguments) {
  if (arguments.size() != 5)
    Die("usage: availability_load KEYS WRITE-PERCENT RATE IN-FLIGHT SECONDS");
  const uint64_t key_count = NumberOf(arguments[0]);
  const uint64_t write_percent = NumberOf(arguments[1]);
  const uint64_t rate = NumberOf(arguments[2]);
  const uint64_t in_flight = NumberOf(arguments[3]);
  CacheClients clients(key_count);
  clients.ReadRoutes();
  const uint64_t began_ns = ClockNs(CLOCK_MONOTONIC);
  const uint64_t end_ns = began_ns + NumberOf(arguments[4]) * 1000 * kMillisecondNs;
  Rng rng(began_ns);
  uint64_t now_ns = began_ns;
  for (; now_ns < end_ns && clients.has_input(); now_ns = ClockNs(CLOCK_MONOTONIC)) {
    while (rate > 0 || clients.in_flight() < in_flight) {
      const uint64_t due_ns =
          rate == 0 ? now_ns : began_ns + clients.offered() * 1000 / rate * kMillisecondNs;
      if (due_ns > now_ns) break;
      clients.Offer({PopularKey(&rng, key_count), rng.Below(100) < write_percent, due_ns});
    }
    clients.Turn(kMillisecondNs - (now_ns - began_ns) % kMillisecondNs);
  }
  while (clients.in_flight() > 0 && ClockNs(CLOCK_MONOTONIC) < now_ns + kTimeoutNs)
    clients.Turn(kMillisecondNs);
  clients.Print();
}

}  // namespace
}  // namespace torc::bench

int main(int argc, char** argv) {
  torc::bench::RunAvailabilityLoad({argv + 1, argv + argc});
}
