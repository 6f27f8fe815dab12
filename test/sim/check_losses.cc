#include "sim/check_losses.h"

#include <algorithm>

#include "sim/check_linearizable.h"
#include "sim/check_list_append.h"

namespace torc::cluster::sim {
namespace {

// Makes a history without breaks of one era.
class Era {
 public:
  Era(const History& history, const Break& start, SimTime end) : start_(start) {
    for (const Operation& op : history) {
      if (op.called >= end) continue;
      const bool is_ok = op.ending == Ending::kOk;
      if (op.ending == Ending::kNoEffect || (op.called >= start.at && is_ok && op.ended < end)) {
        own_.push_back(op);
        continue;
      }
      Operation writes = op;
      std::erase_if(writes.accesses, [](const Access& access) { return IsRead(access.kind); });
      const bool is_over = is_ok && op.ended < start.at;
      for (const Access& access : writes.accesses) {
        if (op.called < start.at) (is_over ? acknowledged_ : doubtful_).insert(access.value);
      }
      if (is_over || writes.accesses.empty()) continue;
      writes.ending = Ending::kUnknown;
      writes.ended = kNever;
      own_.push_back(std::move(writes));
    }
  }

  Verdict Check() {
    for (Operation& op : own_) {
      if (op.ending != Ending::kOk) continue;
      for (Access& access : op.accesses) {
        const std::string found = TakeInherited(&access);
        if (!found.empty()) return {"operation " + std::to_string(op.id) + " " + found};
      }
    }
    for (const auto& [key, value] : registers_) {
      own_.push_back({.id = 0,
                      .client = 0,
                      .called = SimTime(0),
                      .ended = SimTime(0),
                      .ending = Ending::kOk,
                      .accesses = {{Access::Kind::kSet, key, value, {}}}});
    }
    return CheckWithoutLoss(own_);
  }

 private:
  // Returns what is wrong with the read, if anything.
  std::string TakeInherited(Access* access) {
    constexpr const char* kStale = "reads a value from before its partition began empty";
    if (access->kind == Access::Kind::kGet && acknowledged_.contains(access->value)) {
      registers_.emplace(access->key, access->value);
      return start_.keeps_nothing ? kStale : "";
    }
    if (access->kind != Access::Kind::kReadList) return "";
    std::vector<uint32_t>& list = access->list;
    if (const auto kept = start_.survivors.find(access->key); kept != start_.survivors.end()) {
      if (!std::ranges::includes(std::set(list.begin(), list.end()), kept->second)) {
        return "misses what a surviving copy had";
      }
    }
    const auto is_acknowledged = [&](uint32_t value) { return acknowledged_.contains(value); };
    const auto end = std::find_if(list.rbegin(), list.rend(), is_acknowledged).base();
    const std::vector<uint32_t> inherited(list.begin(), end);
    list.erase(list.begin(), end);
    if (start_.keeps_nothing && !inherited.empty()) return kStale;
    const bool is_old = std::ranges::all_of(inherited, [&](uint32_t value) {
      return is_acknowledged(value) || doubtful_.contains(value);
    });
    const bool is_same = lists_.emplace(access->key, inherited).first->second == inherited;
    return is_old && is_same ? "" : "disagrees on what its partition went on from";
  }

  const Break& start_;
  History own_;
  // Values of writes that were called before the era: acknowledged before it, and all others.
  std::set<uint32_t> acknowledged_;
  std::set<uint32_t> doubtful_;
  // What it has inherited, by key, as the first read has seen it.
  std::map<uint32_t, uint32_t> registers_;
  std::map<uint32_t, std::vector<uint32_t>> lists_;
};

}  // namespace

Verdict CheckWithoutLoss(const History& history) {
  History registers;
  History lists;
  for (const Operation& op : history) {
    const bool is_register = !op.accesses.empty() && (op.accesses[0].kind == Access::Kind::kSet ||
                                                      op.accesses[0].kind == Access::Kind::kGet);
    (is_register ? registers : lists).push_back(op);
  }
  const Verdict verdict = CheckLinearizable(registers);
  return verdict.ok() ? CheckListAppend(lists) : verdict;
}

Verdict CheckLosses(const History& history, std::span<const Break> breaks) {
  const Break first{.at = SimTime(0)};
  for (size_t i = 0; i <= breaks.size(); ++i) {
    const Break& start = i == 0 ? first : breaks[i - 1];
    const Verdict verdict = Era(history, start, i < breaks.size() ? breaks[i].at : kNever).Check();
    if (verdict.ok()) continue;
    return {"since " + std::to_string(start.at.value()) + " us: " + verdict.violation};
  }
  return {};
}

}  // namespace torc::cluster::sim
