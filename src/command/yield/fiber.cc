#include "command/yield/fiber.h"

#include <sys/mman.h>

#include <cstdint>

#include "base/check.h"

// Null unless the sanitizer is linked.
// NOLINTBEGIN(bugprone-reserved-identifier): the sanitizers' names
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** kept, const void* bottom, size_t bytes);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* kept, const void** bottom, size_t* bytes);
[[gnu::weak]] void* __tsan_get_current_fiber();
[[gnu::weak]] void* __tsan_create_fiber(unsigned flags);
[[gnu::weak]] void __tsan_destroy_fiber(void* fiber);
[[gnu::weak]] void __tsan_switch_to_fiber(void* fiber, unsigned flags);
}
// NOLINTEND(bugprone-reserved-identifier)

// _longjmp without the check of _FORTIFY_SOURCE, which takes another stack for a frame that has returned.
extern "C" [[noreturn]] void JumpToOtherStack(jmp_buf place, int value) noexcept asm("_longjmp");

namespace torc {
namespace {

constexpr size_t kFiberGuardBytes = size_t{64} << 10;

// Inlined, since ThreadSanitizer would see it return on another stack. `kept`: null if for good.
[[gnu::always_inline]] inline void AnnounceSwitch(void** kept, const void* bottom, size_t bytes,
                                                  void* thread) {
  if (&__sanitizer_start_switch_fiber != nullptr)
    __sanitizer_start_switch_fiber(kept, bottom, bytes);
  if (thread != nullptr) __tsan_switch_to_fiber(thread, 0);
}

void AnnounceArrival(void* kept, const void** from_bottom, size_t* from_bytes) {
  if (&__sanitizer_finish_switch_fiber != nullptr)
    __sanitizer_finish_switch_fiber(kept, from_bottom, from_bytes);
}

}  // namespace

Fiber::Fiber(size_t stack_bytes)
    : stack_bytes_(stack_bytes),
      mapping_(
          static_cast<char*>(mmap(nullptr, kFiberGuardBytes + stack_bytes_, PROT_READ | PROT_WRITE,
                                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0))) {
  TORC_CHECK(mapping_ != MAP_FAILED && mprotect(mapping_, kFiberGuardBytes, PROT_NONE) == 0,
             "there is memory for a fiber's stack");
  madvise(mapping_ + kFiberGuardBytes, stack_bytes_, MADV_NOHUGEPAGE);
  getcontext(&own_.context);
  own_.context.uc_stack.ss_sp = mapping_ + kFiberGuardBytes;
  own_.context.uc_stack.ss_size = stack_bytes_;
  // makecontext passes only ints.
  const auto self = static_cast<uint64_t>(reinterpret_cast<uintptr_t>(this));
  makecontext(&own_.context, reinterpret_cast<void (*)()>(&Enter), 2,
              static_cast<unsigned>(self >> 32), static_cast<unsigned>(self));
  if (&__tsan_create_fiber != nullptr) own_thread_ = __tsan_create_fiber(0);
}

Fiber::~Fiber() {
  TORC_CHECK(function_ == nullptr, "a paused function runs to its end");
  Resume();
  if (own_thread_ != nullptr) __tsan_destroy_fiber(own_thread_);
  munmap(mapping_, kFiberGuardBytes + stack_bytes_);
}

void Fiber::Enter(unsigned high, unsigned low) {
  Fiber& fiber = *reinterpret_cast<Fiber*>(static_cast<uintptr_t>(uint64_t{high} << 32 | low));
  AnnounceArrival(nullptr, &fiber.caller_bottom_, &fiber.caller_bytes_);
  while (fiber.function_ != nullptr) {
    fiber.function_();
    fiber.function_ = nullptr;
    fiber.Pause();
  }
  AnnounceSwitch(nullptr, fiber.caller_bottom_, fiber.caller_bytes_, fiber.caller_thread_);
  if (fiber.caller_.has_jump) JumpToOtherStack(fiber.caller_.jump, 1);
  setcontext(&fiber.caller_.context);
}

[[gnu::noinline]] void Fiber::Jump(Place* from, Place* to) {
  from->has_jump = true;
  if (_setjmp(from->jump) != 0) return;
  if (to->has_jump) JumpToOtherStack(to->jump, 1);
  setcontext(&to->context);
}

// swapcontext takes a system call for the signal mask, but only this can sanitizers follow. Inlined as
// AnnounceSwitch is.
[[gnu::always_inline]] inline void Fiber::Switch(Place* from, Place* to) {
  if (&__sanitizer_start_switch_fiber == nullptr && &__tsan_create_fiber == nullptr)
    return Jump(from, to);
  swapcontext(&from->context, &to->context);
}

bool Fiber::Resume() {
  void* kept = nullptr;
  if (own_thread_ != nullptr) caller_thread_ = __tsan_get_current_fiber();
  AnnounceSwitch(&kept, mapping_ + kFiberGuardBytes, stack_bytes_, own_thread_);
  Switch(&caller_, &own_);
  AnnounceArrival(kept, nullptr, nullptr);
  return function_ == nullptr;
}

void Fiber::Pause() {
  void* kept = nullptr;
  AnnounceSwitch(&kept, caller_bottom_, caller_bytes_, caller_thread_);
  Switch(&own_, &caller_);
  AnnounceArrival(kept, &caller_bottom_, &caller_bytes_);
}

}  // namespace torc
