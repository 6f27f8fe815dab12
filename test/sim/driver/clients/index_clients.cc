#include "sim/driver/clients/index_clients.h"

#include <algorithm>
#include <memory>

#include "sim/driver/driver_process.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kBetweenIndexCallsUsMax = 80'000;
constexpr size_t kPaddingBytes = 50'000;

std::string NameOfHash(size_t number) {
  return "doc" + std::to_string(number);
}

}  // namespace

void IndexClients::Start() {
  const auto is_made = std::make_shared<bool>(false);
  ClientCall call{.commands = {{"FT.CREATE", "i", "PREFIX", "1", "doc", "SCHEMA", "n", "NUMERIC"}},
                  .answer =
                      [is_made](const Replies& replies) {
                        *is_made = replies.size() == 1 + kHashes &&
                                   std::ranges::none_of(replies, &testing::RespValue::IsError);
                      },
                  .is_standalone = true};
  for (size_t i = 0; i < kHashes; ++i)
    call.commands.push_back(
        {"HSET", NameOfHash(i), "n", "0", "pad", std::string(kPaddingBytes, 'x')});
  Call(world_, 0, std::move(call));
  world_->Await("the index is not made", [&] { return *is_made; });
  GoOn();
}

void IndexClients::Stop() {
  const uint64_t before = answered_count_;
  world_->Await("no query is answered", [&] { return answered_count_ > before; });
  is_stopped_ = true;
}

void IndexClients::GoOn() {
  world_->After(world_->rng.Between(1, kBetweenIndexCallsUsMax), [this] {
    if (is_stopped_) return;
    for (size_t i = 0; i < world_->machines.size(); ++i) {
      DriverProcess* const process = world_->machines[i].process;
      if (process != nullptr && process->HasStalledIndex())
        world_->Violate("the build of an index makes no progress at " + HostOf(i));
    }
    world_->rng.Chance(0.6) ? Count() : Query();
    GoOn();
  });
}

// Two hashes in one transaction lock their partitions for a while.
void IndexClients::Count() {
  Rng& rng = world_->rng;
  std::vector<size_t> hashes = {rng.Below(kHashes)};
  if (rng.Chance(0.3)) hashes.push_back(rng.Below(kHashes));
  ClientCall call{.commands = {{"MULTI"}}, .is_standalone = true, .patience_us = 2'000'000};
  for (const size_t hash : hashes) {
    ++sent_[hash];
    call.commands.push_back({"HINCRBY", NameOfHash(hash), "n", "1"});
  }
  call.commands.push_back({"EXEC"});
  call.answer = [this, hashes](const Replies& replies) {
    if (replies.size() < hashes.size() + 2) return;
    const std::vector<testing::RespValue>& counts = replies.back().items;
    for (size_t i = 0; i < counts.size(); ++i)
      known_[hashes[i]] = std::max(known_[hashes[i]], counts[i].integer);
  };
  Call(world_, rng.Below(world_->machines.size()), std::move(call));
}

void IndexClients::Query() {
  Rng& rng = world_->rng;
  const std::string more = rng.Chance(0.15) ? "pad" : "none";
  Call(world_, rng.Below(world_->machines.size()),
       {.commands = {{"FT.SEARCH", "i", "@n:[0 +inf]", "RETURN", "2", "n", more, "LIMIT", "0",
                      "99"}},
        .answer =
            [this, least = known_](const Replies& replies) {
              if (!replies.empty()) Check(replies[0], least);
            },
        .is_standalone = rng.Chance(0.5),
        .patience_us = 2'000'000});
}

void IndexClients::Check(const testing::RespValue& reply, const Counts& least) {
  if (reply.IsError()) {
    // A node that has just joined may not know the index yet.
    const bool is_passing = IsPassingRefusal(reply.text) || reply.text == "i: no such index";
    return world_->Violate(is_passing ? "" : "a query got " + reply.text);
  }
  if (reply.items.size() != 1 + 2 * kHashes || reply.items[0].integer != kHashes)
    return world_->Violate("a query has missed a hash, or found one twice");
  for (size_t i = 0; i < kHashes; ++i) {
    const int64_t count = std::stoll(reply.items[2 + 2 * i].items.at(1).text);
    if (reply.items[1 + 2 * i].text != NameOfHash(i) || count < least[i] || count > sent_[i])
      return world_->Violate("a query is wrong about " + NameOfHash(i));
    known_[i] = std::max(known_[i], count);
  }
  ++answered_count_;
}

}  // namespace torc::cluster::sim
