#include "sim/driver/clients/available_clients.h"

#include <set>

#include "sim/driver/driver_process.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kBetweenAvailableCallsUsMax = 70'000;
constexpr size_t kCounterDigits = 24;  // of two bits each
constexpr uint64_t kKeysOfKind = 4;
// More than the nodes' wall clocks differ, which choose among concurrent values.
constexpr int64_t kBetweenSetsUs = 450'000;

bool IsHashKey(const std::string& key) {
  return key.starts_with("cart:hash");
}

// Long enough to be lent.
std::string ValueOfField(const std::string& field) {
  return "the value of the field " + field;
}

}  // namespace

void AvailableClients::Start() {
  world_->After(world_->rng.Between(1, kBetweenAvailableCallsUsMax), [this] {
    if (is_stopped_) return;
    const uint64_t choice = world_->rng.Below(10);
    if (choice < 4) Add();
    if (choice == 4) Remove();
    if (choice == 5 || choice == 6) Disturb();
    if (choice > 6) Increment();
    if (choice % 2 == 0) SetTwice();
    Start();
  });
}

// An error may come after the write was done. A reply of 0 says that a removal has found nothing.
void AvailableClients::Send(Words words, Attempt* attempt) {
  Rng& rng = world_->rng;
  *attempt = {world_->now(), true, rng.Chance(0.4)};
  if (rng.Chance(0.3))
    words.insert(words.begin(), {"QUORUM", words[1], "W", rng.Chance(0.5) ? "1" : "all"});
  Call(world_, rng.Below(world_->machines.size()),
       {.commands = {std::move(words)},
        .answer =
            [this, attempt](const Replies& replies) {
              if (replies.empty()) return;
              if (replies[0].text.starts_with("ERR") && !replies[0].text.ends_with("this release"))
                world_->Violate("a write got " + replies[0].text);
              attempt->is_acknowledged =
                  !replies[0].IsError() &&
                  (replies[0].integer > 0 || ParseDouble(replies[0].text) > 0);
              acknowledged_count_ += attempt->is_acknowledged ? 1 : 0;
            },
        .is_standalone = attempt->may_be_forwarded,
        .patience_us = 3'000'000});
}

void AvailableClients::Set(const std::string& key, const char* value,
                           std::function<void(Attempt)> then) {
  Rng& rng = world_->rng;
  Words words = {"SET", key, value};
  if (rng.Chance(0.4)) words = {"MSET", key, value, "cart:text0", value};
  const auto answer = [then = std::move(then), began = world_->now()](const Replies& replies) {
    if (!replies.empty() && replies[0].text == "OK")
      then({.began = began, .is_acknowledged = true});
  };
  Call(world_, rng.Below(world_->machines.size()),
       {.commands = {std::move(words)}, .answer = answer, .is_standalone = true});
}

void AvailableClients::SetTwice() {
  const std::string key = "cart:twice" + std::to_string(++serial_);
  Set(key, "first", [this, key](Attempt /*first*/) {
    world_->After(kBetweenSetsUs, [this, key] {
      if (!is_stopped_) Set(key, "second", [this, key](Attempt it) { second_writes_[key] = it; });
    });
  });
}

// Now and then with so many others before it that the key is busy for some turns.
void AvailableClients::Add() {
  Rng& rng = world_->rng;
  const std::string key =
      (rng.Chance(0.5) ? "cart:hash" : "cart:set") + std::to_string(rng.Below(kKeysOfKind));
  const std::string member = std::to_string(++serial_);
  Words words = {IsHashKey(key) ? "HSET" : "SADD", key};
  for (int left = rng.Chance(0.005) ? 1100 : 0; left >= 0; --left) {
    words.push_back(left == 0 ? member : "filler" + std::to_string(left % 10));
    if (IsHashKey(key)) words.push_back(ValueOfField(words.back()));
  }
  Send(std::move(words), &collections_[key][member].addition);
}

void AvailableClients::Remove() {
  Rng& rng = world_->rng;
  if (collections_.empty()) return;
  auto& [key, members] =
      *std::next(collections_.begin(), static_cast<ptrdiff_t>(rng.Below(collections_.size())));
  auto& [name, member] =
      *std::next(members.begin(), static_cast<ptrdiff_t>(rng.Below(members.size())));
  if (!member.removal.is_made) Send({IsHashKey(key) ? "HDEL" : "SREM", key, name}, &member.removal);
}

void AvailableClients::Increment() {
  const uint64_t number = world_->rng.Below(6);
  const std::string key = "cart:count" + std::to_string(number);
  const bool is_score = number % 3 == 0;
  auto& digits = counters_[is_score ? Words{"ZSCORE", key, "m"} : Words{"GET", key}];
  if (digits.size() == kCounterDigits) return;
  const std::string by = std::to_string(uint64_t{1} << 2 * digits.size());
  const char* const name = number % 3 == 1 && world_->rng.Chance(0.5) ? "INCRBYFLOAT" : "INCRBY";
  Send(is_score ? Words{"ZINCRBY", key, by, "m"} : Words{name, key, by},
       &digits[static_cast<int>(digits.size())]);
}

