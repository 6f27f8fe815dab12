#pragma once

// The replies of memcached's three protocols. Each function appends the one that a request is owed,
// from the text that was kept with the request and from what its command has replied.

#include <string_view>

#include "base/buffer.h"
#include "memcached/awaited.h"
#include "memcached/item_reply.h"

namespace torc::memcached {

void WriteTextReply(const Awaited& request, std::string_view kept, const ItemReply& reply,
                    Buffer* out);
void WriteBinaryReply(const Awaited& request, std::string_view kept, const ItemReply& reply,
                      Buffer* out);

}  // namespace torc::memcached
