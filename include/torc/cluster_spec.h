#pragma once

// The part of a command's spec (command.h) that says how a cluster runs it.

#include <cstdint>
#include <string_view>

namespace torc {

// How a call is split among partitions or nodes, and how their answers are merged. It applies where a
// client sees the cluster as one server. A subcommand without one has its container's.
enum class Fanout : uint8_t {
  // A call without keys runs at its client's node, and one within a partition at the leader. Any other
  // runs at the client's node, over copies of its values.
  kUsual,

  // --- By keys
  kGetEach,          // one element of the reply for each key
  kSetEach,          // keys and values
  kSetEachIfAbsent,  // likewise, unless one of the keys exists
  kSumEach,          // integers, which are added
  kMoveMember,       // from the set of the first key to that of the second
  kMoveElement,      // likewise between lists
  kIntersect,        // of sets: only the members of the smallest are looked up in large ones
  kSubtract,         // likewise those of the first
  kStoreRange,       // only the range of the second key is copied
  kPopFirst,         // the first key that exists serves the call
  kReadStreams,
  kSort,  // as usual, with the keys that its patterns name
  kWatch,
  kMigrate,
  kDeleteDocument,

  // --- Over all partitions
  kCountKeys,
  kListKeys,
  kScan,
  kRandomKey,
  kFlushDatabase,
  kFlushAll,
  kSwapDatabases,
  kDeleteMatches,

  // --- Over all nodes
  kEverywhere,  // the reply is the first error, or else that of the client's node
  kReachable,   // likewise, but a node that does not answer is left out
  kAnywhere,    // integers are added; else the first reply counts that is no error
  kUnion,       // of arrays
  kAddArrays,   // element by element
  kOrArrays,    // likewise, up to 1
  kJoinLines,
  kNewestEntries,
  kHistograms,
  kPublish,
  kCountPatterns,
  kTrack,  // the other nodes begin to report changed keys, and then the call runs at its client's node
  kMonitor,  // likewise for commands
  kSetConfig,
  kChangeHotKeys,
  kHotKeys,
  kUsage,
  kWorkload,
  kInfo,
  kCursor,

  // --- Changes of the cluster's metadata: the reply waits until the other nodes have them
  kSetUser,
  kDeleteUsers,
  kLoadLibrary,
  kChangeLibraries,
  kChangePools,

  // --- Refused
  kForClusterClients,
  kOfOneNode,  // it would see only one node's part of the data
  kUnsupported,
};

// Where a call names the parts of its key's value.
enum class PartWords : uint8_t {
  kNone,     // it is about a string, or the whole key
  kFirst,    // one, behind the key
  kLast,     // one
  kEach,     // all words behind the key
  kPairs,    // field value …
  kScored,   // [options] score member …
  kPlaces,   // [options] longitude latitude member …
  kCounted,  // FIELDS count field …
  kCountedPairs,
  kRange,  // those that `AvailableSpec::read` returns for the same arguments
};

// What a command does to an available key, which stays writable on both sides of a network partition.
enum class ItemChange : uint8_t {
  kNone,
  kSet,     // the parts get new versions
  kRemove,  // the parts go
  kExpiry,  // the parts keep their values and increments
  kIncrement,
  kDecrement,
  kIncrementReal,
  kReplace,  // the key has another value, of any type
  kGetVersions,
  kSetVersion,
};

// How a command runs on available keys. A read of a string, hash, set or sorted set needs none; any
// other command without one is refused.
struct AvailableSpec {
  ItemChange change = ItemChange::kNone;
  PartWords parts = PartWords::kNone;
  // From this argument on, a word such as NX makes the call a conditional one. 0: none does.
  uint8_t options_at = 0;
  bool is_conditional = false;     // whatever its arguments
  bool has_counted_pairs = false;  // a count, then so many keys and values, which are no options
  bool depends_on_values = false;  // a repeat may write something else
  bool tells_siblings = false;     // to a client that takes attributes
  bool reads_any_type = false;     // a read that is allowed whatever its group
  bool reads_named_parts = false;  // a read of nothing but the parts that follow its key
  std::string_view read = {};      // with PartWords::kRange
  std::string_view refusal = {};   // why it is refused, as the end of a sentence
};

inline constexpr std::string_view kPopsTwice = "two nodes could hand out the same member";

}  // namespace torc
