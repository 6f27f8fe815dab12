#pragma once

// Fiber: a stack of its own for a function that pauses, and later goes on where it was.

#include <ucontext.h>

#include <cstddef>
#include <functional>

namespace torc {

class Fiber {
 public:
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
  static void Enter(unsigned high, unsigned low);

  size_t stack_bytes_;
  char* mapping_;
  ucontext_t own_{};
  ucontext_t caller_{};
  std::function<void()> function_;
  // What sanitizers keep of the two stacks.
  const void* caller_bottom_ = nullptr;
  size_t caller_bytes_ = 0;
  void* own_thread_ = nullptr;
  void* caller_thread_ = nullptr;
};

}  // namespace torc
