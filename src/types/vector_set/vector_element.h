#pragma once

// VectorElement: one element of a vector set, as one block that never changes. The set's tree, its
// copies and its graph share it, so a vector is stored once.
//
//     | counts, length and range (24 bytes) | record (vector_space.h) | name | attributes |

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <new>
#include <string_view>

#include "base/memory.h"
#include "base/share_count.h"

namespace torc {

// A vector as a set keeps it: its direction, which searches compare, and what restores the rest.
struct CodedVector {
  std::string_view record;
  float length = 1;
  float range = 0;  // Q8: the component of the direction that 127 stands for
};

class VectorElement {
 public:
  // Of a name, and of the attributes.
  static constexpr size_t kTextBytesMax = size_t{512} << 20;

  // The caller has the only reference. Empty attributes are none.
  static const VectorElement* New(std::string_view name, const CodedVector& vector,
                                  std::string_view attributes) {
    const size_t bytes = vector.record.size() + name.size() + attributes.size();
    auto* const element = new (Allocate(sizeof(VectorElement) + bytes)) VectorElement;
    element->record_bytes_ = static_cast<uint32_t>(vector.record.size());
    element->name_bytes_ = static_cast<uint32_t>(name.size());
    element->attributes_bytes_ = static_cast<uint32_t>(attributes.size());
    element->length_ = vector.length;
    element->range_ = vector.range;
    char* at = reinterpret_cast<char*>(element + 1);
    for (const std::string_view part : {vector.record, name, attributes}) {
      at = std::copy(part.begin(), part.end(), at);
    }
    return element;
  }
  static const VectorElement* OfRecord(const char* record) {
    return reinterpret_cast<const VectorElement*>(record) - 1;
  }
  void Retain() const { ShareCount::Add(refs_); }
  void Release() const {
    if (ShareCount::Drop(refs_)) Free(const_cast<VectorElement*>(this));
  }

  const char* record() const { return reinterpret_cast<const char*>(this + 1); }
  CodedVector vector() const { return {{record(), record_bytes_}, length_, range_}; }
  std::string_view name() const { return {record() + record_bytes_, name_bytes_}; }
  std::string_view attributes() const {
    return {record() + record_bytes_ + name_bytes_, attributes_bytes_};
  }
  size_t size_bytes() const {
    return sizeof(VectorElement) + record_bytes_ + name_bytes_ + attributes_bytes_;
  }

 private:
  mutable uint32_t refs_ = 1;
  uint32_t record_bytes_;
  uint32_t name_bytes_;
  uint32_t attributes_bytes_;
  float length_;
  float range_;
};

}  // namespace torc
