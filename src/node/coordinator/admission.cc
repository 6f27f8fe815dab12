#include "node/coordinator/admission.h"

#include <algorithm>

namespace torc::cluster {

bool Admission::has_room() const {
  constexpr int64_t kNearUs = 4000;
  const auto factor = static_cast<size_t>(1 + distance_us_ / kNearUs);
  return !is_closed_ && places_.size() < limits_.count_max * factor;
}

void Admission::Seat(uint64_t number, MonoUs now) {
  places_.push_back({number, now + limits_.place_us + 2 * distance_us_});
}

bool Admission::Admits(uint64_t number, MonoUs now) {
  if (std::ranges::contains(places_, number, &Place::number)) return true;
  const bool is_admitted = queue_.empty() && has_room();
  if (is_admitted) {
    Seat(number, now);
  } else {
    queue_.insert(number);
  }
  return is_admitted;
}

void Admission::Leave(uint64_t number) {
  const auto place = std::ranges::find(places_, number, &Place::number);
  if (place != places_.end()) places_.erase(place);
  queue_.erase(number);
}

void Admission::AdmitQueued(MonoUs now, std::set<uint64_t>* admitted) {
  if (queue_.empty()) return;
  std::erase_if(places_, [=](const Place& place) { return place.until <= now; });
  while (!queue_.empty() && has_room()) {
    Seat(*queue_.begin(), now);
    admitted->insert(queue_.extract(queue_.begin()));
  }
}

MonoUs Admission::due() const {
  if (queue_.empty() || is_closed_) return MonoUs(INT64_MAX);
  return has_room() ? MonoUs(0) : places_.front().until;
}

}  // namespace torc::cluster
