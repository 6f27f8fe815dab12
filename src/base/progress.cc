#include "base/progress.h"

#include <algorithm>
#include <cmath>

#include "base/log.h"
#include "base/text.h"

namespace torc {
namespace {

const char* UnitName(Progress::Unit unit) {
  if (unit == Progress::Unit::kBytes) return "bytes";
  return unit == Progress::Unit::kKeys ? "keys" : "slots";
}

std::string AmountText(uint64_t amount, Progress::Unit unit) {
  if (unit == Progress::Unit::kBytes) return HumanBytes(amount);
  return std::to_string(amount) + " " + UnitName(unit);
}

}  // namespace

std::optional<double> Progress::Percent() const {
  if (total == 0) return std::nullopt;
  return 100 * static_cast<double>(std::min(done, total)) / static_cast<double>(total);
}

uint64_t Progress::PerSecond() const {
  return elapsed_ms <= 0 ? 0 : done * 1000 / static_cast<uint64_t>(elapsed_ms);
}

std::optional<int64_t> Progress::SecondsLeft() const {
  if (total == 0 || done == 0 || elapsed_ms <= 0) return std::nullopt;
  constexpr double kSecondsMax = 1e9;  // a total may be whatever a peer says
  const double left_per_done =
      static_cast<double>(total - std::min(done, total)) / static_cast<double>(done);
  return static_cast<int64_t>(
      std::min(std::ceil(left_per_done * static_cast<double>(elapsed_ms) / 1000), kSecondsMax));
}

std::string Progress::Text() const {
  const auto percent = Percent();
  std::string text = percent ? FormatFixed(*percent, 1) + "% of " + AmountText(total, unit)
                             : AmountText(done, unit) + " so far";
  text.append(", ").append(AmountText(PerSecond(), unit)).append("/s");
  if (const auto left = SecondsLeft())
    text += Format(", %lld second%s left", static_cast<long long>(*left), *left == 1 ? "" : "s");
  return text;
}

std::string Progress::InfoValue() const {
  std::string text = std::string("unit=") + UnitName(unit) + ",done=" + std::to_string(done) +
                     ",per_second=" + std::to_string(PerSecond());
  if (const auto percent = Percent())
    text += ",total=" + std::to_string(total) + ",percent=" + FormatFixed(*percent, 1);
  if (const auto left = SecondsLeft()) text += ",seconds_left=" + std::to_string(*left);
  return text;
}

void ProgressLog::Note(std::string_view task, const Progress& progress) {
  if (progress.elapsed_ms - logged_ms_ < kIntervalMs) return;
  logged_ms_ = progress.elapsed_ms;
  Log(LogLevel::kNotice, "%s: %s", std::string(task).c_str(), progress.Text().c_str());
}

}  // namespace torc
