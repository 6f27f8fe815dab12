#pragma once

// CallMessage: what one shard sends to another (calls/call_link.h). Also the records that a transaction
// leaves in its partitions. The bytes are in node/FORMAT.md.

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "cluster/ids.h"
#include "command/session/quorum.h"
#include "store/effects.h"

namespace torc::cluster {

using Words = std::vector<std::string>;

// Of the arguments and replies of all calls of one transaction together.
inline constexpr size_t kTxnBytesMax = size_t{128} << 20;
// Keys travel twice, and each word has its length.
inline constexpr size_t kCallMessageBytesMax = 3 * kTxnBytesMax;
// Of the collections that one command copies, as DUMP has them. The shard's other clients wait while
// they are built again: about a second.
inline constexpr size_t kCopiedCollectionBytesMax = size_t{16} << 20;
inline constexpr std::string_view kCopiesTooLarge =
    "-ERR A command can copy at most 16 MB of values other than strings between "
    "partitions: give its keys a common {hash tag}. Nothing was changed\r\n";

// Names one attempt of a transaction, or a client's interest in keys.
struct TxnId {
  uint64_t origin = 0;  // drawn by the coordinator's shard when its process starts
  uint64_t number = 0;
  auto operator<=>(const TxnId&) const = default;
};

struct ShardAddress {
  NodeId node{};
  uint32_t shard = 0;  // modulo the node's number of shards, so a partition's number will do
  bool operator==(const ShardAddress&) const = default;
};

// KeyEvent and Effect (store/effects.h), owning their texts.
struct KeptEvent {
  EventClass event_class = EventClass::kGeneric;
  std::string name{};
  std::string key{};
  DbIndex db{};
  Words parts{};
  bool operator==(const KeptEvent&) const = default;
};
struct KeptEffect {
  DbIndex db{};
  Words args{};
  std::vector<KeptEvent> events{};
  uint64_t client = 0;
  bool operator==(const KeptEffect&) const = default;
};

// For CHANGES, which tells a transaction whole with its decision (shared/change_history.h): a place in a
// partition's log that the part there had reached, and of a secondary what it is to apply.
struct TxnPart {
  PartitionId partition{};
  Term term{};
  LogIndex index{};
  std::vector<KeptEffect> effects{};
  bool operator==(const TxnPart&) const = default;
};

enum class LockMode : uint8_t { kNone, kShared, kExclusive };

// Locks in one partition. A key's lock holds in all databases.
struct LockRequest {
  std::vector<std::pair<std::string, LockMode>> keys{};
  LockMode whole = LockMode::kNone;
  bool empty() const { return keys.empty() && whole == LockMode::kNone; }
  bool operator==(const LockRequest&) const = default;
};

// One piece of work for a partition's leader, or for a node. Each gets one answer.
struct Step {
  enum class Op : uint8_t {
    // --- For a partition
    kCommand,     // args: a command whose keys are all there. The answer is its reply
    kCount,       // the number of keys, in decimal
    kList,        // args: position, count, pattern and perhaps a type. The answer is a KeyList
    kFlush,       // args: FLUSHDB, FLUSHALL, or SWAPDB and two numbers
    kWatch,       // args: a key
    kCheckWatch,  // args: a key. "1" if it is watched and unchanged, else "0"
    kAwait,       // args: a key, and "1" for a waiter that takes what it finds
    // --- For a node
    kNodeCommand,     // args: a command that touches no key
    kDigest,          // the same; the answer is a hash of the reply. No args: of the indexes
    kPublish,         // args: PUBLISH or SPUBLISH, a channel and a message. Receivers, in decimal
    kCountReceivers,  // the same without sending it
    kPatterns,        // the patterns that are subscribed to, as a RESP array
    kListen,          // args: what the asking node wants to be told of (remote_listeners.h)
    kFigures,         // NodeFigures
    // --- For a partition again
    kCopy,  // like kCommand, for a DUMP. A collection far above the limit gets kCopiesTooLarge
    // --- For a node or a partition
    kSearch,  // args: a set of partitions, a request and its command (search_plans.cc)
    // --- For a node
    kReserved,  // unused
    // args: a command on available keys, whose reply is the answer; or FLUSHDB or FLUSHALL and a
    // slot, answered by the slot to go on with. The number has `copies` and `stall`
    kAvailable,
  };
  // Whether a step for a node may overtake others, or be overtaken.
  bool needs_no_order() const { return op == Op::kSearch || only_reports; }
  bool is_of_interest() const { return op >= Op::kWatch && op <= Op::kAwait; }
  WriteCopies copies() const { return static_cast<WriteCopies>(number & UINT8_MAX); }
  // The receiver's last stall as far as the sender knows (node/shared/stalls.h). 0: it is not checked.
  uint64_t stall() const { return number >> 8; }
  void set_stall(uint64_t name) { number = name << 8 | (number & UINT8_MAX); }
  Op op = Op::kCommand;
  DbIndex db{};
  uint8_t protocol = 2;
  bool no_touch = false;
  bool is_nested = false;      // called by a script; in a kRead, by EXEC
  bool checks_memory = false;  // the answer is OOM if the node is full
  bool only_reports = false;   // known to the sender alone, who chooses the way by it
  uint64_t client = 0;
  // Of kCommand and kFlush it names the step's effects; of the others an interest.
  uint64_t number = 0;
  Words args{};
  // Told in place of the command's own: it writes back the result of another command.
  std::optional<std::vector<KeptEvent>> events{};
  bool operator==(const Step&) const = default;
};

struct CallMessage {
  enum class Kind : uint8_t {
    // --- From the coordinator to a participant
    kRun,      // takes locks and tries steps
    kKeep,     // the coordinator is alive; serial: microseconds beyond the usual lease
    kPrepare,  // logs an intent; in a transaction without a primary, confirms and gives up the locks
    kDecide,   // to the primary: commits
    kRelease,  // aborts; also the primary's answer to kAsk
    kForget,   // to the primary: the coordinator knows the outcome
    kRefresh,  // id: an interest that is still wanted
    kDrop,     // id: one that is not
    // --- Between participants
    kAsk,      // to the primary: what became of it?
    kCommit,   // from the primary
    kApplied,  // to the primary; `other` has committed
    // --- To a node
    kNodeCall,  // one step
    // These four, those of leases, kReadKeys and kTouched have types of their own (typed_calls.h).
    kEvents,
    kChanged,
    kMonitored,
    kRedirected,
    // --- To the coordinator
    kAnswer,      // to kRun, kPrepare and kDecide
    kNodeAnswer,  // serial: of the kNodeCall. kLost: it has not run; answers: Step::stall
    kWaiting,     // to kKeep: the request waits for locks
    // id: an interest whose key has changed, or with kLost one that its leader has lost. If it is
    // unknown, the answer is kDrop.
    kWake,
    // --- About the lease of a hot key (node/leases/)
    kLeaseAsk,
    kLeaseGrant,
    kLeaseRevoke,
    kLeaseReturn,
    // --- About keys that clients read (node/warming/)
    kReadKeys,
    kTouched,
    // --- Reads without locks (node/reads/)
    // serial; steps: a command with some of its keys, or with `is_nested` the one-key reads of a MULTI.
    // The first has number 1 if copies are to answer. With `checks_memory` a large answer is kTooLarge.
    kRead,
    kReadAnswer,  // serial; answers: the replies. kNotLeader, kConflict: a key is not current there
    // --- About the keys of a pipeline (loop/order/); serial: of the hold
    kHoldKeys,    // answers: the cells, of two bytes each, the lower first
    kHoldAnswer,  // kConflict: one of them is held or wanted
    kFreeKeys,
    kRenewWaits,  // has a type of its own
  };
  static constexpr size_t kKindCount = static_cast<size_t>(Kind::kRenewWaits) + 1;
  enum class Verdict : uint8_t {
    kOk,
    kConflict,   // another transaction has the locks, and the request may not wait
    kNotLeader,  // after kDecide the outcome is open
    kLost,       // the locks are gone: the attempt can never commit
    kTooLarge,   // or, with an answer: the disk tier cannot read a key
  };
  // What a participant does when the steps of a kRun have run.
  enum class Then : uint8_t {
    kConfirm,  // answers when its log is committed and its lead confirmed
    kRelease,  // the same, and the locks go at once
    kAnswer,   // answers without a confirmation, which kPrepare or kDecide will give
    kPrepare,  // goes on as for a kPrepare
  };
  Kind kind{};
  TxnId id{};
  PartitionId partition{};
  PartitionId other{};  // kPrepare: the primary. kAsk, kApplied: the sender's. kCommit: likewise
  uint64_t serial = 0;  // of a request, repeated by its answer
  ShardAddress from{};  // the transport fills in the node
  WriteCopies copies = WriteCopies::kConfigured;

