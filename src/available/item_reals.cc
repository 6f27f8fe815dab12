// Item: increments of floating-point numbers. Every node computes the same bytes from the same item.
#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <limits>

#include "available/item.h"
#include "base/bytes.h"
#include "base/hash.h"

namespace torc::available {
namespace {

// Without an exponent, and without the last digits of a fraction, which are errors of rounding.
std::string DecimalOfSum(double sum) {
  constexpr double kMax = std::numeric_limits<double>::max();
  char text[400];
  sum = std::clamp(sum, -kMax, kMax);
  if (sum != std::trunc(sum)) {
    const auto rounded = std::to_chars(text, std::end(text), sum, std::chars_format::general,
                                       std::numeric_limits<double>::digits10);
    std::from_chars(text, rounded.ptr, sum);
  }
  return {text, std::to_chars(text, std::end(text), sum + 0.0, std::chars_format::fixed).ptr};
}

}  // namespace

void Item::IncrementReal(const Dot& dot, double by, std::string_view result, UnixMs now) {
  CounterEntry& entry = EntryFor(dot, true);
  const WriteCount from = entry.real && entry.live() ? entry.real->from : entry.count;
  entry.sum = std::bit_cast<uint64_t>(by + (entry.live() ? std::bit_cast<double>(entry.sum) : 0));
  entry.count = dot.count;
  entry.real = RealCount{from, CountedState(now), std::string(result)};
}

bool Item::HasRealIncrements() const {
  return std::ranges::any_of(counter_entries_,
                             [](const CounterEntry& of) { return of.real && of.live(); });
}

// A new TTL leaves it as it is.
uint64_t Item::CountedState(UnixMs now) const {
  const Version* const winner = Winner(now);
  std::string bytes;
  ByteWriter out(&bytes);
  out.Blob(winner == nullptr ? "0" : std::string_view(winner->bytes));
  for (const CounterEntry& entry : counter_entries_) {
    if (!entry.live()) continue;
    out.U64(entry.begin.writer.value());
    out.Varint(entry.count.value());
    out.Varint(entry.cleared.value());
  }
  return HashBytes(bytes, 0);
}

const std::string* Item::RealResult(UnixMs now) const {
  const uint64_t state = CountedState(now);
  for (const CounterEntry& entry : counter_entries_) {
    if (entry.real && entry.real->state == state) return &entry.real->result;
  }
  return nullptr;
}

double Item::RealSum(double base) const {
  for (const CounterEntry& entry : counter_entries_) {
    if (!entry.live()) continue;
    double added =
        entry.real ? std::bit_cast<double>(entry.sum) : static_cast<double>(entry.value());
    if (entry.real && entry.cleared > entry.real->from)
      added -= std::bit_cast<double>(entry.cleared_sum);
    // Of two opposite infinities the first stays.
    if (!std::isnan(base + added)) base += added;
  }
  return base;
}

std::string Item::RealText(UnixMs now) const {
  if (const std::string* const result = RealResult(now)) return *result;
  const Version* const winner = Winner(now);
  if (winner == nullptr) return DecimalOfSum(RealSum(0));
  const std::string& text = winner->bytes;
  char* end = nullptr;
  const double base = std::strtod(text.c_str(), &end);
  const bool is_number = MayBeNumber(text) && end == text.c_str() + text.size();
  return is_number ? DecimalOfSum(RealSum(base)) : text;
}

std::string Item::Score(UnixMs now) const {
  const Version* const winner = Winner(now);
  std::string bytes = winner == nullptr ? std::string() : winner->bytes;
  if (!HasRealIncrements()) return bytes;
  if (const std::string* const result = RealResult(now)) return *result;
  bytes.resize(sizeof(double));
  StoreLe(bytes.data(), RealSum(LoadLe<double>(bytes.data())));
  return bytes;
}

bool MayBeNumber(std::string_view text) {
  if (text.empty() || text[0] > '9' || text.size() > kRealBytesMax) return false;
  const size_t other = text.find_first_not_of("0123456789+-.eE");
  return other == std::string_view::npos ||
         (other <= 2 && (text[other] == 'x' || text[other] == 'X'));
}

}  // namespace torc::available
