#pragma once

// Stemmer: reduces words to their stems with the Snowball algorithms.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

struct sb_stemmer;

namespace torc {

// Not thread-safe. Costs nothing until it is used.
class Stemmer {
 public:
  static constexpr size_t kWordBytesMin = 4;    // a shorter word is its own stem
  static constexpr size_t kWordBytesMax = 128;  // a longer one has none

  Stemmer() = default;
  ~Stemmer();
  Stemmer(const Stemmer&) = delete;
  Stemmer& operator=(const Stemmer&) = delete;

  // `word` is normalized. Empty if it has no stem in this language; else valid until the next call.
  std::string_view Stem(std::string_view word, std::string_view language);

 private:
  // Null if the language has no algorithm.
  sb_stemmer* AlgorithmOf(std::string_view language);

  struct Opened {
    std::string_view language;
    sb_stemmer* algorithm;  // owned
  };
  std::vector<Opened> opened_;
  std::string short_word_;
};

}  // namespace torc
