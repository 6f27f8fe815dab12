#pragma once

// The encoding of Raft messages (FORMAT.md, section 3). The payload of a replication frame is a
// batch: all messages from one node to another in one turn. The frame around it names cluster,
// sender and receiver and is checked before any of this is read; here every length and count is
// bounded as well.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "cluster/raft/group_table.h"

namespace torc::cluster {

// What the payload of a replication frame holds: its first byte.
enum class PayloadContent : uint8_t {
  kBatch = 1,
  kBootstrap = 2,
  kTopologyQuestion = 3,
  kTopologyAnswer = 4,
  kProposal = 5,            // for the topology (node_codec.h)
  kTopologyTransfer = 6,    // a topology snapshot, for a replica that is far behind
  kMembershipCheck = 7,     // "do these replicas of mine still belong to their groups?"
  kFormerMembers = 8,       // "these replicas of yours do not"
  kCoalescedHeartbeat = 9,  // coalesced_heartbeat.h
  kReport = 16,             // node_report.h
  kRecoveryOrders = 17,
};

inline constexpr size_t kMessageEntriesMax = 4'096;
inline constexpr size_t kEntryBytesMax = 4 << 20;

// Appends the batch's messages. The frame names sender and receiver, so they are not repeated;
// `from` and `to` of the messages must agree with them.
void EncodeBatch(const MessageBatch& batch, std::string* out);
// Returns nothing if the bytes are not exactly one batch within the limits. Membership entries are
// decoded too, so that no malformed one enters a log.
std::optional<MessageBatch> DecodeBatch(NodeId from, NodeId to, std::string_view bytes);

// Adds `count` entries to a message that has none. Invalidates the reader at what is malformed.
void ReadEntriesOf(RaftMessage* message, uint64_t count, ByteReader* reader);

}  // namespace torc::cluster
