#pragma once

// The lists of field names that a client has prepared for HIMPORT SET, by the names it gave them.

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace torc {

class FieldSets {
 public:
  // In the place of one that has this name.
  void Put(std::string_view name, std::vector<std::string> fields) {
    Remove(name);
    for (const std::string& field : fields) size_bytes_ += sizeof(std::string) + field.capacity();
    size_bytes_ += kBytesEach + name.size();
    sets_.emplace(name, std::move(fields));
  }
  const std::vector<std::string>* Find(std::string_view name) const {
    const auto at = sets_.find(name);
    return at == sets_.end() ? nullptr : &at->second;
  }
  bool Remove(std::string_view name) {
    const auto at = sets_.find(name);
    if (at == sets_.end()) return false;
    for (const std::string& field : at->second)
      size_bytes_ -= sizeof(std::string) + field.capacity();
    size_bytes_ -= kBytesEach + name.size();
    sets_.erase(at);
    return true;
  }
  size_t count() const { return sets_.size(); }
  size_t size_bytes() const { return size_bytes_; }

 private:
  static constexpr size_t kBytesEach = 128;
  std::map<std::string, std::vector<std::string>, std::less<>> sets_;
  size_t size_bytes_ = 0;
};

}  // namespace torc
