#pragma once

// Users of HTTP Basic authentication (RFC 7617), who are those of AUTH.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace torc {

struct BasicCredentials {
  std::string user;  // "default" if none is named
  std::string password;
  bool operator==(const BasicCredentials&) const = default;
};

// Of an Authorization header; nothing if it is no Basic one or damaged.
std::optional<BasicCredentials> ReadBasicCredentials(std::string_view header);

// The command that logs a client of this name in as the user of an Authorization header, or as the
// default user if that is empty. No words if the header is not valid.
std::vector<std::string> LoginCommand(std::string_view authorization, std::string client_name);

}  // namespace torc
