#include "base/shared_bytes.h"

#include <cstring>
#include <new>

#include "base/share_count.h"

namespace torc {

SharedBytes::Block* SharedBytes::Copy(std::string_view bytes) {
  if (bytes.empty()) return nullptr;
  Block* const block = new (::operator new(sizeof(Block) + bytes.size())) Block{1, bytes.size()};
  std::memcpy(block + 1, bytes.data(), bytes.size());
  return block;
}

void SharedBytes::Own() const {
  if (block_ != nullptr) ShareCount::Add(block_->owners);
}

void SharedBytes::Disown() {
  if (ShareCount::Drop(block_->owners)) ::operator delete(block_);
}

}  // namespace torc
