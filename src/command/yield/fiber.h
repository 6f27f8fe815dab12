#pragma once

// Fiber: a stack of its own for a function that pauses, and later goes on where it was.

#include <cstddef>
#include <functional>

namespace torc {

class Fiber {
 public:
  // As much as a thread has: a script's values nest 3,000 deep.
  static constexpr size_t kThreadStackBytes = size_t{8} << 20;

  // Pages of the stack are taken only as they are used.
  explicit Fiber(size_t stack_bytes);
  // No function is paused on it.
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // The next Resume calls it.
  void Begin(std::function<void()> function) { function_ = std::move(function); }
  // Runs the function until it pauses, or returns: then true.
  bool Resume();
  // From within the function.
  void Pause();

 private:
  void Enter(void* caller);

  size_t stack_bytes_;
  char* mapping_;
  // Where each of the two stacks goes on, as Boost.Context keeps it.
  void* own_ = nullptr;
  void* caller_ = nullptr;
  std::function<void()> function_;
  // What sanitizers keep of the two stacks.
  const void* caller_bottom_ = nullptr;
  size_t caller_bytes_ = 0;
  void* own_thread_ = nullptr;
  void* caller_thread_ = nullptr;
};

}  // namespace torc
