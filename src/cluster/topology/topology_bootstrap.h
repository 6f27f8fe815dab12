#pragma once

// How a cluster is founded from its config files, once. The founders are the first of the initial
// nodes (FounderCount); the first in the list leads. It draws a cluster id, asks every founder for
// a promise to found that cluster and no other, and when all have promised tells them to. Safety
// does not hang on the leader: a node that has a cluster refuses every other and names its own; a
// promise is kept on disk before it is given; ids grow, and a promise is followed by none to a lower
// one; "found" is obeyed only for the cluster promised last, by the life of the node that promised.
// So two ids can never both be founded, whoever crashes or loses a disk in between, and however late
// a message comes.
//
// Every founder tells those that may not know yet what was founded, for the leader may be gone.
//
// Each founder compares the leader's cluster section with its own. One that differs is refused and
// is told which directive differs. That is asked here only: a later edit of the list locks nobody
// out.
//
// A pure machine. What it wants kept (promise, record) is kept by the driver before it sends the
// messages that come with it.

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

// What founds a cluster: the first entry of its topology log, with the first placement, and the
// voters of that log.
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
    kFounded,  // back: cluster_id
  };
  Kind kind{};
  size_t from = 0;  // place in the list of founders
  size_t to = 0;
  uint64_t cluster_id = 0;
  ClusterSection section;
  TopologyNode self;
  std::string reason;
  BootstrapRecord record;
};

// What must outlive the process: empty on a new disk.
struct BootstrapState {
  uint64_t promised_id = 0;
  uint64_t cluster_id = 0;                 // this node belongs to it; 0: to none yet
  std::optional<BootstrapRecord> founded;  // if this node is one of its founders
};

// How many of the initial nodes must agree: 1, 2 or 3 of as many, then as many as vote on the
// topology.
size_t FounderCount(size_t initial_nodes);

struct BootstrapOutput {
  bool save = false;  // state() must be on disk before the messages leave
  std::vector<BootstrapMessage> messages;
  // Set in the step that founds: begin the topology group with it.
  std::optional<BootstrapRecord> founded;
  // For the log and the operator: who differs in what, or that there is a cluster already.
  std::vector<std::string> complaints;
};

class Bootstrap {
 public:
  struct Options {
    ClusterSection section;
    uint32_t partition_count = 1024;
    uint32_t copies = 3;
    size_t founders = 1;  // how many
    size_t place = 0;     // ours among them
    TopologyNode self;
    // The cluster's id if this node leads: larger than those before it (the clock, with random
    // bits), not 0.
    uint64_t draw = 1;
    int64_t retry_us = 100'000;
    // Who has been told what was founded and does not answer is told again ever more rarely, up to
    // this.
    int64_t tell_us_max = 10'000'000;
  };

  Bootstrap(Options options, BootstrapState state);

  BootstrapOutput Tick(MonoUs now);
  BootstrapOutput Receive(const BootstrapMessage& message, MonoUs now);

  // Without disks a founder that has promised may be a member of a running cluster a moment later.
  // Then the leader keeps asking all, and counts only promises that it has just heard.
  void set_promises_lapse(bool lapse) { promises_lapse_ = lapse; }
  // The node has become a member of a cluster otherwise: it founds no other.
  BootstrapOutput Join(uint64_t cluster_id);
  // Somebody has come back: it may need to be told at once.
  void Hurry(MonoUs now);
  // Founders that the topology no longer has as they were need not be told.
  void GiveUpOn(const TopologyState& topology);

  bool done() const { return state_.cluster_id != 0; }
  // A bootstrap waits for our next Tick.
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
  std::map<size_t, MonoUs> promised_at_;     // when the others last said so
  bool promises_lapse_ = false;
  std::set<size_t> unaware_;  // founders that may not know what was founded
  MonoUs retry_at_{INT64_MIN};
  int64_t tell_us_ = 0;  // until they are told again
};

}  // namespace torc::cluster
