#pragma once

// Calls between shards that are no part of a transaction. Pack puts one into a CallMessage, whose fields
// mean something else for each; Unpack takes it out, and returns false if the message lacks one of them.

#include <cstdint>
#include <string>
#include <vector>

#include "node/wire/call_message.h"

namespace torc::cluster {

// --- For clients of the standalone port (node/listeners/)

// Keyspace events of committed units.
struct RelayedEvents {
  static constexpr auto kKind = CallMessage::Kind::kEvents;
  Words words{};  // channels and messages, in turn
  bool operator==(const RelayedEvents&) const = default;
};

// Invalidations for a node whose clients track keys.
struct ChangedKeys {
  static constexpr auto kKind = CallMessage::Kind::kChanged;
  struct Key {
    ClientId writer{};
    std::string text{};
    bool operator==(const Key&) const = default;
  };
  uint64_t serial = 0;  // counts the sending shard's calls to that node
  bool is_flush = false;
  std::vector<Key> keys{};
  bool operator==(const ChangedKeys&) const = default;
};

struct MonitorLine {
  static constexpr auto kKind = CallMessage::Kind::kMonitored;
  std::string text{};
  bool operator==(const MonitorLine&) const = default;
};

// An invalidation for a client that the receiver may have.
struct RedirectedKeys {
  static constexpr auto kKind = CallMessage::Kind::kRedirected;
  ClientId client{};
  std::string keys{};  // in RESP
  bool operator==(const RedirectedKeys&) const = default;
};

// --- For blocked commands (node/coordinator/blocked_commands.h)

// The interests that one shard still has in a partition's keys.
struct WaitRenewal {
  static constexpr auto kKind = CallMessage::Kind::kRenewWaits;
  PartitionId partition{};
  uint64_t origin = 0;
  std::vector<uint64_t> numbers{};
  bool operator==(const WaitRenewal&) const = default;
};

// --- Leases of hot keys (node/leases/)

struct KeyLeaseAsk {
  static constexpr auto kKind = CallMessage::Kind::kLeaseAsk;
  PartitionId partition{};
  DbIndex db{};
  std::string key{};
  uint64_t serial = 0;
  std::vector<Step> reads{};  // whose replies are wanted; none: a renewal
  bool operator==(const KeyLeaseAsk&) const = default;
};

struct KeyLeaseGrant {
  static constexpr auto kKind = CallMessage::Kind::kLeaseGrant;
  DbIndex db{};
  std::string key{};
  uint64_t serial = 0;  // of the ask
  TxnId lease{};
  uint64_t duration_us = 0;  // 0: refused
  Words replies{};
  bool operator==(const KeyLeaseGrant&) const = default;
};

struct KeyLeaseEnd {
  PartitionId partition{};
  DbIndex db{};
  std::string key{};
  TxnId lease{};
  bool operator==(const KeyLeaseEnd&) const = default;
};
struct KeyLeaseRevoke : KeyLeaseEnd {
  static constexpr auto kKind = CallMessage::Kind::kLeaseRevoke;
};
struct KeyLeaseReturn : KeyLeaseEnd {
  static constexpr auto kKind = CallMessage::Kind::kLeaseReturn;
};

// --- Keys that clients read (node/warming/)

// From a leader with a disk tier: the copies are to keep these keys in memory.
struct WarmKeys {
  static constexpr auto kKind = CallMessage::Kind::kReadKeys;
  struct Database {
    DbIndex db{};
    Words keys{};
    bool operator==(const Database&) const = default;
  };
  PartitionId partition{};
  std::vector<Database> databases{};
  bool operator==(const WarmKeys&) const = default;
};

// Keys that count as used for eviction.
struct TouchedKeys {
  static constexpr auto kKind = CallMessage::Kind::kTouched;
  // A key as it is on the wire. All nodes hash with one seed.
  struct Key {
    uint64_t hash;
    uint32_t db;
    uint16_t partition;
    // 0 or 1
    uint16_t was_missed;
    bool operator==(const Key&) const = default;
  };
  std::vector<Key> keys{};
  bool operator==(const TouchedKeys&) const = default;
};

CallMessage Pack(RelayedEvents call);
CallMessage Pack(const ChangedKeys& call);
CallMessage Pack(MonitorLine call);
CallMessage Pack(RedirectedKeys call);
CallMessage Pack(WaitRenewal call);
CallMessage Pack(KeyLeaseAsk call);
CallMessage Pack(KeyLeaseGrant call);
CallMessage Pack(KeyLeaseRevoke call);
CallMessage Pack(KeyLeaseReturn call);
CallMessage Pack(WarmKeys call);
CallMessage Pack(const TouchedKeys& call);

bool Unpack(CallMessage&& message, RelayedEvents* call);
bool Unpack(CallMessage&& message, ChangedKeys* call);
bool Unpack(CallMessage&& message, MonitorLine* call);
bool Unpack(CallMessage&& message, RedirectedKeys* call);
bool Unpack(CallMessage&& message, WaitRenewal* call);
bool Unpack(CallMessage&& message, KeyLeaseAsk* call);
bool Unpack(CallMessage&& message, KeyLeaseGrant* call);
bool Unpack(CallMessage&& message, KeyLeaseEnd* call);
bool Unpack(CallMessage&& message, WarmKeys* call);
bool Unpack(CallMessage&& message, TouchedKeys* call);

}  // namespace torc::cluster
