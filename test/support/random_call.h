#pragma once

// Random calls of any command, made from its syntax: so a test over "every command" knows commands
// that are written after it. Most calls succeed on the sample keys of call_words.h.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "command/spec/command_registry.h"
#include "command/spec/doc_syntax.h"

namespace torc {

struct RandomCall {
  std::vector<std::string> words;
  std::vector<size_t> keys;  // positions of what the syntax calls keys
  std::vector<std::string_view> argv() const { return {words.begin(), words.end()}; }
};

class CallGenerator {
 public:
  // kExtreme adds numbers at the limits of their types, long words and long lists.
  enum class Values : uint8_t { kPlain, kExtreme };

  // Keys are drawn from `keys`, mostly from those that end in the name of the command's sample key.
  CallGenerator(uint64_t seed, std::vector<std::string> keys, Values values = Values::kPlain)
      : rng_(seed), keys_(std::move(keys)), values_(values) {}
  RandomCall Next(const Command& command);
  Rng& rng() { return rng_; }
  const std::string& AnyKey() { return keys_[rng_.Below(keys_.size())]; }

 private:
  void Arguments(const std::vector<DocArgument>& arguments);
  bool CountsNext(const DocArgument& argument) const;
  void One(const DocArgument& argument);
  void Value(const DocArgument& argument);
  std::string Key();
  std::vector<std::string> Words(const DocArgument& argument);
  std::string ExtremeWord();
  bool IsExtreme(uint64_t one_in) { return values_ == Values::kExtreme && rng_.Below(one_in) == 0; }

  Rng rng_;
  std::vector<std::string> keys_;
  Values values_;
  std::map<std::string_view, std::vector<size_t>> keys_by_sample_;  // positions in keys_
  std::map<const Command*, std::vector<DocArgument>> syntaxes_;
  Group group_ = Group::kGeneric;
  RandomCall call_;
  size_t counted_ = 0;    // a count was given: so many must follow
  size_t last_keys_ = 0;  // how many keys the last run had: XREAD has as many ids
};

}  // namespace torc
