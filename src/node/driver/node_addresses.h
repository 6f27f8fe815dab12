#pragma once

// NodeAddresses: where this node finds the others, by its configuration, and where they find it.

#include <optional>
#include <string>
#include <vector>

#include "node/driver/driver_context.h"

namespace torc::cluster {

// Parses the addresses of a directive that is known to be valid. `bus_port`: for those that name
// none; 0: the default.
std::vector<NodeAddress> AddressesOf(const std::vector<std::string>& words, int64_t bus_port);

class NodeAddresses {
 public:
  explicit NodeAddresses(DriverContext* context) : context_(context) {}

  // Returns the port for the bus.
  uint16_t ReadOptions();
  const std::vector<NodeAddress>& listed() const { return listed_; }  // by cluster-nodes
  const std::vector<NodeAddress>& joined() const { return joined_; }  // by cluster-join
  const std::vector<NodeAddress>& seeds() const { return joined_.empty() ? listed_ : joined_; }
  // This node's address as far as it is configured; the host may be missing.
  NodeAddress OwnAddress() const;

  void DialListed();
  // The node has dialled this address and reached itself.
  void OnSelf(const NodeAddress& address);

 private:
  void NoteListedPorts(const NodeAddress& listed);

  DriverContext* context_;
  std::vector<NodeAddress> listed_;
  std::vector<NodeAddress> joined_;
  std::optional<size_t> own_place_;  // in listed_
  bool ports_are_mapped_ = false;    // others reach this node at the ports of that place
};

}  // namespace torc::cluster
