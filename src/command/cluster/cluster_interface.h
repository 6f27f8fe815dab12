#pragma once

// What commands see of the cluster this process is a node of: a map of nodes and slots, its metadata and
// its figures. The server implements it; without a cluster there is none.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/cluster_version.h"
#include "base/ids.h"
#include "command/cluster/available_policy.h"
#include "command/session/cluster_session.h"
#include "command/session/quorum.h"
#include "command/session/subscriptions.h"
#include "command/spec/arg_cursor.h"
#include "store/database.h"

namespace torc {

struct ClusterHealth;
class Keyspace;
struct Session;

// A slot's number, if `args` is still ok then.
inline int TakeSlot(ArgCursor& args) {
  return static_cast<int>(args.IntegerIn(0, kSlotCount - 1, "ERR Invalid or out of range slot"));
}

// A node as CLUSTER NODES shows it.
struct ClusterNodeView {
  std::string name;  // 40 hexadecimal digits
  std::string host;  // where clients reach it
  uint16_t port = 0;
  uint16_t tls_port = 0;
  uint16_t bus_port = 0;
  bool myself = false;
  bool suspect = false;                 // "fail?"
  bool failed = false;                  // "fail"
  bool leaving = false;                 // the same, but it said so, and may still answer
  bool member = true;                   // the topology knows it
  std::string_view status = "joining";  // "active", "draining", "dead": as the topology has it
  std::string zone{};                   // empty: none is known
  // For clients, in place of host and ports; empty or 0: these hold.
  std::string hostname{};
  std::string client_ipv4{};
  std::string client_ipv6{};
  uint16_t client_port = 0;
  uint16_t client_tls_port = 0;
  // Where clients know it as a replica; 0: nowhere.
  uint16_t replica_port = 0;
  uint16_t replica_tls_port = 0;
  uint64_t id = 0;
  uint16_t standalone_port = 0;
  uint16_t standalone_tls_port = 0;
  uint16_t sentinel_port = 0;
  uint16_t sentinel_tls_port = 0;
  ClusterVersion version = ClusterVersion::kNewest;  // the highest that it offers
  std::string_view role = "full";                    // as cluster-node-role names it
  int64_t distance_us = 0;  // the round trip from here; 0: near, or not measured
  bool operator==(const ClusterNodeView&) const = default;
};

// By what clients are sent to a node: cluster-preferred-endpoint-type.
enum class EndpointType : uint8_t { kIp, kHostname, kUnknown };

// The port for clients that speak TLS, or for those that do not; 0 if there is no such.
uint16_t ClientPort(const ClusterNodeView& node, bool encrypted);
// The same, or else the other one.
uint16_t PortFor(const ClusterNodeView& node, bool encrypted);
// Of the family that the client uses, if the node has one.
const std::string& IpFor(const ClusterNodeView& node, const Session& client);
// Empty for kUnknown: the client keeps the host that it has.
std::string_view EndpointFor(const ClusterNodeView& node, const Session& client, EndpointType type);
// "MOVED slot endpoint:port"
void WriteMoved(int slot, const ClusterNodeView& node, const Session& client, EndpointType type,
                std::string* out);

// The cluster as one node sees it, at one moment.
struct ClusterMap {
  static constexpr uint16_t kNobody = UINT16_MAX;

  bool founded = false;
  uint64_t epoch = 0;
  int partition_count = 1;
  int copies = 1;
  EndpointType endpoint_type = EndpointType::kIp;
  std::vector<std::string> master_names;  // sentinel-master-names
  std::vector<ClusterNodeView> nodes;
  uint64_t own_id = 0;
  std::string own_zone;
  ClusterVersion version = ClusterVersion::kNewest;
  int64_t distance_us = 0;  // of the farthest live node
  // Before it is founded: first and last slots that CLUSTER ADDSLOTS gave this node.
  std::vector<std::pair<int, int>> claims;
  // By partition, places in `nodes`: who leads it, and who else should have a copy.
  std::vector<uint16_t> primaries;
  std::vector<std::vector<uint16_t>> replicas;
  std::shared_ptr<const AvailablePolicy> policy;  // null: all keys are strong

