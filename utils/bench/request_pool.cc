#include "request_pool.h"

#include <algorithm>

#include "base/text.h"

namespace torc::bench {
namespace {

constexpr size_t kRequestsMin = 1024;
constexpr std::string_view kDigits = "000000000000";

void Replace(std::string& text, std::string_view token, std::string_view with) {
  for (size_t at = text.find(token); at != std::string::npos;
       at = text.find(token, at + with.size())) {
    text.replace(at, token.size(), with);
  }
}

std::vector<std::string> Words(std::string_view line) {
  std::vector<std::string> words;
  for (const std::string_view word : Split(line, ' ')) {
    if (!word.empty()) words.emplace_back(word);
  }
  return words;
}

std::vector<uint64_t> NumbersInSlots(const RequestPoolOptions& options) {
  std::vector<uint64_t> numbers;
  if (options.slots.none()) return numbers;
  for (uint64_t number = 0; number < options.key_count; ++number) {
    const std::string key = Format("key:%012llu", static_cast<unsigned long long>(number));
    if (options.slots[KeySlot(key).value()]) numbers.push_back(number);
  }
  return numbers;
}

}  // namespace

RequestPool::RequestPool(const RequestPoolOptions& options)
    : key_count_(options.key_count),
      in_slots_(NumbersInSlots(options)),
      choice_count_(options.slots.any() ? in_slots_.size() : key_count_),
      order_(options.order),
      next_key_(options.first_key),
      rng_(options.seed) {
  std::vector<std::string_view> bag;
  for (const WeightedTemplate& entry : options.mix) bag.insert(bag.end(), entry.weight, entry.line);
  const size_t rounds = kRequestsMin / std::min(bag.size(), kRequestsMin) + 1;
  size_t requests = std::max(bag.size() * rounds, options.batch_max);
  for (size_t i = 0; i < requests; ++i) {
    if (i % bag.size() == 0 && !options.in_turn) {
      for (size_t j = bag.size(); j > 1; --j) std::swap(bag[j - 1], bag[rng_.Below(j)]);
    }
    request_at_.push_back(bytes_.size());
    first_digits_.push_back(digits_end_.size());
    options.http ? AppendHttpGet() : Append(bag[i % bag.size()], options.value_bytes);
  }
  request_at_.push_back(bytes_.size());
  first_digits_.push_back(digits_end_.size());
}

void RequestPool::Append(std::string_view line, size_t value_bytes) {
  const std::vector<std::string> words = Words(line);
  bytes_ += "*" + std::to_string(words.size()) + "\r\n";
  for (std::string word : words) {
    Replace(word, "__value__", std::string(value_bytes, 'x'));
    Replace(word, "__key__", std::string("key:").append(kDigits));
    Replace(word, "__number__", std::string(kDigits));
    Replace(word, "__ctr__", std::string("ctr:").append(kDigits));
    bytes_ += "$" + std::to_string(word.size()) + "\r\n";
    for (size_t at = word.find(kDigits); at != std::string::npos;
         at = word.find(kDigits, at + kDigits.size())) {
      digits_end_.push_back(bytes_.size() + at + kDigits.size());
    }
    bytes_ += word + "\r\n";
  }
}

void RequestPool::AppendHttpGet() {
  bytes_.append("GET /v1/keys/key:").append(kDigits);
  digits_end_.push_back(bytes_.size());
  bytes_ += " HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
}

bool RequestPool::WrapsAt(size_t count) const {
  return next_request_ + count > request_at_.size() - 1;
}

std::string_view RequestPool::Take(size_t count) {
  if (WrapsAt(count)) next_request_ = 0;
  const size_t first = next_request_;
  next_request_ += count;
  for (size_t i = first_digits_[first]; i < first_digits_[next_request_]; ++i) {
    WriteKey(&bytes_[digits_end_[i] - 1]);
  }
  const size_t begin = request_at_[first];
  return std::string_view(bytes_).substr(begin, request_at_[next_request_] - begin);
}

// Digits above the largest key number are zero from the start and stay so.
void RequestPool::WriteKey(char* last_digit) {
  uint64_t key = NextKey();
  for (uint64_t limit = key_count_ - 1;; limit /= 10) {
    *last_digit-- = static_cast<char>('0' + key % 10);
    key /= 10;
    if (limit < 10) return;
  }
}

uint64_t RequestPool::NextKey() {
  const uint64_t choice = order_ == KeyOrder::kRandom ? rng_.Below(choice_count_) : next_key_;
  next_key_ = next_key_ + 1 == choice_count_ ? 0 : next_key_ + 1;
  return in_slots_.empty() ? choice : in_slots_[choice];
}

}  // namespace torc::bench
