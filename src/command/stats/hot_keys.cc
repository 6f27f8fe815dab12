#include "command/stats/hot_keys.h"

#include <algorithm>

#include "base/key_slot.h"
#include "command/spec/key_extraction.h"

namespace torc {
namespace {

// 1,024 counters: what makes a thousandth of the load is among them.
constexpr size_t kSetCount = 128;

}  // namespace

HotKeys::HotKeys(const HotKeysSettings& settings, UnixMs now, const CpuTimes& before)
    : settings_(settings),
      started_(now),
      cpu_before_(before),
      rng_(static_cast<uint64_t>(now.value())),
      by_cpu_(settings.cpu ? kSetCount : 0),
      by_net_(settings.net ? kSetCount : 0) {}

bool HotKeys::IsSelected(const Command& command, Argv argv) const {
  if (settings_.slots.empty()) return true;
  const auto keys = KeysOf(command, argv);
  if (!keys || keys->empty()) return false;
  const int slot = KeySlot(argv[keys->front().position]).value();
  return std::ranges::binary_search(settings_.slots, slot);
}

bool HotKeys::Counts(const Command& command, Argv argv, const Cost& cost, UnixMs now) {
  if (!ActiveAt(now)) return false;
  // What a script or a transaction did was noted command by command.
  if (command.spec.group == Group::kScripting || command.Has(kRunsQueue)) return false;
  totals_.all += cost;
  if (!IsSelected(command, argv)) return false;
  totals_.selected += cost;
  if (--until_sample_ > 0) return false;
  totals_.sampled += cost;
  // At random: what comes round in the same order would else always, or never, be looked at.
  until_sample_ = rng_.Between(1, 2 * settings_.sample_ratio - 1);
  return true;
}

void HotKeys::NoteKey(uint64_t hash, std::string_view key, const Cost& share) {
  if (settings_.cpu) by_cpu_.Add(hash, key, share.cpu_ns);
  if (settings_.net) by_net_.Add(hash, key, share.net_bytes);
}

// Keeps the kSizedKeys largest; one that has shrunk, or is gone, makes room for another.
void HotKeys::NoteSize(uint64_t hash, std::string_view key, uint64_t bytes) {
  constexpr size_t kSizedKeys = 128;
  auto at = std::find_if(by_size_.begin(), by_size_.end(),
                         [hash](const SizedKey& sized) { return sized.hash == hash; });
  if (at == by_size_.end()) {
    if (bytes == 0) return;
    if (by_size_.size() < kSizedKeys) {
      at = by_size_.insert(at, SizedKey{});
    } else {
      at = std::min_element(
          by_size_.begin(), by_size_.end(),
          [](const SizedKey& a, const SizedKey& b) { return a.item.weight < b.item.weight; });
      if (at->item.weight >= bytes) return;
    }
    at->hash = hash;
    at->item.text.assign(key.substr(0, HeavyHitters::kTextBytesMax));
  }
  at->item.weight = bytes;
}

void HotKeys::Stop(UnixMs now) {
  if (ActiveAt(now)) stopped_ = now;
}

int64_t HotKeys::DurationMs(UnixMs now) const {
  const int64_t ran_ms = stopped_.value_or(now).value() - started_.value();
  return settings_.duration_ms > 0 ? std::min(ran_ms, settings_.duration_ms) : ran_ms;
}

std::vector<HeavyHitters::Item> HotKeys::TopByCpu() const {
  auto items = by_cpu_.Top(kCandidatesMax);
  for (auto& item : items) {
    item.weight = item.weight * static_cast<uint64_t>(settings_.sample_ratio) / 1000;
  }
  return items;
}

std::vector<HeavyHitters::Item> HotKeys::TopByNet() const {
  auto items = by_net_.Top(kCandidatesMax);
  for (auto& item : items) item.weight *= static_cast<uint64_t>(settings_.sample_ratio);
  return items;
}

std::vector<HeavyHitters::Item> HotKeys::TopBySize() const {
  std::vector<HeavyHitters::Item> items;
  for (const SizedKey& sized : by_size_) {
    if (sized.item.weight > 0) items.push_back(sized.item);
  }
  std::sort(items.begin(), items.end(),
            [](const auto& a, const auto& b) { return a.weight > b.weight; });
  if (items.size() > settings_.count) items.resize(settings_.count);
  return items;
}

}  // namespace torc
