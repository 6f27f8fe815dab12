#pragma once

// The page at /: the files of page/, joined and embedded by CMake. It reads /v1/status.

#include <string>
#include <string_view>

#include "http/http_reply.h"

namespace torc {

// The whole page.
extern const std::string_view kStatusPageHtml;

// The page, with a Content-Security-Policy that lets its own script and style run, and nothing else.
HttpReply StatusPage();
// 'sha256-…', as such a policy names what stands between these tags, which is there once.
std::string ContentHash(std::string_view html, std::string_view begin, std::string_view end);

}  // namespace torc
