#pragma once

// How CLIENT LIST and CLIENT INFO show one client.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "command/services.h"

namespace torc {

// One line without its end: "id=3 addr=127.0.0.1:5000 … lib-name= lib-ver=". `argument_bytes` is
// what the arguments of the client's running command take; 0 for a client that runs none.
std::string ClientLine(const Session& session, const Transport& transport, UnixMs now,
                       size_t argument_bytes);

// Redis's letters for what is special about a client, all that there are and those of one; "N" if
// nothing is.
inline constexpr std::string_view kClientFlagLetters = "AbcdeiMNOPrSuUxtTRBI";
std::string ClientFlagLetters(const Session& session, const Transport& transport, UnixMs now);

// Whether the client came over a unix socket or from this machine's loopback address. Without
// clients' addresses (an embedded engine) it did.
bool IsLocalCaller(const Services& services, const Session& session);

// Its address and port; empty in an embedded engine.
std::string PeerAddressOf(const Services& services, const Session& session);

// The kinds of clients that TYPE filters tell apart.
enum class ClientType : uint8_t { kNormal, kReplica, kPubsub, kMaster };
// "normal", "slave", "replica", "pubsub", "master" in any case.
std::optional<ClientType> ParseClientType(std::string_view name);
ClientType TypeOf(const Session& session);

}  // namespace torc
