#pragma once

// SharedBytes: bytes that nobody changes any more. A copy is one more owner of the same block, on
// whatever thread, so what goes to a log, to several peers and to a store is in memory once.

#include <concepts>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/prefetch.h"

namespace torc {

class SharedBytes {
 public:
  SharedBytes() = default;
  // Copies the bytes.
  template <std::convertible_to<std::string_view> Text>
  requires(!std::same_as<Text, SharedBytes>)
      SharedBytes(const Text& bytes)  // NOLINT(google-explicit-constructor): wherever text is given
      : block_(Copy(bytes)) {}
  SharedBytes(const SharedBytes& other) : block_(other.block_) { Own(); }
  SharedBytes(SharedBytes&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
  SharedBytes& operator=(SharedBytes other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~SharedBytes() {
    if (block_ != nullptr) Disown();
  }

  operator std::string_view() const { return view(); }  // NOLINT(google-explicit-constructor)
  std::string_view view() const {
    return block_ == nullptr
               ? std::string_view()
               : std::string_view(reinterpret_cast<const char*>(block_ + 1), block_->size);
  }
  size_t size() const { return block_ == nullptr ? 0 : block_->size; }
  bool empty() const { return block_ == nullptr; }
  // Brings the first of them towards the cache.
  void Prefetch() const {
    if (block_ != nullptr) PrefetchBytes(block_, 128);
  }

  template <std::convertible_to<std::string_view> Text>
  friend bool operator==(const SharedBytes& bytes, const Text& other) {
    return bytes.view() == std::string_view(other);
  }

 private:
  struct Block {
    uint64_t owners;
    uint64_t size;
  };
  static Block* Copy(std::string_view bytes);  // null for no bytes
  void Own() const;
  void Disown();

  Block* block_ = nullptr;
};

}  // namespace torc
