#pragma once

// VectorIndex: the vectors of one field in one shard.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/pace.h"
#include "types/search/vectors/vector_options.h"

namespace torc {

// The bytes of a vector with these elements; nothing if one does not fit the type, or if they are
// not as many as the field has dimensions.
std::optional<std::string> EncodeVector(std::span<const double> elements,
                                        const VectorOptions& options);

class HnswGraph;
class HnswUpkeep;
class VectorSlots;

class VectorIndex {
 public:
  using Handle = uint32_t;
  struct Neighbour {
    uint32_t document;
    double distance;  // squared for L2; 1 less the product or the cosine for the others. Never NaN
  };
  // Whether a document may be among the results. An empty function passes all.
  using Filter = std::function<bool(uint32_t document)>;

  explicit VectorIndex(const VectorOptions& options);
  ~VectorIndex();

  // `bytes` has the field's length. The next search finds it. Both take a few microseconds.
  Handle Add(uint32_t document, std::string_view bytes);
  void Remove(Handle handle);
  // Some 100 microseconds of linking and unlinking, or of freeing pages once the index is empty;
  // true if there is more.
  bool Work();
  // Frees about as much; true if there is more. After it only this and the destructor may be called.
  bool FreeSome();

  // A query's bytes, as the next three take them.
  std::string Prepare(std::string_view bytes) const;
  double Distance(std::string_view prepared, Handle handle) const;
  // These return each document once, with its nearest vector, the nearest first. While they pause,
  // vectors may be linked, and those that the filter refuses added or removed; the index does not get
  // empty. Nearest returns fewer than `count` only if no more pass.
  // An `ef` or `epsilon` of 0 stands for the field's.
  std::vector<Neighbour> Nearest(std::string_view prepared, uint64_t count, uint32_t ef,
                                 const Filter& filter, Pace& pace) const;
  std::vector<Neighbour> Within(std::string_view prepared, double radius, double epsilon,
                                const Filter& filter, Pace& pace) const;

  size_t size() const;
  size_t unlinked_count() const;  // searched one by one, until Work has linked them
  size_t allocated_bytes() const;
  // Its parts, for vector sets, which show their links and lend their records.
  VectorSlots& slots() const;
  const HnswGraph& graph() const;
  HnswUpkeep& upkeep() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace torc
