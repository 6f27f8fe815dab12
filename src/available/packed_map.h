#pragma once

// PackedMap: a sorted map of byte strings that takes a few bytes for each beyond its value. Records lie
// in blocks of some hundred bytes, and a name leaves out what it shares with the one before it.
//
//   record: varint shared bytes, 0 in a block's first · blob rest of the name · blob value

#include <absl/container/btree_set.h>
#include <absl/functional/function_ref.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace torc::available {

class PackedMap {
 public:
  // It keeps its address as long as it has a record.
  using Block = std::string;

 private:
  // The beginning of a name in big-endian words, filled with zeros.
  using Head = std::array<uint64_t, 4>;
  struct Sought {
    explicit Sought(std::string_view given);
    std::string_view name;
    Head head{};
  };
  // A block with the head of its first name, so that a search rarely reads others than its own.
  struct Headed {
    explicit Headed(std::unique_ptr<Block> given) : block(std::move(given)) { Renew(); }
    void Renew() const { head = Sought(FirstName()).head; }
    std::string_view FirstName() const;
    int Compare(const Sought& sought) const;

    std::unique_ptr<Block> block;
    mutable Head head{};
  };
  struct ByFirstName {
    using is_transparent = void;
    bool operator()(const Headed& a, const Headed& b) const {
      return a.Compare(Sought(b.FirstName())) < 0;
    }
    bool operator()(const Headed& a, const Sought& b) const { return a.Compare(b) < 0; }
    bool operator()(const Sought& a, const Headed& b) const { return b.Compare(a) > 0; }
  };
  using Blocks = absl::btree_set<Headed, ByFirstName>;

 public:
  // Where a name is, or would be. Any change of the map invalidates it.
  struct Place {
    Blocks::const_iterator block;
    size_t offset = 0;
    size_t shared_before = 0;  // bytes that the name shares with the record before the offset
    size_t shared_after = 0;   // and with the one at it
    bool is_found = false;
    std::string_view value{};
  };
  // Returns whether the walk goes on.
  using Visit =
      absl::FunctionRef<bool(std::string_view name, std::string_view value, const Block&)>;
  // `from` is null for a new record.
  using OnMoved =
      absl::FunctionRef<void(std::string_view name, const Block* from, const Block* to)>;

  Place Find(std::string_view name) const;
  // `value` must not view the map.
  void Put(const Place& place, std::string_view name, std::string_view value, OnMoved on_moved);
  // The name must have been found.
  void Erase(const Place& place, std::string_view name);
  // Visits the records from `first` on whose names begin with its first `prefix_bytes`, in order.
  void ForEachFrom(std::string_view first, size_t prefix_bytes, Visit visit) const;
  static void ForEachIn(const Block& block, Visit visit);
  size_t size() const { return size_; }

  // --- The steps of a prefetch
  void PrefetchFirst() const;
  // Null if the map is empty.
  const Block* BlockFor(std::string_view name) const;
  static void Prefetch(const Block& block);

 private:
  Blocks::const_iterator Locate(std::string_view name) const;
  void Split(Block* block, OnMoved on_moved);

  Blocks blocks_;
  size_t size_ = 0;
};

}  // namespace torc::available
