#pragma once

// How a cluster is bootstrapped from its config files, once. The founders are the first of the
// initial nodes (FounderCount); the first in the list leads. It picks a cluster id, asks every
// founder for a promise to bootstrap that cluster and no other, and when all have promised sends
// kFound. Safety does not depend on the leader: a node that has a cluster refuses every other and
// names its own; a promise is durable before it is sent; ids grow, and a node never promises a
// lower id than before; kFound is obeyed only for the id promised last, and only by the incarnation
// that promised. So two ids can never both be bootstrapped, whoever crashes or loses a disk in
// between, and however late a message arrives.
//
// Every founder resends the record to those that may not have it, because the leader may be gone.
//
// Each founder compares the leader's cluster section with its own. If they differ it refuses, and
// names the directive. This is checked only at bootstrap: a later edit of the list locks nobody
// out.
//
// A pure state machine. The driver makes its state (promise, record) durable before sending the
// messages of the same output.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/ids.h"
#include "cluster/raft/membership.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// The directives that must agree, by name.
using ClusterSection = std::map<std::string, std::string>;
uint64_t HashSection(const ClusterSection& section);
// The first directive whose values differ, as "name: theirs is 'x', ours is 'y'"; empty if none
// does.
std::string FirstDifference(const ClusterSection& ours, const ClusterSection& theirs);

// The outcome of a bootstrap: the first entry of the topology log, with the first placement, and
// the voters of that log.
struct BootstrapRecord {
  TopologyCommand command;  // kFound
  Membership voters;
  bool operator==(const BootstrapRecord& other) const {
    return EncodeTopologyCommand(command) == EncodeTopologyCommand(other.command) &&
           voters == other.voters;
  }
};

struct BootstrapMessage {
  enum class Kind : uint8_t {
    kAsk,      // leader to founder: cluster_id, section
    kPromise,  // founder to leader: cluster_id, self
    kRefuse,   // founder to leader: reason; cluster_id that it has or has promised, if any
    kFound,    // leader or founder to founder: record
    kFounded,  // reply to kFound: cluster_id
  };
  Kind kind{};
  size_t from = 0;  // index in the list of founders
  size_t to = 0;
  uint64_t cluster_id = 0;
  ClusterSection section;
  TopologyNode self;
  std::string reason;
  BootstrapRecord record;
};

// The durable state; empty on a new disk.
struct BootstrapState {
  uint64_t promised_id = 0;
  uint64_t cluster_id = 0;                 // this node's cluster; 0: none yet
  std::optional<BootstrapRecord> founded;  // if this node is one of its founders
};

// How many of the initial nodes must agree: all of them if there are at most 3, otherwise as many
// as vote on the topology.
size_t FounderCount(size_t initial_nodes);

struct BootstrapOutput {
  bool save = false;  // state() must be on disk before the messages leave
  std::vector<BootstrapMessage> messages;
  // Set in the step that completes the bootstrap: the topology group starts from it.
  std::optional<BootstrapRecord> founded;
  // For the operator's log: which founder differs in which directive, or that a cluster exists.
  std::vector<std::string> complaints;
};

class Bootstrap {
 public:
  struct Options {
    ClusterSection section;
    uint32_t partition_count = 1024;
    uint32_t copies = 3;
    size_t founders = 1;  // how many
    size_t place = 0;     // our index among them
    TopologyNode self;
    // The cluster's id if this node leads: larger than those before it (the clock, with random
    // bits), not 0.
    uint64_t draw = 1;
    int64_t retry_us = 100'000;
    // The limit of the backoff for resending the record to a founder that does not answer.
    int64_t tell_us_max = 10'000'000;
  };

  Bootstrap(Options options, BootstrapState state);

  BootstrapOutput Tick(MonoUs now);
  BootstrapOutput Receive(const BootstrapMessage& message, MonoUs now);

  // Without disks, a founder that has promised may be a member of a running cluster a moment later.
  // With `lapse` the leader therefore keeps asking all founders, and counts only recent promises.
  void set_promises_lapse(bool lapse) { promises_lapse_ = lapse; }
  // Records that the node has joined an existing cluster, so that it bootstraps no other.
  BootstrapOutput Join(uint64_t cluster_id);
  // Resets the backoff: a node has come back, and may need the record at once.
  void Hurry(MonoUs now);
  // Stops sending the record to founders that are removed, dead, or in a new incarnation.
  void GiveUpOn(const TopologyState& topology);

  bool done() const { return state_.cluster_id != 0; }
  // Whether this node leads an unfinished bootstrap, which needs further Ticks.
  bool IsUnderWay() const { return Leads() && !done(); }
  const BootstrapState& state() const { return state_; }

 private:
  bool Leads() const { return options_.place == 0; }
  BootstrapMessage To(size_t place, BootstrapMessage::Kind kind) const;
  void OnAsk(const BootstrapMessage& message, BootstrapOutput* out);
  void OnPromise(const BootstrapMessage& message, MonoUs now, BootstrapOutput* out);
  bool HasAllPromises(MonoUs now) const;
  void OnFound(const BootstrapMessage& message, MonoUs now, BootstrapOutput* out);
  void OnRefuse(const BootstrapMessage& message, BootstrapOutput* out);
  void Found(const BootstrapRecord& record, BootstrapOutput* out);
  void Tell(BootstrapOutput* out) const;
  bool MayFound(const BootstrapMessage& message) const;
  BootstrapRecord MakeRecord() const;

  Options options_;
  BootstrapState state_;
  uint64_t leading_id_ = 0;                  // the id we ask promises for
  std::map<size_t, TopologyNode> promised_;  // founders that promised it
  std::map<size_t, MonoUs> promised_at_;     // when each other founder last promised
  bool promises_lapse_ = false;
  std::set<size_t> unaware_;  // founders that may not have the record
  MonoUs retry_at_{INT64_MIN};
  int64_t tell_us_ = 0;  // the current interval for resending the record
};

}  // namespace torc::cluster
