#include "net/thread_start.h"

#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>

#include <cstddef>

namespace torc {
namespace {

// Its pages take no memory until a handler runs.
class SignalStack {
 public:
  SignalStack() {
    stack_t stack{};
    // A sanitizer brings its own, and unmaps whichever it finds when the thread ends.
    if (sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) return;
    mapping_ = mmap(nullptr, kBytes, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (mapping_ == MAP_FAILED) return;
    stack = {.ss_sp = mapping_, .ss_flags = 0, .ss_size = kBytes};
    sigaltstack(&stack, nullptr);
  }
  ~SignalStack() {
    if (mapping_ == MAP_FAILED) return;
    const stack_t none = {.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    if (sigaltstack(&none, nullptr) == 0) munmap(mapping_, kBytes);
  }
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  // For the registers that the kernel saves, some 12 KB with AMX, and for the unwinder.
  static constexpr size_t kBytes = size_t{128} << 10;

  void* mapping_ = MAP_FAILED;
};

}  // namespace

void UseSignalStack() {
  thread_local const SignalStack stack;
}

void BeginThread(const char* name) {
  pthread_setname_np(pthread_self(), name);
  UseSignalStack();
}

}  // namespace torc
