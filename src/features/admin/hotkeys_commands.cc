// HOTKEYS START, STOP, GET, RESET, as Redis 8.8 has them, and INFO's section hotkeys. The metric
// SIZE is our own: the largest of the keys that are written.

#include <absl/container/flat_hash_map.h>
#include <sys/resource.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/key_names.h"
#include "command/stats/hot_keys.h"
#include "features/admin/admin_commands.h"

namespace torc {
namespace {

using Items = std::vector<HeavyHitters::Item>;

// The states of all shards; empty while there is none.
std::vector<std::unique_ptr<HotKeys>*> AllStates(const Services& services) {
  std::vector<std::unique_ptr<HotKeys>*> states;
  for (Services* shard : services.process->shards) states.push_back(&shard->stats->hot_keys);
  return states;
}

// What the shards know together.
struct HotKeysReport {
  const HotKeys* first = nullptr;  // settings and times are the same everywhere
  HotKeys::Totals totals;
  Items by_cpu;
  Items by_net;
  Items by_size;
};

void KeepHeaviest(Items* items, size_t count) {
  std::ranges::stable_sort(*items, std::greater(), &HeavyHitters::Item::weight);
  if (items->size() > count) items->resize(count);
}

// A key that is read together with others can be on several shards.
void Merge(Items* into, const Items& items, bool adds_weights) {
  into->reserve(into->size() + items.size());  // so that `earlier` stays valid
  absl::flat_hash_map<std::string_view, uint64_t*> earlier;
  for (HeavyHitters::Item& item : *into) earlier.emplace(item.text, &item.weight);
  for (const HeavyHitters::Item& item : items) {
    if (const auto same = earlier.find(item.text); same == earlier.end()) {
      into->push_back(item);
    } else {
      uint64_t& weight = *same->second;
      weight = adds_weights ? weight + item.weight : std::max(weight, item.weight);
    }
  }
  KeepHeaviest(into, HotKeys::kCandidatesMax);
}

enum class Kept : bool { kAsManyAsAsked, kAllCandidates };

std::optional<HotKeysReport> Report(const Services& services, Kept kept) {
  HotKeysReport report;
  for (const auto* state : AllStates(services)) {
    if (*state == nullptr) continue;
    const HotKeys& shard = **state;
    if (report.first == nullptr) report.first = &shard;
    report.totals.all += shard.totals().all;
    report.totals.selected += shard.totals().selected;
    report.totals.sampled += shard.totals().sampled;
    Merge(&report.by_cpu, shard.TopByCpu(), true);
    Merge(&report.by_net, shard.TopByNet(), true);
    Merge(&report.by_size, shard.TopBySize(), false);
  }
  if (report.first == nullptr) return std::nullopt;
  if (kept == Kept::kAllCandidates) return report;
  for (Items* const items : {&report.by_cpu, &report.by_net, &report.by_size})
    KeepHeaviest(items, report.first->settings().count);
  return report;
}

int64_t Milliseconds(const timeval& time) {
  return int64_t{time.tv_sec} * 1000 + time.tv_usec / 1000;
}

HotKeys::CpuTimes CpuTimesNow() {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  return {Milliseconds(used.ru_utime), Milliseconds(used.ru_stime)};
}

constexpr CommandSpec kHotkeys = {.name = "hotkeys",
                                  .arity = AtLeast(2),
                                  .group = Group::kServer,
                                  .since = "8.6.0",
                                  .help_since = "8.6.0",
                                  .complexity = "Depends on the subcommand.",
                                  .summary = "Finds the keys that cost the most."};

void TakeMetrics(ArgCursor& args, HotKeysSettings* settings) {
  constexpr std::string_view kWrongCount = "ERR METRICS count does not match the metrics";
  if (!args.TakeWith("METRICS", 2)) return args.Fail("ERR METRICS parameter is required");
  const int64_t count = args.IntegerIn(1, 3, kWrongCount);
  for (int64_t i = 0; i < count && args.ok(); ++i) {
    bool* metric = nullptr;
    if (args.Take("CPU")) {
      metric = &settings->cpu;
    } else if (args.Take("NET")) {
      metric = &settings->net;
    } else if (args.Take("SIZE")) {
      metric = &settings->size;
    }
    if (metric == nullptr || *metric) return args.Fail(kWrongCount);
    *metric = true;
  }
}

void TakeSlots(const ClusterInterface* cluster, ArgCursor& args, std::vector<int>* slots) {
  if (cluster == nullptr)
    return args.Fail("ERR SLOTS parameter cannot be used in non-cluster mode");
  if (!slots->empty()) return args.Fail("ERR SLOTS parameter already specified");
  const auto count = static_cast<size_t>(
      args.IntegerIn(1, kSlotCount, "ERR SLOTS count must be between 1 and 16384"));
  if (args.ok() && args.remaining() < count) args.Fail("ERR not enough slot numbers provided");
  std::vector<bool> is_named(kSlotCount);
  while (args.ok() && slots->size() < count) {
    const int slot = TakeSlot(args);
    if (!args.ok()) return;
    if (!cluster->cluster_map().IsLedHere(slot)) {
      return args.Fail(Format("ERR slot %d not handled by this node", slot));
    }
    if (is_named[static_cast<size_t>(slot)]) return args.Fail("ERR duplicate slot number");
    is_named[static_cast<size_t>(slot)] = true;
    slots->push_back(slot);
  }
  std::ranges::sort(*slots);
}

void HotkeysStart(CommandContext& context, ArgCursor args) {
  constexpr int64_t kCountMax = 64;
  constexpr int64_t kSecondsMax = 1'000'000;
  const auto states = AllStates(context.services);
  if (*states[0] != nullptr && (*states[0])->ActiveAt(context.now)) {
    return context.reply.Error("ERR hotkey tracking session already in progress");
  }
  HotKeysSettings settings;
  TakeMetrics(args, &settings);
  while (!args.AtEnd() && args.ok()) {
    if (args.TakeWith("COUNT", 1)) {
      settings.count =
          static_cast<size_t>(args.IntegerIn(1, kCountMax, "ERR COUNT must be between 1 and 64"));
    } else if (args.TakeWith("DURATION", 1)) {
      settings.duration_ms =
          args.IntegerIn(0, kSecondsMax, "ERR DURATION must be between 0 and 1000000") * 1000;
    } else if (args.TakeWith("SAMPLE", 1)) {
      settings.sample_ratio = args.IntegerIn(1, INT32_MAX, "ERR SAMPLE ratio must be positive");
    } else if (args.TakeWith("SLOTS", 1)) {
      TakeSlots(context.services.cluster, args, &settings.slots);
    } else {
      args.FailSyntax();
    }
  }
  if (!args.Done(context.reply)) return;
  for (auto* state : states) {
    *state = std::make_unique<HotKeys>(settings, context.now, CpuTimesNow());
  }
  context.reply.Ok();
}

constexpr CommandSpec kHotkeysStart = {
    .name = "start",
    .parent = "hotkeys",
    .arity = AtLeast(2),
    .since = "8.6.0",
    .flags = kAdmin | kNoScript,
    .syntax =
        "METRICS count [CPU] [NET] [SIZE] [COUNT k] [DURATION seconds] [SAMPLE ratio] "
        "[SLOTS count slot...]",
    .complexity = "O(1)",
    .summary = "Begins to note which keys take the most time, network and memory.",
    .tips = "REQUEST_POLICY:SPECIAL",
    .fanout = Fanout::kChangeHotKeys};

void HotkeysStop(CommandContext& context, ArgCursor /*args*/) {
  bool any = false;
  for (auto* state : AllStates(context.services)) {
    if (*state == nullptr) continue;
    any = any || (*state)->ActiveAt(context.now);
    (*state)->Stop(context.now);
  }
  if (!any) return context.reply.Null();
  context.reply.Ok();
}

constexpr CommandSpec kHotkeysStop = {.name = "stop",
                                      .parent = "hotkeys",
                                      .arity = Exactly(2),
                                      .since = "8.6.0",
                                      .flags = kAdmin | kNoScript,
                                      .complexity = "O(1)",
                                      .summary = "Ends it; what was found stays.",
                                      .tips = "REQUEST_POLICY:SPECIAL",
                                      .fanout = Fanout::kChangeHotKeys};

void HotkeysReset(CommandContext& context, ArgCursor /*args*/) {
  for (auto* state : AllStates(context.services)) {
    if (*state != nullptr && (*state)->ActiveAt(context.now)) {
      return context.reply.Error("ERR hotkey tracking session in progress, stop tracking first");
    }
  }
  for (auto* state : AllStates(context.services)) state->reset();
  context.reply.Ok();
}

constexpr CommandSpec kHotkeysReset = {.name = "reset",
                                       .parent = "hotkeys",
                                       .arity = Exactly(2),
                                       .since = "8.6.0",
                                       .flags = kAdmin | kNoScript,
                                       .complexity = "O(1)",
                                       .summary = "Forgets what was found.",
                                       .tips = "REQUEST_POLICY:SPECIAL",
                                       .fanout = Fanout::kChangeHotKeys};

void Figure(ReplyWriter& reply, std::string_view name, int64_t value) {
  reply.Bulk(name);
  reply.Integer(value);
}

void ReplyItems(ReplyWriter& reply, std::string_view name, const Items& items) {
  reply.Bulk(name);
  reply.Array(items.size() * 2);
  for (const HeavyHitters::Item& item : items) {
    Figure(reply, item.text, static_cast<int64_t>(item.weight));
  }
}

// As ranges. If none were named: those that this server has.
void ReplySlots(CommandContext& context, const std::vector<int>& named) {
  const ClusterInterface* const cluster = context.services.cluster;
  std::vector<std::pair<int, int>> ranges;
  const auto add = [&](int slot) {
    if (ranges.empty() || ranges.back().second < slot - 1) ranges.emplace_back(slot, slot);
    ranges.back().second = slot;
  };
  if (!named.empty()) {
    std::ranges::for_each(named, add);
  } else if (cluster == nullptr) {
    ranges.emplace_back(0, kSlotCount - 1);
  } else {
    for (int slot = 0; slot < kSlotCount; ++slot) {
      if (cluster->cluster_map().IsLedHere(slot)) add(slot);
    }
  }
  context.reply.Array(ranges.size());
  for (const auto& [first, last] : ranges) {
    context.reply.Array(first == last ? 1 : 2);
    context.reply.Integer(first);
    if (first != last) context.reply.Integer(last);
  }
}

void HotkeysGet(CommandContext& context, ArgCursor /*args*/) {
  ReplyWriter& reply = context.reply;
  // For a client of the standalone port the reports of all nodes are added up first.
  const auto report = Report(
      context.services, context.session.standalone ? Kept::kAllCandidates : Kept::kAsManyAsAsked);
  if (!report) return reply.Null();
  const HotKeysSettings& settings = report->first->settings();
  reply.Array(1);  // one report for each node that was asked
  const bool selects = !settings.slots.empty();
  const bool samples = selects && settings.sample_ratio > 1;
  reply.Map(7 + (selects ? 2 : 0) + (samples ? 2 : 0) + (settings.cpu ? 3 : 0) +
            (settings.net ? 2 : 0) + (settings.size ? 1 : 0));
  Figure(reply, "tracking-active", report->first->ActiveAt(context.now) ? 1 : 0);
  Figure(reply, "sample-ratio", settings.sample_ratio);
  reply.Bulk("selected-slots");
  ReplySlots(context, settings.slots);
  const auto& [all, selected, sampled] = report->totals;
  const auto micros = [&](std::string_view name, const HotKeys::Cost& cost) {
    Figure(reply, name, static_cast<int64_t>(cost.cpu_ns / 1000));
  };
  const auto bytes = [&](std::string_view name, const HotKeys::Cost& cost) {
    Figure(reply, name, static_cast<int64_t>(cost.net_bytes));
  };
  if (samples) micros("sampled-commands-selected-slots-us", sampled);
  if (selects) micros("all-commands-selected-slots-us", selected);
  micros("all-commands-all-slots-us", all);
  if (samples) bytes("net-bytes-sampled-commands-selected-slots", sampled);
  if (selects) bytes("net-bytes-all-commands-selected-slots", selected);
  bytes("net-bytes-all-commands-all-slots", all);
  Figure(reply, "collection-start-time-unix-ms", report->first->started().value());
  Figure(reply, "collection-duration-ms", report->first->DurationMs(context.now));
  if (settings.cpu) {
    const HotKeys::CpuTimes used = CpuTimesNow();
    const HotKeys::CpuTimes& before = report->first->cpu_before();
    Figure(reply, "total-cpu-time-user-ms", used.user_ms - before.user_ms);
    Figure(reply, "total-cpu-time-sys-ms", used.system_ms - before.system_ms);
  }
  if (settings.net) bytes("total-net-bytes", selected);
  if (settings.cpu) ReplyItems(reply, "by-cpu-time-us", report->by_cpu);
  if (settings.net) ReplyItems(reply, "by-net-bytes", report->by_net);
  if (settings.size) ReplyItems(reply, "by-size-bytes", report->by_size);
}

constexpr CommandSpec kHotkeysGet = {
    .name = "get",
    .parent = "hotkeys",
    .arity = Exactly(2),
    .since = "8.6.0",
    .flags = kAdmin | kNoScript,
    .complexity = "O(K) with K the keys answered",
    .summary = "Returns the keys that took the most time and network.",
    .tips = "NONDETERMINISTIC_OUTPUT,REQUEST_POLICY:SPECIAL,RESPONSE_POLICY:SPECIAL",
    .traits = kIsPolled,
    .fanout = Fanout::kHotKeys};

// One line a key.
void WriteItems(InfoWriter& out, std::string_view metric, const Items& items) {
  constexpr size_t kShownMax = 10;
  for (size_t i = 0; i < std::min(items.size(), kShownMax); ++i) {
    out.Field(Format("hotkey_%.*s_%zu", static_cast<int>(metric.size()), metric.data(), i),
              Format("key=%s,%.*s=%llu", InfoText(Escaped(items[i].text)).c_str(),
                     static_cast<int>(metric.size()), metric.data(),
                     static_cast<unsigned long long>(items[i].weight)));
  }
}

void HotkeysSection(InfoWriter& out, const Services& services) {
  const auto report = Report(services, Kept::kAsManyAsAsked);
  if (!report) return;
  const UnixMs now(services.process->clock->WallMs());
  out.Field("hotkeys_tracking_active", report->first->ActiveAt(now) ? 1 : 0);
  out.Field("hotkeys_sample_ratio", report->first->settings().sample_ratio);
  out.Field("hotkeys_collection_duration_ms", report->first->DurationMs(now));
  if (out.client() != nullptr && !MaySeeAllKeys(*out.client())) return;
  WriteItems(out, "us", report->by_cpu);
  WriteItems(out, "bytes", report->by_net);
  WriteItems(out, "size", report->by_size);
}

}  // namespace

void RegisterHotkeysCommands(CommandRegistry& registry) {
  registry.Add(kHotkeys, nullptr);
  registry.Add(kHotkeysStart, HotkeysStart);
  registry.Add(kHotkeysStop, HotkeysStop);
  registry.Add(kHotkeysReset, HotkeysReset);
  registry.Add(kHotkeysGet, HotkeysGet);
}

void RegisterHotkeysInfo(InfoSections& info, const Services* services) {
  info.Add("hotkeys", InfoSections::Shown::kWhenFilled,
           [services](InfoWriter& out) { HotkeysSection(out, *services); });
}

}  // namespace torc