// Of these only the end is checked: that all copies are equal.
void AvailableClients::Disturb() {
  Rng& rng = world_->rng;
  const auto any = [&](const char* stem) { return stem + std::to_string(rng.Below(kKeysOfKind)); };
  const std::string value = ValueOfField(std::to_string(++serial_));
  const std::string hash = any("cart:hash");
  const std::vector<Words> commands = {
      {"SET", any("cart:text"), value, "PX", std::to_string(rng.Between(1, 2000))},
      {"MSET", any("cart:text"), value, any("cart:text"), value},
      {"DEL", any("cart:text"), any("cart:text")},
      {"QUORUM", hash, "R", "strong", "HGETALL", hash},
      {"SCAN", "0"}};
  Call(world_, rng.Below(world_->machines.size()),
       {.commands = {commands[rng.Below(commands.size())], commands[rng.Below(commands.size())]},
        .is_standalone = rng.Chance(0.7),
        .patience_us = 3'000'000});
}

bool AvailableClients::IsOwed(const Attempt& attempt) const {
  return attempt.is_acknowledged && attempt.began > world_->forgotten_at;
}

std::string AvailableClients::Check(const Words& read, const testing::RespValue& reply) const {
  if (const auto counter = counters_.find(read); counter != counters_.end()) {
    const auto sum = static_cast<uint64_t>(ParseDouble(reply.text).value_or(0));
    for (const auto& [digit, attempt] : counter->second) {
      const uint64_t times = sum >> 2 * digit & 3;
      if (times > 1 || (times == 0 && IsOwed(attempt)))
        return "the increment of " + std::to_string(attempt.began.value()) + " us counts " +
               std::to_string(times) + " times";
    }
  }
  if (const auto second = second_writes_.find(read[1]);
      second != second_writes_.end() && IsOwed(second->second) && reply.text != "second")
    return "the value of " + std::to_string(second->second.began.value()) + " us is lost";
  const auto collection = collections_.find(read[1]);
  if (collection == collections_.end()) return "";
  std::set<std::string> found;
  for (const testing::RespValue& item : reply.items) found.insert(item.text);
  for (const auto& [name, member] : collection->second) {
    const bool is_there = found.contains(IsHashKey(read[1]) ? ValueOfField(name) : name);
    const bool must_be_gone = IsOwed(member.removal) && !member.addition.may_be_forwarded;
    if (is_there ? must_be_gone : IsOwed(member.addition) && !member.removal.is_made)
      return "the member of " + std::to_string(member.addition.began.value()) +
             (is_there ? " us is back" : " us is lost");
  }
  return "";
}

std::string AvailableClients::CheckCopies() {
  std::vector<Words> reads;
  for (const auto& [key, members] : collections_)
    reads.push_back({IsHashKey(key) ? "HVALS" : "SMEMBERS", key});
  for (const auto& [read, digits] : counters_) reads.push_back(read);
  for (const auto& [key, second] : second_writes_) reads.push_back({"GET", key});
  for (uint64_t i = 0; i < kKeysOfKind; ++i)
    reads.push_back({"GET", "cart:text" + std::to_string(i)});
  const auto answers = std::make_shared<std::vector<Replies>>();
  size_t asked = 0;
  for (size_t i = 0; i < world_->machines.size(); ++i) {
    DriverProcess* const process = world_->machines[i].process;
    if (process != nullptr && process->hint_bytes() > 0)
      return HostOf(i) + " keeps keys for others";
    asked += Call(world_, i,
                  {reads, [answers](Replies replies) { answers->push_back(std::move(replies)); }})
                 ? 1
                 : 0;
  }
  world_->Await("a node does not answer", [&] { return answers->size() >= asked; });
  for (size_t i = 0; i < reads.size(); ++i) {
    std::set<std::set<std::string>> shown;
    for (const Replies& replies : *answers) {
      if (i >= replies.size() || replies[i].IsError()) continue;
      if (std::string fault = Check(reads[i], replies[i]); !fault.empty())
        return fault.append(" in ").append(reads[i][1]);
      std::set<std::string> parts = {replies[i].text};
      for (const testing::RespValue& item : replies[i].items) parts.insert(item.text);
      shown.insert(std::move(parts));
    }
    if (shown.size() != 1) return "the copies of " + reads[i][1] + " differ, or none is served";
  }
  return "";
}

void AvailableClients::Finish() {
  is_stopped_ = true;
  std::string fault;
  if (!world_->RunUntil([&] { return (fault = CheckCopies()).empty(); })) world_->Violate(fault);
}

}  // namespace torc::cluster::sim
