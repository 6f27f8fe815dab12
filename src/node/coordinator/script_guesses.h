#pragma once

// ScriptGuesses: what the calls of a script will probably reply (script_driver.h), from its last run.
// A number that has grown since the run before is taken for a counter, such as the id of a job, and is
// expected to be one higher.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace torc::cluster {

class ScriptGuesses {
 public:
  // Calls from this place on are not remembered, nor longer replies.
  static constexpr size_t kCallsMax = 64;
  static constexpr size_t kReplyBytesMax = 256;

  struct Reply {
    size_t command = 0;  // Command::index
    std::string_view bytes;
  };
  // `script`: a hash of it.
  void Remember(uint64_t script, const std::vector<Reply>& replies);
  // For the script's call at that place. Empty if there is none.
  std::string_view Guess(uint64_t script, size_t place, size_t command) const;

 private:
  struct Known {
    size_t command = 0;
    std::string last{};
    std::string next{};  // empty: the same
  };

  std::map<uint64_t, std::vector<Known>> scripts_;
};

}  // namespace torc::cluster
