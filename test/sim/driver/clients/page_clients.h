#pragma once

// PageClients: write ever new pages with a time to live, and read recent ones, at any node. Each page
// is written once. So one that has been missed, or whose time is over, must never be read again, and no
// write may be refused for memory.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/driver/clients/client_call.h"

namespace torc::cluster::sim {

class PageClients {
 public:
  PageClients(DriverWorld* world, size_t page_bytes) : world_(world), page_bytes_(page_bytes) {}

  // Returns when so many pages have been sent, much faster than the later ones. The clients go on
  // until Stop.
  void Start(size_t page_count);
  void Stop() { is_stopped_ = true; }
  // All that they have written.
  std::vector<std::string> Keys() const;
  // Of pages that were missed before their time was over.
  uint64_t evicted_count() const { return evicted_count_; }

 private:
  struct Page {
    SimTime lives_until;  // at least
    int64_t ttl_us = 0;
    SimTime gone_from = kNever;
    bool is_written = false;
  };

  void GoOn();
  void Write();
  void Read();
  // `before`: as it was when the read began.
  void Check(size_t number, const Page& before, SimTime began, const testing::RespValue& reply);
  void CheckRefusal(const testing::RespValue& reply);
  std::string TextOf(size_t number) const;

  DriverWorld* world_;
  size_t page_bytes_;
  size_t first_count_ = 0;
  std::vector<Page> pages_;
  uint64_t evicted_count_ = 0;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim
