#pragma once

// ValueSamples: values of one family of keys, from which a dictionary is made.

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "store/packing/dictionary.h"

namespace torc {

class ValueSamples {
 public:
  // The keys that begin with a prefix, and their part of the sampled bytes.
  struct Branch {
    std::string prefix;
    double share = 0;
  };

  // `family_bytes`: the length of the prefix that all keys share.
  void Add(std::string_view key, size_t family_bytes, std::string_view text);
  // So many bytes are wanted in all, and later perhaps more, up to `bytes_max`. Keeps Add from copying megabytes.
  void Expect(size_t bytes, size_t bytes_max);
  size_t size_bytes() const { return texts_.size(); }

  // The first samples as they are. That takes microseconds, and packs a sixth worse than a trained one.
  DictionaryRef Draft() const;
  // Takes up to half a second. Returns no dictionary if the values do not gain from one.
  DictionaryRef Train(size_t dictionary_bytes) const;
  // The shortest prefixes that set a part of the samples apart, of at least this share.
  std::vector<Branch> Branches(double share_min) const;

 private:
  Buffer texts_;  // as a Buffer it evicts no key (base/memory.h)
  std::vector<size_t> sizes_;
  std::map<std::string, size_t, std::less<>> bytes_by_prefix_;
};

}  // namespace torc
