#include "ds/paged_bytes.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <new>
#include <utility>

#include "base/check.h"
#include "base/memory.h"
#include "base/share_count.h"

namespace torc {
namespace {

constexpr int kPageLinkBits = 5;
constexpr size_t kPageLinks = size_t{1} << kPageLinkBits;

// Which link of a branch at this level leads to the page. Pages are at level 0.
size_t PageLinkOf(uint64_t page, int level) {
  return (page >> (kPageLinkBits * (level - 1))) % kPageLinks;
}

bool AreZeros(std::string_view bytes) {
  return bytes.empty() ||
         (bytes[0] == 0 && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

}  // namespace

// A page's bytes follow this header.
struct PagedBytes::Node {
  uint32_t refs = 1;
  uint32_t capacity = 0;  // of a page
  char* bytes() { return reinterpret_cast<char*>(this + 1); }
};

struct PagedBytes::Branch : Node {
  std::array<Node*, kPageLinks> links{};
};

PagedBytes::PagedBytes(const PagedBytes& other)
    : root_(other.root_),
      size_(other.size_),
      allocated_bytes_(other.allocated_bytes_),
      height_(other.height_) {
  if (root_ != nullptr) ShareCount::Add(root_->refs);
}

void PagedBytes::Swap(PagedBytes& other) noexcept {
  std::swap(root_, other.root_);
  std::swap(size_, other.size_);
  std::swap(allocated_bytes_, other.allocated_bytes_);
  std::swap(height_, other.height_);
}

void PagedBytes::Unref(Node* node, int level) {
  if (node == nullptr || !ShareCount::Drop(node->refs)) return;
  if (level > 0) {
    for (Node* const child : static_cast<Branch*>(node)->links) Unref(child, level - 1);
  }
  Free(node);
}

template <typename Visit>
void PagedBytes::ForEachPiece(uint64_t offset, uint64_t count, const Visit& visit) const {
  TORC_CHECK(offset <= size_ && count <= size_ - offset, "a range lies within its array");
  while (count > 0) {
    const size_t at = offset % kPageBytes;
    const size_t piece = std::min<uint64_t>(count, kPageBytes - at);
    visit(offset / kPageBytes, at, piece);
    offset += piece;
    count -= piece;
  }
}

std::string_view PagedBytes::Stored(uint64_t page) const {
  Node* node = root_;
  for (int level = height_; level > 0 && node != nullptr; --level)
    node = static_cast<Branch*>(node)->links[PageLinkOf(page, level)];
  return node == nullptr ? std::string_view() : std::string_view(node->bytes(), node->capacity);
}

PagedBytes::Branch* PagedBytes::OwnBranch(Node** link, int level) {
  auto* const old = static_cast<Branch*>(*link);
  if (old != nullptr && ShareCount::IsOne(old->refs)) return old;
  auto* const own = new (Allocate(sizeof(Branch))) Branch;
  *link = own;
  if (old == nullptr) {
    allocated_bytes_ += AllocationSize(sizeof(Branch));
    return own;
  }
  own->links = old->links;
  for (Node* const child : own->links) {
    if (child != nullptr) ShareCount::Add(child->refs);
  }
  Unref(old, level);
  return own;
}

char* PagedBytes::Own(uint64_t page) {
  Node** link = &root_;
  for (int level = height_; level > 0; --level)
    link = &OwnBranch(link, level)->links[PageLinkOf(page, level)];
  Node* const old = *link;
  const size_t had = old == nullptr ? 0 : old->capacity;
  const size_t needed = std::min<uint64_t>(kPageBytes, size_ - page * kPageBytes);
  if (had >= needed && ShareCount::IsOne(old->refs)) return old->bytes();
  const size_t block_bytes = AllocationSize(sizeof(Node) + std::max(had, needed));
  auto* const own = new (Allocate(block_bytes)) Node;
  own->capacity = static_cast<uint32_t>(block_bytes - sizeof(Node));
  if (old != nullptr) std::memcpy(own->bytes(), old->bytes(), had);
  std::memset(own->bytes() + had, 0, own->capacity - had);
  allocated_bytes_ += block_bytes - (old == nullptr ? 0 : sizeof(Node) + had);
  Unref(old, 0);
  *link = own;
  return own->bytes();
}

void PagedBytes::Resize(uint64_t size_bytes) {
  if (size_bytes < size_) {
    ForEachPiece(size_bytes, size_ - size_bytes, [this](uint64_t page, size_t at, size_t count) {
      if (Stored(page).size() > at) std::memset(Own(page) + at, 0, count);
    });
  }
  size_ = size_bytes;
  while (size_ > uint64_t{kPageBytes} << (kPageLinkBits * height_)) {
    ++height_;
    if (Node* const below = std::exchange(root_, nullptr))
      OwnBranch(&root_, height_)->links[0] = below;
  }
}

void PagedBytes::Read(uint64_t offset, char* to, size_t count) const {
  ForEachPiece(offset, count, [&](uint64_t page, size_t at, size_t piece) {
    const std::string_view stored = Stored(page);
    const size_t copied = at < stored.size() ? stored.copy(to, piece, at) : 0;
    if (copied < piece) std::memset(to + copied, 0, piece - copied);
    to += piece;
  });
}

void PagedBytes::Write(uint64_t offset, std::string_view bytes) {
  ForEachPiece(offset, bytes.size(), [&](uint64_t page, size_t at, size_t count) {
    const std::string_view piece = bytes.substr(0, count);
    bytes.remove_prefix(count);
    if (!AreZeros(piece) || Stored(page).size() > at) piece.copy(Own(page) + at, count);
  });
}

bool PagedBytes::IsZero(uint64_t offset, uint64_t count) const {
  bool is_zero = true;
  ForEachPiece(offset, count, [&](uint64_t page, size_t at, size_t piece) {
    if (!is_zero) return;
    const std::string_view stored = Stored(page);
    is_zero = at >= stored.size() || AreZeros(stored.substr(at, piece));
  });
  return is_zero;
}

bool PagedBytes::FreeSome(size_t nodes_max) {
  for (; root_ != nullptr && nodes_max > 0; --nodes_max) {
    // Down to a page, a shared branch or an empty one.
    Node** link = &root_;
    int level = height_;
    for (; level > 0 && ShareCount::IsOne((*link)->refs); --level) {
      auto& links = static_cast<Branch*>(*link)->links;
      const auto child = std::ranges::find_if(links, [](Node* node) { return node != nullptr; });
      if (child == links.end()) break;
      link = &*child;
    }
    Unref(std::exchange(*link, nullptr), level);
  }
  return root_ != nullptr;
}

}  // namespace torc
