#include "command/yield/fiber.h"

#include <sys/mman.h>

#include <boost/context/detail/fcontext.hpp>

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

namespace torc {
namespace {

// Boost's class `fiber` switches stacks by itself as it is made, which sanitizers would not be told.
using boost::context::detail::jump_fcontext;
using boost::context::detail::make_fcontext;
using boost::context::detail::transfer_t;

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
  own_ = make_fcontext(mapping_ + kFiberGuardBytes + stack_bytes_, stack_bytes_,
                       [](transfer_t from) { static_cast<Fiber*>(from.data)->Enter(from.fctx); });
  if (&__tsan_create_fiber != nullptr) own_thread_ = __tsan_create_fiber(0);
}

Fiber::~Fiber() {
  TORC_CHECK(function_ == nullptr, "a paused function runs to its end");
  Resume();
  if (own_thread_ != nullptr) __tsan_destroy_fiber(own_thread_);
  munmap(mapping_, kFiberGuardBytes + stack_bytes_);
}

void Fiber::Enter(void* caller) {
  caller_ = caller;
  AnnounceArrival(nullptr, &caller_bottom_, &caller_bytes_);
  while (function_ != nullptr) {
    function_();
    function_ = nullptr;
    Pause();
  }
  AnnounceSwitch(nullptr, caller_bottom_, caller_bytes_, caller_thread_);
  jump_fcontext(caller_, nullptr);
}

bool Fiber::Resume() {
  void* kept = nullptr;
  if (own_thread_ != nullptr) caller_thread_ = __tsan_get_current_fiber();
  AnnounceSwitch(&kept, mapping_ + kFiberGuardBytes, stack_bytes_, own_thread_);
  own_ = jump_fcontext(own_, this).fctx;
  AnnounceArrival(kept, nullptr, nullptr);
  return function_ == nullptr;
}

void Fiber::Pause() {
  void* kept = nullptr;
  AnnounceSwitch(&kept, caller_bottom_, caller_bytes_, caller_thread_);
  caller_ = jump_fcontext(caller_, nullptr).fctx;
  AnnounceArrival(kept, &caller_bottom_, &caller_bytes_);
}

}  // namespace torc
