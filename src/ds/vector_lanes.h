#pragma once

// Loops over many bytes, written once with the compiler's vectors.

#include <cstddef>

// The function is compiled for each generation of amd64, and the loader picks one. arm64 always has
// vectors. A sanitizer is not ready yet when the loader picks.
#if defined(__x86_64__) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__) && \
    !defined(__clang__)
#define TORC_VECTORISED [[gnu::target_clones("arch=x86-64-v4", "arch=x86-64-v3", "default")]]
#else
#define TORC_VECTORISED
#endif

namespace torc {

template <class Scalar, size_t kBytes>
struct LanesOf {
  typedef Scalar Type __attribute__((vector_size(kBytes)));  // g++ ignores this on an alias
};
// Pass them by reference: how they are passed by value depends on the instruction set.
template <class Scalar, size_t kBytes>
using Lanes = typename LanesOf<Scalar, kBytes>::Type;

}  // namespace torc
