#pragma once

// RemoteListeners: client-side caching and MONITOR for clients of the standalone port.
//
// A node that has such clients asks all nodes every second to tell it of the keys they change, or of
// the commands they run. Each shard numbers what it tells of keys. A gap in the numbers, or silence,
// makes the listening node invalidate everything, so no cached value outlives a lost message or node.

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "node/calls/call_link.h"
#include "node/wire/typed_calls.h"

namespace torc::cluster {

class RemoteListeners final : public EffectSink {
 public:
  // `link` must outlive it.
  explicit RemoteListeners(CallLink* link);
  ~RemoteListeners() override;
  RemoteListeners(const RemoteListeners&) = delete;
  RemoteListeners& operator=(const RemoteListeners&) = delete;

  // The args of kListen.
  static constexpr std::string_view kKeys = "keys";
  static constexpr std::string_view kCommands = "commands";

  // --- With all shards
  // The node wants what the step names, for a while.
  void Listen(NodeId node, const Step& step);
  // Renews what this node wants, and forgets those who have not. Returns when it is due again.
  MonoUs Look();

  // Sends the keys of an invalidation, in RESP, to the nodes that may have the client.
  void Redirect(ClientId target, std::string_view keys);
  Peers<RemoteListeners>& peers() { return peers_; }
  // Whether Look has anything to do.
  bool is_needed() const;
  // A flush is told once for all partitions that a turn has flushed.
  void EndTurn();
  bool has_flushed() const { return has_flushed_; }

 private:
  struct Listener {
    MonoUs until;
    uint64_t serial = 0;  // of the last kChanged
  };
  struct Speaker {
    MonoUs heard_at;
    uint64_t serial = 0;
  };

  void OnEffect(const Effect& effect) override;
  void OnUnitEnd(uint64_t unit) override;
  RemoteListeners& first() const { return peers_.first(); }
  ProcessServices& process() const { return *state_->services().process; }
  void Tell(NodeId node, Listener* listener, ChangedKeys changed);
  void TakeChanged(ShardAddress from, const ChangedKeys& changed);
  // Whether this shard's changes are watched for other nodes. All shards change that together.
  void SetWatching(bool is_watching);
  void SetMonitorRelay();

  ShardState* state_;
  Peers<RemoteListeners> peers_{state_, this};
  std::map<NodeId, Listener> for_keys_;
  std::vector<ChangedKeys::Key> changed_;  // in the unit under way
  bool has_flushed_ = false;
  // --- The first shard's, for all
  std::map<NodeId, MonoUs> for_commands_;
  std::map<std::pair<NodeId, uint32_t>, Speaker> speakers_;
  MonoUs listens_since_;
};

}  // namespace torc::cluster
