#include "store/tier/cold_windows.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace torc {
namespace {

uint64_t PositionOfItem(const ColdJob::Item& item) {
  return item.hash >> kColdPositionShift;
}

std::span<const ColdJob::Item> ItemsBetween(const ColdJob& job, uint64_t first, uint64_t end) {
  return {std::ranges::lower_bound(job.items, first, {}, PositionOfItem),
          std::ranges::lower_bound(job.items, end, {}, PositionOfItem)};
}

}  // namespace

bool ColdWindows::Window::Covers(uint64_t table, const WantedRows& wanted) const {
  if (job->place.table != table || (wanted.with_values && !job->needs_values)) return false;
  return first == wanted.position ||
         (is_read && first < wanted.position && wanted.position < job->end_position);
}

ColdWindows::State ColdWindows::StateOf(uint64_t table, const WantedRows& wanted) const {
  State state = State::kAbsent;
  for (const Window& window : windows_) {
    if (!window.Covers(table, wanted)) continue;
    // A walk waits once for a position, however little of the window is left.
    const auto has_enough = [&] {
      if (window.first == wanted.position && !window.was_used) return true;
      return window.true_end == kColdEndPosition ||
             (wanted.position < window.true_end &&
              ItemsBetween(*window.job, wanted.position, window.true_end).size() >= wanted.count);
    };
    if (window.is_read && has_enough()) return State::kRead;
    if (!window.is_read) state = State::kReading;
  }
  return state;
}

size_t ColdWindows::reading_count() const {
  return static_cast<size_t>(std::ranges::count(windows_, false, &Window::is_read));
}

template <typename Goes>
void ColdWindows::DropIf(const Goes& goes) {
  for (Window& window : windows_) {
    if (goes(window)) mailbox_->GiveBack(std::move(window.job));
  }
  std::erase_if(windows_, [](const Window& window) { return window.job == nullptr; });
}

void ColdWindows::NoteStarted(std::shared_ptr<ColdJob> job) {
  constexpr ptrdiff_t kUsedMax = 4;
  ptrdiff_t used = std::ranges::count(windows_, true, &Window::was_used);
  DropIf([&](const Window& window) { return window.was_used && used-- > kUsedMax; });
  const uint64_t first = job->first_hash >> kColdPositionShift;
  windows_.push_back({.job = std::move(job), .first = first});
}

// Whoever needs what could not be read meets the error on the spot.
void ColdWindows::NoteFinished(const ColdJob& job, UnixMs now) {
  for (Window& window : windows_) {
    if (window.job.get() != &job) continue;
    window.is_read = true;
    window.read_at = now;
    window.true_end = std::min(window.true_end, job.status.ok() ? job.end_position : window.first);
    for (const ColdJob::Item& item : job.items) {
      if (!item.status.ok()) window.true_end = std::min(window.true_end, PositionOfItem(item));
    }
  }
}

void ColdWindows::NoteChanged(const RowName& name) {
  const uint64_t position = name.hash >> kColdPositionShift;
  for (Window& window : windows_) {
    if (window.job->place.table == name.table && position >= window.first)
      window.true_end = std::min(window.true_end, position);
  }
}

ColdWindows::Rows ColdWindows::Use(uint64_t table, const WantedRows& wanted) {
  Rows rows;
  for (Window& window : windows_) {
    if (!window.is_read || !window.Covers(table, wanted)) continue;
    window.was_used = true;
    if (window.true_end > std::max(wanted.position, rows.end))
      rows = {ItemsBetween(*window.job, wanted.position, window.true_end), window.true_end};
  }
  return rows;
}

void ColdWindows::DropOld(UnixMs now) {
  constexpr int64_t kLifeMs = 3000;
  // A call that needs many windows keeps the first until it has the last.
  const int64_t life_ms = reading_count() > 0 ? 10 * kLifeMs : kLifeMs;
  DropIf([=](const Window& window) {
    return window.is_read && std::abs(now - window.read_at) > life_ms;
  });
}

void ColdWindows::DropAll() {
  DropIf([](const Window& /*window*/) { return true; });
}

}  // namespace torc
