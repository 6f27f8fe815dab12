#include "net/proxy_header.h"

#include <cstdint>
#include <vector>

#include "base/text.h"
#include "net/ip_address.h"

namespace torc {
namespace {

constexpr std::string_view kProxyLineStart = "PROXY ";
constexpr size_t kProxyLineBytesMax = 107;
constexpr std::string_view kProxySignature("\r\n\r\n\0\r\nQUIT\n", 12);
constexpr size_t kProxyFixedBytes = 16;
constexpr char kProxyLocal = 0x20;
constexpr char kProxyRelayed = 0x21;
constexpr char kProxyTcp4 = 0x11;
constexpr char kProxyTcp6 = 0x21;
constexpr std::string_view kProxyMalformed = "is malformed";
constexpr std::string_view kProxyTooLong = "is too long";

ProxyHeader HeaderFor(const IpAddress& client, uint16_t port) {
  return {.client = ProxiedPeer{client.Text(port), client.IsLoopback()}};
}

uint16_t BigEndianAt(std::string_view bytes, size_t at) {
  return static_cast<uint16_t>(static_cast<uint8_t>(bytes[at]) << 8 |
                               static_cast<uint8_t>(bytes[at + 1]));
}

ProxyHeader ParseProxyLine(std::string_view bytes) {
  const size_t end = bytes.substr(0, kProxyLineBytesMax).find("\r\n");
  if (end == std::string_view::npos) {
    if (bytes.size() >= kProxyLineBytesMax) return {.error = kProxyTooLong};
    return {.missing_bytes = bytes.ends_with('\r') ? 1U : 2U};
  }
  const std::vector<std::string_view> words = Split(bytes.substr(0, end), ' ');
  if (words.size() >= 2 && words[1] == "UNKNOWN") return {};
  if (words.size() != 6) return {.error = kProxyMalformed};
  const std::string_view family = words[2].find(':') == std::string_view::npos ? "TCP4" : "TCP6";
  const std::optional<IpAddress> client = IpAddress::Parse(words[2]);
  const uint64_t port = ParseUint64(words[4]).value_or(UINT64_MAX);
  const bool has_server = IpAddress::Parse(words[3]).has_value() &&
                          ParseUint64(words[5]).value_or(UINT64_MAX) <= UINT16_MAX;
  if (words[1] != family || !client.has_value() || port > UINT16_MAX || !has_server)
    return {.error = kProxyMalformed};
  return HeaderFor(*client, static_cast<uint16_t>(port));
}

ProxyHeader ParseProxyBlock(std::string_view bytes) {
  if (bytes.size() < kProxyFixedBytes) return {.missing_bytes = kProxyFixedBytes - bytes.size()};
  const char command = bytes[kProxySignature.size()];
  const char family = bytes[kProxySignature.size() + 1];
  const size_t body_bytes = BigEndianAt(bytes, kProxySignature.size() + 2);
  if (command != kProxyLocal && command != kProxyRelayed) return {.error = kProxyMalformed};
  if (kProxyFixedBytes + body_bytes > ProxyHeader::kBytesMax) return {.error = kProxyTooLong};
  const std::string_view body = bytes.substr(kProxyFixedBytes, body_bytes);
  if (body.size() < body_bytes) return {.missing_bytes = body_bytes - body.size()};
  if (command == kProxyLocal || (family != kProxyTcp4 && family != kProxyTcp6)) return {};
  const size_t address_bytes = family == kProxyTcp4 ? IpAddress::kV4Bytes : IpAddress::kV6Bytes;
  if (body.size() < 2 * (address_bytes + sizeof(uint16_t))) return {.error = kProxyMalformed};
  return HeaderFor(IpAddress(body.substr(0, address_bytes)), BigEndianAt(body, 2 * address_bytes));
}

}  // namespace

ProxyHeader ParseProxyHeader(std::string_view bytes) {
  if (bytes.starts_with(kProxyLineStart)) return ParseProxyLine(bytes);
  if (kProxyLineStart.starts_with(bytes))
    return {.missing_bytes = kProxyLineStart.size() - bytes.size()};
  if (kProxySignature.starts_with(bytes.substr(0, kProxySignature.size())))
    return ParseProxyBlock(bytes);
  return {.error = "is missing"};
}

std::optional<bool> BeginsWithProxyHeader(std::string_view bytes) {
  for (const std::string_view start : {kProxyLineStart, kProxySignature}) {
    if (bytes.starts_with(start)) return true;
    if (start.starts_with(bytes)) return std::nullopt;
  }
  return false;
}

}  // namespace torc
