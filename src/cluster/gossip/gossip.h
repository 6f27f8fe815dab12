#pragma once

// Gossip: failure detection and dissemination of the newest epochs, with a load per node that does
// not grow with the cluster. SWIM (Das, Gupta, Motivala 2002) with Lifeguard (Dadgar, Phillips,
// Currey 2018).
//
//   Probing     Each interval one member, in a shuffled round, is pinged. Without an ack it is
//               pinged again and a few others are asked to ping it. Without any answer it becomes
//               suspect. It learns so at once and may refute, by raising the version of its record;
//               if it does not, it is declared dead. How long it has depends on how many accuse it
//               (gossip_suspicion.h).
//   Own health  Failed probes without a nack from the helpers, and suspicions of this node, suggest
//               that the fault is local, so timeouts grow. A node that finds that it was paused
//               discards what it would have concluded from the silence.
//   Updates     Pending updates are piggybacked on every message, and also sent to a few random
//               members at short intervals, each a bounded number of times (gossip_queue.h).
//   Repair      Anti-entropy: rarely, and on joining, two nodes compare digests and exchange what
//               differs. Dead members, and seeds with no live member, are retried now and then.
//   Reset       A connection reset suggests that a process has exited: its node is probed at once
//               and, if silent, suspected for a short time only.
//   Backlog     An ack may be delayed by megabytes that its node has sent earlier, or is writing to
//               its disk. While large frames come from a node, and a little longer, it is not
//               suspected, and the timer of an existing suspicion restarts.
//   Distance    Timeouts grow with the measured round trip to a member (round_trips.h).
//
// Gossip decides nothing that needs consensus. A partition's group decides who owns it, and the
// topology log decides who is a member; gossip may be late or wrong about both without harm.
//
// A pure state machine: the same events at the same times give the same outputs. It has no
// callbacks and reads no clock.

#include <array>
#include <optional>
#include <unordered_map>
#include <variant>
#include <vector>

#include "base/rng.h"
#include "cluster/gossip/clock_jumps.h"
#include "cluster/gossip/gossip_members.h"
#include "cluster/gossip/gossip_queue.h"
#include "cluster/gossip/gossip_suspicion.h"
#include "cluster/gossip/gossip_types.h"

namespace torc::cluster {

struct GossipNow {
  MonoUs mono;  // a clock that counts suspended time, if there is one
  UnixMs wall;
  // What the wall clock showed when the monotonic one was 0.
  int64_t clock_ms() const { return wall.value() - mono.value() / 1000; }
};

// Starts gossip. The seeds are asked for their full state until one answers; without seeds this is
// the first node. Members in `known` (from the topology or a state file) count as alive until they
// are found dead.
struct GossipStart {
  std::vector<NodeAddress> seeds;
  std::vector<MemberRecord> known{};
};
// A message has arrived. Replies go to `source`, because the sender's address may have changed.
struct GossipReceive {
  NodeId from;
  NodeAddress source;
  GossipMessage message;
};
// The time asked for by GossipOutput::next_tick has come.
struct GossipTick {};
// A connection to the peer was reset or refused.
struct GossipPeerReset {
  NodeId peer;
};
// A large frame has come from the peer.
struct GossipPeerBacklog {
  NodeId peer;
};
struct GossipAnnounce {
  std::vector<Announcement> announcements;
};
struct GossipAnnounceEpoch {
  Epoch epoch;
};
struct GossipSetAddress {
  NodeAddress address;
};
// Adds a seed and asks it for its full state.
struct GossipMeet {
  NodeAddress address;
};
// This node is about to shut down gracefully.
struct GossipLeave {};
// The node was removed from the topology: its record and pending updates are dropped.
struct GossipForget {
  NodeId id;
};
using GossipEvent = std::variant<GossipStart, GossipReceive, GossipTick, GossipPeerReset,
                                 GossipPeerBacklog, GossipAnnounce, GossipAnnounceEpoch,
                                 GossipSetAddress, GossipMeet, GossipLeave, GossipForget>;

struct GossipSend {
  NodeId to;  // 0: whoever is at the address
  NodeAddress address;
  GossipMessage message;
};

struct MemberChange {
  std::optional<MemberRecord> before;  // nothing: a new member
  MemberRecord after;
};

struct GossipOutput {
  std::vector<GossipSend> sends;
  std::vector<MemberChange> changes;
  std::vector<Announcement> announcements;  // newly learnt from other nodes
  std::optional<EpochUpdate> epoch;         // newly learnt from other nodes
  bool identity_conflict = false;           // a newer incarnation uses our id: stop
  bool left = false;  // our leave has been disseminated, as far as we can tell
  bool has_new_distance = false;
  MonoUs next_tick;     // a GossipTick is due then
  MonoUs next_probe{};  // a tick that comes whatever happens meanwhile
};

class Gossip {
 public:
  // `self` is this node's record; its state is set to alive.
  Gossip(const GossipConfig& config, MemberRecord self, uint64_t seed);

