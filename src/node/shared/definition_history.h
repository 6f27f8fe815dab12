#pragma once

// DefinitionHistory: function libraries, indexes and dictionaries, for CHANGES. They are records of the
// topology, of which a node learns states and may skip some, so there is no common log to read. Instead a
// client's place names the state that it has seen, by a hash of each definition, and the client gets the
// commands that lead from there to this node's state. Several changes of one definition may so come as one.
//
// The latest former texts are kept, so that these commands are the usual small ones. A node that lacks
// the text which the client has seen, as after a restart, drops that definition and creates it again.
// So a place never has a gap in definitions.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/shared_bytes.h"
#include "cluster/topology/topology_state.h"
#include "command/cluster/cluster_interface.h"

namespace torc::cluster {

class DefinitionHistory {
 public:
  // The limits of the former texts.
  static constexpr size_t kFormerMax = 1024;
  static constexpr size_t kFormerBytesMax = size_t{4} << 20;

  // What a client has seen.
  struct Seen {
    Epoch epoch{};
    // The hash of each definition's text, of 63 bits, by that of its name, which is never 0.
    std::map<uint64_t, uint64_t> hashes{};
  };

  // --- The consensus thread
  // Costs nothing unless the topology has another epoch than the last one.
  void Follow(const TopologyState& topology);
  void Clear();

  // --- Any thread
  // Visits all commands that follow `*seen`, and moves it on; an unset one begins at the present. A node
  // that is behind the client reports nothing.
  void Read(std::optional<Seen>* seen, const ChangeVisitor& visit) const;
  size_t size_bytes() const;

 private:
  struct Text {
    uint64_t hash = 0;
    SharedBytes bytes{};  // empty: the definition was removed
  };
  struct Definition {
    std::string name;  // as in SharedChange
    Text text;
  };

  void KeepFormer(Text text);
  // The text that the client has seen: empty if none, nothing if it is not kept.
  std::optional<SharedBytes> TextSeen(const Seen& seen, uint64_t name_hash,
                                      const Text& present) const;

  mutable std::mutex mutex_;
  // Guarded by the lock. The consensus thread reads them without it, as their only writer.
  std::optional<Epoch> epoch_;
  std::map<uint64_t, Definition> present_;  // by the hash of the name; removed ones stay
  std::deque<Text> former_;                 // oldest first
  size_t present_bytes_ = 0;
  size_t former_bytes_ = 0;
};

}  // namespace torc::cluster
