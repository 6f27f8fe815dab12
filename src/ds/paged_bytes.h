#pragma once

// PagedBytes: an array of bytes in reference-counted pages, for values that are written at random
// places: the bits of a Bloom filter, the counters of a sketch.
//
//   root ──► branch ──► page  page  (null)  page …      32 links a branch, 4 KiB a page
//
// - A page exists once something other than zeros is written to it, so a large array is made in
//   O(1). The last page, or the only one, takes no more than its bytes.
// - A copy is O(1): both share the root. Whoever writes copies the shared nodes on the way to the
//   page first.
// - Reading or writing a few bytes takes one step for each level: four for 512 MB.
//
// Considered and refused: one block (a write during a snapshot would copy all of it), and a CowTree
// of pages (a leaf of 512 bytes for the smallest value, and a search by weights for each bit).

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace torc {

class PagedBytes {
 public:
  static constexpr size_t kPageBytes = 4088;  // 4 KiB with the page's header

  PagedBytes() = default;
  // So many zeros.
  explicit PagedBytes(uint64_t size_bytes) { Resize(size_bytes); }
  PagedBytes(const PagedBytes& other);
  PagedBytes(PagedBytes&& other) noexcept { Swap(other); }
  PagedBytes& operator=(PagedBytes other) noexcept {
    Swap(other);
    return *this;
  }
  ~PagedBytes() { Unref(root_, height_); }

  uint64_t size() const { return size_; }
  // Memory of the pages and branches, those shared with copies included.
  size_t allocated_bytes() const { return allocated_bytes_; }

  // New bytes are zeros. Growing is O(1); shrinking frees no page.
  void Resize(uint64_t size_bytes);
  // The ranges of these three must lie within the array.
  void Read(uint64_t offset, char* to, size_t count) const;
  void Write(uint64_t offset, std::string_view bytes);
  bool IsZero(uint64_t offset, uint64_t count) const;

  // Lets go of about so many nodes, and returns whether any are left. After it only this and the
  // destructor may be called.
  bool FreeSome(size_t nodes_max);

 private:
  struct Node;
  struct Branch;

  void Swap(PagedBytes& other) noexcept;
  static void Unref(Node* node, int level);
  // What is stored of a page; its other bytes are zeros.
  std::string_view Stored(uint64_t page) const;
  // The page's bytes, for writing up to the end of the array.
  char* Own(uint64_t page);
  Branch* OwnBranch(Node** link, int level);
  // Calls visit(page, offset in it, count) for each piece of a range.
  template <typename Visit>
  void ForEachPiece(uint64_t offset, uint64_t count, const Visit& visit) const;

  Node* root_ = nullptr;
  uint64_t size_ = 0;
  size_t allocated_bytes_ = 0;
  int height_ = 0;  // levels of branches
};

}  // namespace torc