  GossipOutput Step(const GossipEvent& event, GossipNow now);

  const MemberTable& members() const { return members_; }
  const AnnouncementBoard& board() const { return board_; }
  const MemberRecord& self() const { return members_.at(kSelf).record; }
  int health_score() const { return health_.score(); }
  bool joined() const { return joined_; }
  // Our own clock, then those of recently measured members, each as in GossipMember::clock_ms.
  std::vector<int64_t> ClocksMs(GossipNow now) const;
  const ClockJumps& clock_jumps() const { return clock_jumps_; }

 private:
  static constexpr int kSelf = 0;

  struct Probe {
    uint32_t seq = 0;
    NodeId target;
    MonoUs sent;
    MonoUs deadline;
    bool indirect = false;  // indirect probes have been requested
    bool after_reset = false;
    int nacks_missing = 0;
  };
  struct Ping {
    uint32_t seq = 0;
    NodeId target;
    MonoUs sent;
  };
  // An indirect probe: a ping on behalf of another node.
  struct Relay {
    uint32_t seq = 0;  // of our ping
    NodeId target;
    NodeId origin;
    uint32_t origin_seq = 0;
    MonoUs nack_at;
    bool nacked = false;
  };

  void Handle(const GossipStart& event);
  void Handle(const GossipReceive& event);
  void Handle(const GossipTick&) {}
  void Handle(const GossipPeerReset& event);
  void Handle(const GossipPeerBacklog& event);
  void Handle(const GossipAnnounce& event);
  void Handle(const GossipAnnounceEpoch& event);
  void Handle(const GossipSetAddress& event);
  void Handle(const GossipMeet& event);
  void Handle(const GossipLeave& event);
  void Handle(const GossipForget& event);

  // gossip.cc
  void NoticePause();
  void RunTimers();
  MonoUs NextTick() const;
  void Apply(const MemberUpdate& update);
  void ApplyToSelf(const MemberRecord& record);
  void Apply(const Announcement& announcement);
  void Apply(const EpochUpdate& update);
  void SetMember(int index, const MemberRecord& record);
  void ChangeSelf(MemberState state);
  void Queue(const GossipUpdate& update);
  void SendNews();
  void Send(int member, GossipMessage message);
  void Pack(NodeId to, GossipMessage* message);
  int RandomMember(bool live, NodeId but_not);

  // gossip_probe.cc
  void ProbeNext();
  void ShuffleRound();
  void StartProbe(NodeId target, bool after_reset);
  void AskOthers(Probe* probe);
  void GiveUp(const Probe& probe);
  void RunProbes();
  void RunRelays();
  void RunSuspicions();
  void Suspect(int index, NodeId accuser);
  void OnPing(const GossipReceive& event);
  void OnAck(const GossipReceive& event);
  void OnPingReq(const GossipReceive& event);
  void OnNack(const GossipReceive& event);
  int64_t AckAllowanceUs(NodeId target) const;
  void MeasureDistance(const GossipReceive& ack);
  void MeasureSkew(const Probe& probe, UnixMs wall);
  void TellOfItself(int member);

  // gossip_sync.cc
  void AskToJoin();
  void AskToJoin(const NodeAddress& seed);
  void SendDigest();
  const NodeAddress* StrangeSeed();
  void ProbeLost();
  void OnDigest(const GossipReceive& event);
  void OnSync(const GossipReceive& event);
  void SendSync(NodeId to, const NodeAddress& address, uint32_t buckets, uint32_t want_buckets);
  Digests AllDigests() const;

  GossipConfig config_;
  Rng rng_;
  MemberTable members_;
  ClockJumps clock_jumps_;
  AnnouncementBoard board_;
  BroadcastQueue queue_;
  LocalHealth health_;

  std::vector<NodeAddress> seeds_;
  bool joined_ = false;
  bool leaving_ = false;
  bool left_ = false;

  uint32_t next_seq_ = 1;
  std::vector<NodeId> round_;  // members to probe, from round_next_ on
  size_t round_next_ = 0;
  std::vector<Probe> probes_;
  std::vector<Relay> relays_;
  std::array<Ping, 64>
      pings_{};  // of the last probes, by seq: a late ack still measures the distance
  std::unordered_map<NodeId, Suspicion> suspicions_;
  std::vector<NodeId>
      suspects_;  // the keys, in order of arrival: iteration must not depend on hashing

  // When each periodic duty is due; kNever when it is not.
  static constexpr MonoUs kNever{INT64_MAX};
  MonoUs next_probe_ = kNever;
  MonoUs next_news_ = kNever;
  MonoUs next_sync_ = kNever;
  MonoUs next_lost_probe_ = kNever;
  MonoUs next_join_ = kNever;
  MonoUs promised_tick_ = kNever;

  GossipNow now_;
  GossipOutput* out_ = nullptr;  // of the step in progress
};

}  // namespace torc::cluster