  bool Has(const ClusterFeature& feature) const { return version >= feature.since; }
  bool IsLedHere(int slot) const;
  // The place of this node; kNobody if the map is empty.
  uint16_t OwnPlace() const;
  // The place of the partition's leader; kNobody if it is unknown, or has failed.
  uint16_t PrimaryOf(PartitionId partition) const;
  bool PrimaryElsewhere(PartitionId partition) const;
  // The place of the nearest other node with a copy of the partition; kNobody if none is up. Among
  // equally near ones a node of this one's zone is chosen, and then the leader.
  uint16_t NearestCopy(PartitionId partition) const;
  // By place in `nodes`: whether it leads a partition.
  std::vector<bool> Leaders() const;
  // Slots whose partition nobody is known to lead, or a node that has failed.
  size_t SlotsWithoutPrimary() const;
};

// Consecutive slots with the same primary and replicas.
struct ClusterSlotRun {
  int first = 0;
  int last = 0;
  uint16_t primary = 0;
  std::vector<uint16_t> replicas;
};
std::vector<ClusterSlotRun> SlotRunsOf(const ClusterMap& cluster_map);

// How far the partitions that this node leads are on their way.
struct ClusterMoveView {
  uint64_t percent = 100;
  uint64_t bytes_per_s = 0;
  uint64_t bytes_per_s_max = 0;                    // 0: there is no limit
  int64_t seconds_left = 0;                        // -1: not known yet
  uint64_t bytes_sent = 0;                         // since the process began
  using Counts = std::map<std::string, uint64_t>;  // partitions, by a node's name
  Counts targets{};                                // which that node lacks
  Counts sources{};                                // which it leads, and this node lacks
};

struct ClusterFigures {
  uint64_t messages_sent = 0;
  uint64_t messages_received = 0;
  uint64_t bytes_sent = 0;
  uint64_t bytes_saved = 0;  // by compression
  // Of those led here: whose copies are not yet where they should be, and that have fewer within
  // reach than they should.
  uint64_t partitions_moving = 0;
  uint64_t partitions_lacking_copies = 0;
  WriteCopies write_copies = kUsualWriteCopies;  // as configured
  uint64_t commands_forwarded = 0;               // to other nodes
  uint64_t copy_leases = 0;             // partitions of other leaders whose reads this node answers
  uint64_t copy_lease_reads = 0;        // keys
  uint64_t copy_lease_suspensions = 0;  // because writes kept waiting for this node
  uint64_t transactions = 0;            // coordinated here, and committed
  uint64_t transactions_batched = 0;
  uint64_t transaction_conflicts = 0;
  uint64_t transaction_retries = 0;  // for any reason
  uint64_t lock_wait_us = 0;         // of any node's transactions, at this one
  uint64_t intents = 0;              // parts of transactions that are prepared here
  uint64_t elections_won = 0;
  uint64_t writes_given_up = 0;  // when another primary took over
  uint64_t link_overflows = 0;
  uint64_t keys_compared = 0;   // with other copies
  uint64_t copies_damaged = 0;  // found so at this node
  uint64_t log_memory_bytes = 0;
  uint64_t changes_memory_bytes = 0;
  ClusterMoveView move{};
  std::shared_ptr<const ClusterHealth> health{};  // not null
};

// A connection to another node, as CLUSTER LINKS shows it.
struct ClusterLinkView {
  std::string node;  // its name
  bool to = false;   // this node began it
  int64_t created_unix_ms = 0;
  size_t send_buffer_allocated_bytes = 0;
  size_t send_buffer_used_bytes = 0;
};

// What an operator asks of the cluster. It is done soon, and can be seen in the cluster map then.
struct AdminRequest {
  enum class Kind : uint8_t {
    kMeet,    // host, port, bus_port: get to know the node there
    kDrain,   // node: it gives away all it has, and leaves
    kRest,    // this node leads nothing until it has started again
    kStay,    // node: it does neither, after all
    kForget,  // node: it will not come back
    kClaim,   // first, last: these slots are this node's, if it is to found a cluster
    kUnclaim,
    kCount,    // count: of a client, not an operator
    kPolicy,   // policy: with the next rules, and the next version
    kRepair,   // of available keys, now
    kRecover,  // token: of the plan that is confirmed
  };
  Kind kind{};
  std::string node{};       // its name
  bool is_guarded = false;  // kDrain: cancelled if too few nodes would remain
  std::string host{};
  uint16_t port = 0;
  uint16_t bus_port = 0;
  int first = 0;
  int last = 0;
  std::shared_ptr<CopyCount> count{};
  AvailablePolicy policy{};
  std::string token{};
};

// Gets one change; false if it has enough. The rest of a transaction or script comes all the same.
using ChangeVisitor = std::function<bool(DbIndex db, Argv words)>;
enum class ChangesRead : uint8_t { kOk, kNotKept, kNoCluster, kNoPlace, kGap };

// What all nodes of a cluster have in common beside their keys.
enum class ClusterText : uint8_t { kUser, kLibrary, kSetting, kIndex, kPools };

using TableVisitor = std::function<void(const Keyspace& values, PartitionId partition)>;

class ClusterInterface {
 public:
  virtual ~ClusterInterface() = default;
  // CONFIG SET has run. With all shards.
  virtual void NoteSettings() {}
  // Appends the available keys of whole slots from `slot` on, until it has looked at about so many.
  // Returns the next slot, kSlotCount at the end.
  virtual int ListAvailable(DbIndex db, int slot, size_t count_goal,
                            std::vector<std::string>* keys) = 0;
  // Visits the tables of available keys: the partition's, or those of all that this node leads. With
  // their shards.
  virtual void VisitAvailable(DbIndex /*db*/, std::optional<PartitionId> /*partition*/,
                              const TableVisitor& /*visit*/) const {}
  // Likewise their keyspaces, with those that other nodes lead.
  virtual void VisitAllAvailable(const std::function<void(const Keyspace&)>& /*visit*/) const {}
  // Visits changes behind `*place`, "$" for now, of the partitions of which this node has a copy, and
  // moves the place on.
  virtual ChangesRead ReadChanges(std::string* place, bool with_available,
                                  const ChangeVisitor& visit) const = 0;
  // Where a SCAN that began at this Unix time finds the keys of a partition.
  struct Scanned {
    const Keyspace* keyspace = nullptr;  // null: it passes over them
    bool is_gone = false;                // it should return them, and they have left this node
  };
  virtual Scanned ScanOf(PartitionId partition, int64_t began_s) const = 0;
  // Whether the key is an available one, or about to change its kind.
  virtual bool IsAvailable(DbIndex /*db*/, std::string_view /*key*/) const { return false; }
  // Other nodes' subscribers hear the message, too.
  virtual void Publish(ChannelKind kind, std::string_view channel, std::string_view message) = 0;
  // Why such a text cannot be made or changed now; empty if it can. `bytes`: about its size.
  virtual std::string_view RefusalOfText(std::string_view name, size_t bytes) const = 0;
  // A client made or changed it here, or removed it (nothing): all nodes do likewise, and the
  // client's reply waits until the cluster will not forget it.
  virtual void Share(ClusterText kind, std::string_view name, std::optional<std::string> text) = 0;
  // Whether it was changed or removed here a moment ago because a client of another node did so.
  // One that tells each node the same finds it done, which is no error then.
  virtual bool HasJustFollowed(ClusterText kind, std::string_view name) const = 0;
  virtual ClusterSession& SessionOf(Session& session) = 0;
  // --- For clients of standalone-port
  // The session of a coordinated call ends.
  virtual void Abandon(Session& /*session*/) {}
  // Ends its wait for keys: with this error, or as by its timeout. With the session's shard.
  virtual void Unblock(const Session& /*session*/, std::string_view /*error*/) {}
  // A keyspace event of the unit under way, for subscribers on the standalone ports of other nodes.
  virtual void Announce(std::string_view /*channel*/, std::string_view /*message*/) {}
  // The keys of an invalidation, in RESP, for a client that another node may have.
  virtual void Redirect(ClientId /*target*/, std::string_view /*keys*/) {}
  virtual void Ask(AdminRequest admin_request) = 0;
  // Who says that it is another node, to run what its clients want, has to answer this with the
  // cluster's secret, on the same connection.
  virtual std::string LinkChallenge(const Session& session) const = 0;
  // Without a secret only processes of this machine are believed.
  virtual bool AdmitLink(const Session& session, std::string_view answer, bool is_local) const = 0;
  virtual const ClusterMap& cluster_map() const = 0;
  // The term in which this node serves the partition, if it does. Unlike the cluster map, this is exact
  // during a hand-over. With the partition's shard.
  virtual std::optional<uint64_t> ServingTerm(PartitionId /*partition*/) const { return {}; }
  virtual ClusterFigures figures() const = 0;
  virtual std::vector<ClusterLinkView> links() const = 0;
};

}  // namespace torc
