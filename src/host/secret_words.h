#pragma once

// Where the log shows a request that no handler has redacted, it goes by the request's words. These
// stay the same when CONFIG, ACL, HELLO or MIGRATE is renamed, or wrapped in another command.

#include <initializer_list>
#include <string_view>

#include "base/glob.h"

namespace torc {

// Whether `text` has a word that a password or key may follow. Errs towards true.
// Async-signal-safe.
inline bool MayPrecedeSecret(std::string_view text) {
  for (const std::string_view word :
       {"*auth*", "*pass*", "*acl*", "*setuser*", "*secret*", "*key-command*"}) {
    if (GlobMatch(word, text, GlobCase::kInsensitive)) return true;
  }
  return false;
}

}  // namespace torc
