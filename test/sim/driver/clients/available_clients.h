#pragma once

// AvailableClients: write available keys at any node. Each addition has a member of its own, and each
// increment a digit of its own, so that the end shows what has become of it. Then all copies must be
// equal, with every acknowledged write once, and no node may keep anything for others. Only a disk that
// forgets excuses a loss: quorums are sloppy, so it may have had the only copy. And a string that is set
// twice must keep its second value, however often the first was forwarded.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/driver/clients/client_call.h"

namespace torc::cluster::sim {

class AvailableClients {
 public:
  static constexpr const char* kPrefix = "cart:";

  explicit AvailableClients(DriverWorld* world) : world_(world) {}

  void Start();
  // When the faults are over: waits until the rules above hold.
  void Finish();
  uint64_t acknowledged_count() const { return acknowledged_count_; }

 private:
  using Words = std::vector<std::string>;
  struct Attempt {
    SimTime began{0};
    bool is_made = false;
    bool may_be_forwarded = false;  // and so be repeated, if it is idempotent
    bool is_acknowledged = false;
  };
  struct Member {
    Attempt addition;
    Attempt removal;
  };

  void SetTwice();
  // `then` gets the write if it is acknowledged.
  void Set(const std::string& key, const char* value, std::function<void(Attempt)> then);
  void Add();
  void Remove();
  void Increment();
  void Disturb();
  void Send(Words words, Attempt* attempt);
  bool IsOwed(const Attempt& attempt) const;
  // Each is empty if all is well.
  std::string CheckCopies();
  std::string Check(const Words& read, const testing::RespValue& reply) const;

  DriverWorld* world_;
  std::map<std::string, std::map<std::string, Member>> collections_;
  std::map<Words, std::map<int, Attempt>> counters_;  // by the command that reads them; by digit
  std::map<std::string, Attempt> second_writes_;
  uint64_t serial_ = 0;
  uint64_t acknowledged_count_ = 0;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim
