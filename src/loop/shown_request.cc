#include "loop/shown_request.h"

#include <cstddef>

#include "base/user_data.h"
#include "host/secret_words.h"

namespace torc {
namespace {

constexpr size_t kBytesMax = 80;

}  // namespace

std::string ShownRequest(std::string_view bytes) {
  const std::string_view begin = bytes.substr(0, kBytesMax);
  return MayPrecedeSecret(begin) ? "(redacted)" : ShownData(begin);
}

}  // namespace torc
