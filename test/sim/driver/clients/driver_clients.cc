#include "sim/driver/clients/driver_clients.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/key_slot.h"
#include "base/text.h"

namespace torc::cluster::sim {
namespace {

using testing::RespValue;

constexpr int64_t kPatienceUs = 1'000'000;
// Longer than locks last, so that it shows what a transaction makes of losing them.
constexpr int64_t kTxnClientPatienceUs = 2'000'000;
constexpr int64_t kThinkUsMax = 300'000;  // between WATCH and MULTI
constexpr int kHopsMax = 3;

// Of an element of a list that is kept as a string.
constexpr int kDigits = 6;

std::vector<std::string> CommandOf(const Access& access, const DriverClients::Mix& mix) {
  const std::string key = DriverClients::NameOfKey(access.key);
  if (mix.reads_everywhere && IsRead(access.kind)) return {"GET", key};
  if (mix.reads_everywhere && access.kind == Access::Kind::kAppend)
    return {"APPEND", key, Format("%0*u", kDigits, access.value)};
  switch (access.kind) {
    case Access::Kind::kSet:
      return {"SET", key, std::to_string(access.value)};
    case Access::Kind::kGet:
      return {"GET", key};
    case Access::Kind::kAppend:
      return {"RPUSH", key, std::to_string(access.value)};
    case Access::Kind::kReadList:
      break;
  }
  return {"LRANGE", key, "0", "-1"};
}

std::vector<std::string> DeclaringScriptOf(const std::vector<Access>& accesses,
                                           const DriverClients::Mix& mix) {
  std::vector<std::string> words = {"EVAL",
                                    "local out = {} for i = 1, #ARGV, 3 do "
                                    "out[#out + 1] = redis.call(unpack(ARGV, i, ARGV[i] == 'GET' "
                                    "and i + 1 or i + 2)) end return out",
                                    "1", DriverClients::NameOfKey(accesses[0].key)};
  for (const Access& access : accesses) {
    std::vector<std::string> call = CommandOf(access, mix);
    call.resize(3);
    words.insert(words.end(), call.begin(), call.end());
  }
  // Scripts that leave their slot would cost all others their trials.
  words[1] += " -- " + std::to_string(accesses[0].key / 2 * 10 + accesses.back().key / 2);
  return words;
}

// It declares no key, and each call waits for the reply to the one before.
std::vector<std::string> ScriptOf(const std::vector<Access>& accesses,
                                  const DriverClients::Mix& mix) {
  if (mix.reads_everywhere) return DeclaringScriptOf(accesses, mix);
  std::vector<std::string> words = {
      "EVAL",
      "local out = {} for i = 1, #ARGV, 2 do "
      "if ARGV[i + 1] == '0' then out[#out + 1] = redis.call('LRANGE', ARGV[i], 0, -1) "
      "else out[#out + 1] = redis.call('RPUSH', ARGV[i], ARGV[i + 1]) "
      "if out[#out] == 1 then redis.call('EXISTS', ARGV[1]) end end end return out",
      "0"};
  for (const Access& access : accesses) {
    words.insert(words.end(), {DriverClients::NameOfKey(access.key), std::to_string(access.value)});
  }
  return words;
}

// The last access appends, the others read.
std::vector<std::vector<std::string>> WatchedOf(const std::vector<Access>& accesses,
                                                const DriverClients::Mix& mix) {
  const std::vector<Access> reads(accesses.begin(), accesses.end() - 1);
  std::vector<std::string> watch = {"WATCH"};
  for (const Access& read : reads) watch.push_back(DriverClients::NameOfKey(read.key));
  return {watch, ScriptOf(reads, mix), {"MULTI"}, CommandOf(accesses.back(), mix), {"EXEC"}};
}

uint32_t NumberOf(const RespValue& value) {
  return value.is_null ? 0 : static_cast<uint32_t>(std::stoul(value.text));
}

}  // namespace

// Two lists share a slot.
std::string DriverClients::NameOfKey(uint32_t key) {
  const uint32_t tag = key < kKeys / 2 ? key : key / 2 * 2;
  return "{" + std::to_string(tag) + "}" + std::to_string(key);
}

PartitionId DriverClients::PartitionOfKey(uint32_t key) const {
  return PartitionOf(KeySlot(NameOfKey(key)), static_cast<int>(world_->options.partitions));
}

void DriverClients::Start(uint32_t count, Mix mix) {
  mix_ = mix;
  leaders_.assign(count, std::vector<size_t>(kKeys));
  for (uint32_t client = 0; client < count; ++client) GoOn(client);
  if (mix_.across_slots > 0) GoOnWatching();
  if (mix_.reads_everywhere) GoOnReading();
}

void DriverClients::GoOnReading() {
  world_->After(world_->rng.Between(1, mix_.think_us_max / 2), [this] {
    if (is_stopped_) return;
    const auto key = static_cast<uint32_t>(world_->rng.Below(kKeys));
    ReadAnywhere(key, static_cast<uint32_t>(world_->rng.Below(kKeys)));
    GoOnReading();
  });
}

void DriverClients::ReadSoon(size_t id, int64_t us_max) {
  if (!mix_.reads_everywhere || std::ranges::all_of(history_[id].accesses, IsRead, &Access::kind))
    return;
  world_->After(world_->rng.Between(1, us_max), [this, id] {
    const std::vector<Access>& accesses = history_[id].accesses;
    if (!is_stopped_) ReadAnywhere(accesses.back().key, accesses[0].key);
  });
}

void DriverClients::ReadAnywhere(uint32_t key, uint32_t other_key) {
  std::vector<Access> reads = {AccessOf(key, false)};
  const bool reads_both =
      mix_.across_slots > 0 && key != other_key && std::min(key, other_key) >= kKeys / 2;
  Form form = Form::kForwarded;
  if (reads_both) {
    reads.push_back(AccessOf(other_key, false));
    form = world_->rng.Chance(0.25) ? Form::kMulti : Form::kGetMany;
  }
  Begin(static_cast<uint32_t>(leaders_.size()) + one_off_count_++, std::move(reads), form);
}

void DriverClients::StartHotReads() {
  world_->After(world_->rng.Between(1, 13'000), [this] {
    if (is_stopped_) return;
    const uint32_t key = world_->rng.Chance(0.5) ? 0 : kKeys - 1;
    Begin(static_cast<uint32_t>(leaders_.size()) + one_off_count_++,
          {AccessOf(key, world_->rng.Chance(0.02))}, Form::kForwarded);
    StartHotReads();
  });
}

void DriverClients::GoOnWatching() {
  world_->After(world_->rng.Between(1, 2 * kThinkUsMax), [this] {
    if (is_stopped_) return;
    const auto any_list = [this] {
      return kKeys / 2 + static_cast<uint32_t>(world_->rng.Below(kKeys / 2));
    };
    const uint32_t written = any_list();
    Begin(static_cast<uint32_t>(leaders_.size()) + one_off_count_++,
          {{.kind = Access::Kind::kReadList, .key = any_list(), .list = {}},
           {.kind = Access::Kind::kReadList, .key = written, .list = {}},
           {.kind = Access::Kind::kAppend, .key = written, .value = ++last_value_, .list = {}}},
          Form::kWatched);
    GoOnWatching();
  });
}

void DriverClients::GoOn(uint32_t client) {
  world_->After(world_->rng.Between(1, mix_.think_us_max), [this, client] {
    if (is_stopped_) return;
    Rng& rng = world_->rng;
    if (rng.Chance(mix_.across_slots)) return BeginStandalone(client);
    if (rng.Chance(mix_.forwarded / 3)) BeginPipeline();
    const auto key = static_cast<uint32_t>(rng.Below(kKeys));
    const bool is_list = key >= kKeys / 2;
    std::vector<Access> accesses(is_list ? 1 + rng.Below(3) : 1);
    for (Access& access : accesses) {
      const bool writes = rng.Chance(0.5);
      access = AccessOf(is_list ? key ^ static_cast<uint32_t>(rng.Below(2)) : key, writes);
    }
    Form form = rng.Chance(mix_.forwarded) ? Form::kForwarded : Form::kCluster;
    if (mix_.reads_everywhere && accesses.size() > 1 && rng.Chance(0.5)) form = Form::kScript;
    Begin(client, std::move(accesses), form);
  });
}

// The first and the last list are in different slots, so that no single leader runs it.
void DriverClients::BeginStandalone(uint32_t client) {
  constexpr uint32_t kLists = kKeys / 2;
  Rng& rng = world_->rng;
  const double write_share = rng.Chance(0.3) ? 0 : 0.7;
  std::vector<Access> accesses(2 + rng.Below(3));
  for (Access& access : accesses) {
    const bool writes = rng.Chance(write_share);
    access.kind = writes ? Access::Kind::kAppend : Access::Kind::kReadList;
    access.key = kLists + static_cast<uint32_t>(rng.Below(kLists));
    access.value = writes ? ++last_value_ : 0;
  }
  if (accesses.back().key / 2 == accesses[0].key / 2) {
    accesses.back().key = kLists + (accesses[0].key + 2) % kLists;
  }
  Begin(client, std::move(accesses), rng.Chance(0.5) ? Form::kMulti : Form::kScript);
}

void DriverClients::BeginChain(uint32_t first, uint32_t second) {
  const auto begin_after = [this](int64_t us, const std::vector<Access>& accesses, Form form) {
    world_->After(us, [=, this] {
      if (!is_stopped_)
        Begin(static_cast<uint32_t>(leaders_.size()) + one_off_count_++, accesses, form);
    });
  };
  const std::vector<Access> both = {AccessOf(first, false), AccessOf(second, false)};
  begin_after(1, {AccessOf(first, true)}, Form::kForwarded);
  begin_after(20'000, both, Form::kScript);
  begin_after(40'000, {AccessOf(second, true)}, Form::kForwarded);
  for (int i = 0; i < 4; ++i) begin_after(60'000, both, Form::kGetMany);
}

void DriverClients::BeginOneOff() {
  BeginStandalone(static_cast<uint32_t>(leaders_.size()) + one_off_count_++);
}

Access DriverClients::AccessOf(uint32_t key, bool writes) {
  using enum Access::Kind;
  const bool is_list = key >= kKeys / 2;
  if (!writes) return {.kind = is_list ? kReadList : kGet, .key = key, .list = {}};
  return {.kind = is_list ? kAppend : kSet, .key = key, .value = ++last_value_, .list = {}};
}

void DriverClients::SendOneOff(size_t machine, Access access) {
  const uint32_t client = static_cast<uint32_t>(leaders_.size()) + one_off_count_++;
  Send(Record(client, {std::move(access)}, Form::kCluster), machine, kHopsMax);
}

size_t DriverClients::Read(uint32_t key) {
  // As the first client, which has stopped or never began.
  if (leaders_.empty()) leaders_.emplace_back(kKeys);
  return Begin(0, {AccessOf(key, false)});
}

size_t DriverClients::Record(uint32_t client, std::vector<Access> accesses, Form form) {
  forms_.push_back(form);
  history_.push_back({.id = static_cast<uint32_t>(history_.size()),
                      .client = client,
                      .called = world_->now(),
                      .accesses = std::move(accesses)});
  return history_.size() - 1;
}

size_t DriverClients::Begin(uint32_t client, std::vector<Access> accesses, Form form) {
  const size_t machine = form == Form::kCluster ? leaders_[client][accesses[0].key]
                                                : world_->rng.Below(world_->machines.size());
  const size_t id = Record(client, std::move(accesses), form);
  Send(id, machine, kHopsMax);
  ReadSoon(id, 12 * world_->network_us);
  return id;
}

void DriverClients::BeginPipeline() {
  Rng& rng = world_->rng;
  const size_t first_id = history_.size();
  const size_t count = 2 + rng.Below(6);
  ClientCall call{
      .commands = {},
      .answer = [=, this](const Replies& replies) { TakePipeline(first_id, count, replies); },
      .is_standalone = true,
      .patience_us = kTxnClientPatienceUs};
  for (size_t i = 0; i < count; ++i) {
    const bool writes = rng.Chance(0.6);
    const Access access{.kind = writes ? Access::Kind::kAppend : Access::Kind::kReadList,
                        .key = kKeys / 2 + static_cast<uint32_t>(rng.Below(3)),
                        .value = writes ? ++last_value_ : 0,
                        .list = {}};
    call.commands.push_back(CommandOf(access, mix_));
    Record(static_cast<uint32_t>(leaders_.size()) + one_off_count_++, {access}, Form::kForwarded);
  }
  if (Call(world_, rng.Below(world_->machines.size()), std::move(call))) return;
  for (size_t i = 0; i < count; ++i) End(first_id + i, Ending::kNoEffect);
}

// Lists only grow, and both commands tell how long theirs was.
void DriverClients::TakePipeline(size_t first_id, size_t count, const Replies& replies) {
  std::map<uint32_t, int64_t> lengths;
  for (size_t i = 0; i < count && i < replies.size(); ++i) {
    TakeReplies(first_id + i, {replies[i]}, 0);
    if (replies[i].IsError()) continue;
    const Access& access = history_[first_id + i].accesses[0];
    const bool is_read = IsRead(access.kind);
    const int64_t length = is_read ? std::ssize(access.list)
                                   : replies[i].integer / (mix_.reads_everywhere ? kDigits : 1);
    if (length - (is_read ? 0 : 1) < std::exchange(lengths[access.key], length)) {
      world_->Violate("operation " + std::to_string(first_id + i) +
                      " overtakes one of its pipeline");
    }
  }
}

void DriverClients::Send(size_t id, size_t machine, int hops_left) {
  const std::vector<Access>& accesses = history_[id].accesses;
  const bool is_cluster = forms_[id] == Form::kCluster;
  if (is_cluster && history_[id].client < leaders_.size())
    leaders_[history_[id].client][accesses[0].key] = machine;
  ClientCall call{.commands = {},
                  .is_standalone = !is_cluster,
                  .patience_us = is_cluster ? kPatienceUs : kTxnClientPatienceUs};
  if (accesses.size() > 1) call.commands.push_back({"MULTI"});
  for (const Access& access : accesses) call.commands.push_back(CommandOf(access, mix_));
  if (accesses.size() > 1) call.commands.push_back({"EXEC"});
  if (forms_[id] == Form::kScript) call.commands = {ScriptOf(accesses, mix_)};
  if (forms_[id] == Form::kGetMany)
    call.commands = {{"MGET", NameOfKey(accesses[0].key), NameOfKey(accesses[1].key)}};
  if (forms_[id] == Form::kWatched) {
    call.commands = WatchedOf(accesses, mix_);
    call.think_us = world_->rng.Between(0, kThinkUsMax);
  }
  call.answer = [this, id, hops_left, count = call.commands.size()](Replies replies) {
    if (replies.size() < count) return End(id, Ending::kUnknown);
    TakeReplies(id, std::move(replies), hops_left);
  };
  if (!Call(world_, machine, std::move(call))) End(id, Ending::kNoEffect);
}

void DriverClients::CheckRefusal(const std::string& error) {
  if (!error.starts_with("CLUSTERDOWN ") &&
      !error.starts_with("TRYAGAIN The command could not get"))
    world_->Violate("a client got " + error);
}

void DriverClients::TakeReplies(size_t id, Replies replies, int hops_left) {
  for (const RespValue& reply : replies) {
    if (!reply.IsError()) continue;
    const std::string address = reply.text.substr(reply.text.rfind(' ') + 1);
    const bool is_moved = forms_[id] == Form::kCluster && !world_->options.forwards &&
                          reply.text.starts_with("MOVED ") && address.starts_with("10.0.0.");
    if (is_moved && hops_left > 0) return Send(id, MachineAt(address), hops_left - 1);
    if (!is_moved) CheckRefusal(reply.text);
    // An EXEC runs although the WATCH or the read before it has failed.
    return End(id, forms_[id] == Form::kWatched ? Ending::kUnknown : Ending::kNoEffect);
  }
  if (forms_[id] == Form::kWatched) {
    if (replies.back().is_null) return End(id, Ending::kNoEffect);
    std::vector<RespValue>& results = replies.back().items;
    results.insert(results.begin(), replies[1].items.begin(), replies[1].items.end());
  }
  std::vector<Access>& accesses = history_[id].accesses;
  const std::vector<RespValue>& results = accesses.size() > 1 ? replies.back().items : replies;
  for (size_t i = 0; i < accesses.size(); ++i) {
    if (accesses[i].kind == Access::Kind::kGet) accesses[i].value = NumberOf(results.at(i));
    for (const RespValue& element : results.at(i).items)
      accesses[i].list.push_back(NumberOf(element));
    const std::string& text = results.at(i).text;
    for (size_t at = 0; accesses[i].kind == Access::Kind::kReadList && at < text.size();
         at += kDigits)
      accesses[i].list.push_back(static_cast<uint32_t>(std::stoul(text.substr(at, kDigits))));
  }
  ReadSoon(id, 1);
  End(id, Ending::kOk);
}

void DriverClients::End(size_t id, Ending ending) {
  Operation& operation = history_[id];
  operation.ending = ending;
  if (ending != Ending::kUnknown) operation.ended = world_->now();
  if (operation.client >= leaders_.size()) return;
  if (ending != Ending::kOk) {
    leaders_[operation.client][operation.accesses[0].key] =
        world_->rng.Below(world_->machines.size());
  }
  GoOn(operation.client);
}

}  // namespace torc::cluster::sim
