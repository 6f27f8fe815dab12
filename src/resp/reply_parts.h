#pragma once

// Takes apart a whole reply that one of our own commands has given. Views point into the reply.

#include <cstdint>
#include <string_view>
#include <vector>

namespace torc {

inline bool IsError(std::string_view reply) {
  return reply.starts_with('-');
}
inline bool IsNull(std::string_view reply) {
  return reply == "$-1\r\n" || reply == "*-1\r\n" || reply == "_\r\n";
}
// 0 if it is none.
int64_t IntegerOf(std::string_view reply);
// Of a bulk or simple string; empty if it is neither.
std::string_view TextOf(std::string_view reply);
// Of an array or a map, each a reply.
std::vector<std::string_view> ElementsOf(std::string_view reply);

}  // namespace torc