  bool is_first = false;       // kRun: nothing is held in the partition yet
  bool may_wait = false;       // kRun
  Then then = Then::kConfirm;  // kRun
  UnixMs now{};                // kRun: the instant of its steps. 0: when they run
  LockRequest locks{};
  std::vector<Step> steps{};
  std::vector<uint64_t> voided{};          // numbers of earlier steps that do not count
  std::vector<PartitionId> secondaries{};  // kDecide

  Verdict verdict = Verdict::kOk;
  bool has_effects = false;
  Words answers{};
  uint64_t age_us = 0;     // kReadAnswer: none of its keys has changed for so long
  uint32_t hit_count = 0;  // kReadAnswer
  // Only where changes are kept. The answer to kPrepare: its own; kDecide: those; kCommit: the primary's.
  // Also kPrepare, if the transaction has a primary: only that partition.
  std::vector<TxnPart> parts{};
  bool operator==(const CallMessage&) const = default;
};

// Whether such messages may go straight from shard to shard (replicas/call_streams.h). They stay correct
// if one overtakes another: at worst a lock or an interest is kept until its time is up.
inline bool MayStream(const CallMessage& message) {
  using enum CallMessage::Kind;
  const CallMessage::Kind kind = message.kind;
  if (kind == kNodeCall) return !message.steps.empty() && message.steps[0].needs_no_order();
  if (kind == kNodeAnswer) return message.verdict == CallMessage::Verdict::kOk;
  return kind <= kApplied || kind == kAnswer || kind == kWake || kind >= kTouched;
}

std::string EncodeCallMessage(const CallMessage& message);
// Nothing if the bytes are not exactly one.
std::optional<CallMessage> DecodeCallMessage(std::string_view bytes);

// What a partition keeps of a transaction in kSystemDb: a secondary's intent, or the primary's
// decision to commit.
struct TxnRecord {
  TxnId id{};
  std::optional<PartitionId> primary{};    // of an intent
  std::vector<KeptEffect> effects{};       // of an intent
  std::vector<PartitionId> secondaries{};  // of a decision
  // Of a decision, the secondaries'. An intent has the primary's in the unit that applies it.
  std::vector<TxnPart> parts{};
  bool operator==(const TxnRecord&) const = default;
};
std::string EncodeTxnRecord(const TxnRecord& record);
std::optional<TxnRecord> DecodeTxnRecord(std::string_view bytes);

// Beside an intent: the locks that its effects do not imply.
std::string EncodeLockRequest(const LockRequest& locks);
std::optional<LockRequest> DecodeLockRequest(std::string_view bytes);

// A watch whose key is unchanged when its partition's leader hands over (key_interests.h).
struct HandedWatch {
  TxnId id{};
  DbIndex db{};
  std::string key{};
  bool existed = false;
  bool operator==(const HandedWatch&) const = default;
};
// A blocked command that takes what it finds at that key.
struct HandedWaiter {
  TxnId id{};
  DbIndex db{};
  std::string key{};
  ShardAddress client{};
  bool operator==(const HandedWaiter&) const = default;
};
struct HandedInterests {
  std::vector<HandedWatch> watches{};
  std::vector<HandedWaiter> waiters{};  // those of a key in their order
  bool operator==(const HandedInterests&) const = default;
};
std::string EncodeHandedInterests(const HandedInterests& interests);
std::optional<HandedInterests> DecodeHandedInterests(std::string_view bytes);

// The answer to kList.
struct KeyList {
  uint64_t next = 0;  // position; 0 at the partition's end
  uint64_t seen = 0;  // keys, matching or not
  Words keys{};
};
std::string EncodeKeyList(const KeyList& list);
std::optional<KeyList> DecodeKeyList(std::string_view bytes);

// A node takes kCount and kList too, with a set of partitions before their args. It answers for those that it can.
struct PartitionAnswer {
  PartitionId partition{};
  std::string answer{};
  bool operator==(const PartitionAnswer&) const = default;
};
std::string EncodePartitionAnswers(const std::vector<PartitionAnswer>& answers);
std::optional<std::vector<PartitionAnswer>> DecodePartitionAnswers(std::string_view bytes);

// The answer to kFigures.
struct NodeFigures {
  struct Database {
    DbIndex db{};
    uint64_t keys = 0;
    uint64_t expires = 0;
    uint64_t average_ttl_ms = 0;
  };
  uint64_t partitions_led = 0;
  uint64_t blocked_clients = 0;
  std::vector<Database> databases{};
};
std::string EncodeNodeFigures(const NodeFigures& figures);
std::optional<NodeFigures> DecodeNodeFigures(std::string_view bytes);

}  // namespace torc::cluster
