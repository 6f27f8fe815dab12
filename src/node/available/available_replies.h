#pragma once

// Replies that the commands of available keys have in common.

#include <optional>
#include <string>
#include <string_view>

#include "available/keys.h"
#include "resp/errors.h"
#include "resp/reply_writer.h"

namespace torc::cluster {

inline constexpr std::string_view kNeedsAgreement =
    "ERR this option does not work on available keys, which nodes change without agreement "
    "(cluster-available-prefix)";

// False, with the reason replied, if there was one.
bool IsFine(available::Fault fault, ReplyWriter& reply,
            std::string_view not_integer = errors::kNotInteger);
// For reading: false, with the error replied, if the key is of another type.
bool HasType(const available::Keys& keys, std::string_view key, available::Kind kind,
             ReplyWriter& reply);
void ReplyText(const std::optional<std::string>& text, ReplyWriter& reply);

}  // namespace torc::cluster
