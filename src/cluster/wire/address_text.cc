#include "cluster/wire/address_text.h"

#include <charconv>

namespace torc::cluster {
namespace {

// Parses the port after the last `mark`, and removes both from the text.
bool TakePort(char mark, std::string_view* text, uint16_t* port) {
  const size_t at = text->rfind(mark);
  if (at == std::string_view::npos) return false;
  const std::string_view digits = text->substr(at + 1);
  const char* end = digits.data() + digits.size();
  const auto [rest, error] = std::from_chars(digits.data(), end, *port);
  *text = text->substr(0, at);
  return error == std::errc() && rest == end;
}

}  // namespace

std::string AddressText(const NodeAddress& address) {
  return address.host + ":" + std::to_string(address.port) + "@" +
         std::to_string(address.bus_port) + "," + std::to_string(address.tls_port);
}

std::optional<NodeAddress> ParseAddress(std::string_view text) {
  NodeAddress address;
  const bool is_whole = TakePort(',', &text, &address.tls_port) &&
                        TakePort('@', &text, &address.bus_port) &&
                        TakePort(':', &text, &address.port);
  if (!is_whole || text.empty() || text.size() > kHostBytesMax) return std::nullopt;
  address.host = text;
  return address;
}

}  // namespace torc::cluster
