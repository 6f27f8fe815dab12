#include "net/hello_queue.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "net/clock.h"
#include "net/stream_state.h"

namespace torc {

void HelloQueue::Add(StreamState* stream, std::string_view ciphertext) {
  constexpr size_t kHelloBytesMax = size_t{64} << 10;
  if (stream->hello == nullptr) stream->hello = &hellos_.emplace_back(stream, MonotonicNow());
  stream->hello->ciphertext.Append(ciphertext);
  if (stream->hello->ciphertext.size() > kHelloBytesMax)
    stream->End({.error = "the TLS hello is too long"});
}

void HelloQueue::AnswerSome() {
  constexpr int64_t kSliceUsMax = 10'000;
  const MonoUs began = MonotonicNow();
  // The loop does not sleep while any are left, so it has spent this time on others.
  const int64_t slice_us = std::min(began - left_at_.value_or(began), kSliceUsMax);
  do {
    AnswerOldest();
  } while (!empty() && MonotonicNow() - began < slice_us);
  left_at_ = empty() ? std::nullopt : std::optional(MonotonicNow());
}

void HelloQueue::AnswerOldest() {
  const Hello hello = std::move(hellos_.front());
  hellos_.pop_front();
  StreamState* const stream = hello.stream;
  if (stream == nullptr) return;
  stream->hello = nullptr;
  stream->hello_waited_us += MonotonicNow() - hello.arrived_at;
  if (!stream->ended) stream->OnCiphertext(hello.ciphertext.view());
}

}  // namespace torc
