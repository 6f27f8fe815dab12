#pragma once

// What the nodes of a simulated cluster have come to, seen from outside. Only nodes that run are looked at.

#include <optional>
#include <string>

#include "cluster/node.h"
#include "sim/driver/driver_world.h"

namespace torc::cluster::sim {

// Null if no process runs there.
const Node* NodeAt(const DriverWorld& world, size_t machine);
const Replica* ReplicaAt(const DriverWorld& world, size_t machine, GroupId group);
// The machine of the leader with the highest term, of those that have data and have committed in theirs.
std::optional<size_t> LeaderOf(const DriverWorld& world, GroupId group);
// Whether every partition has such a leader, and every node knows which.
bool AreLeadersKnown(const DriverWorld& world);
// Whether every partition has such a leader, and a witness among its voters.
bool DoWitnessesVote(const DriverWorld& world);

// What is not yet as the topology wants it; empty if all is. Its live nodes are the machines that run.
// They agree on it and know that the others are alive. Each group has the members and the leader
// that are wanted, and has left no replica behind.
std::string Unsettled(const DriverWorld& world);
std::string Describe(const Replica& replica);
// A line for each replica of each partition that is not as the topology wants it.
std::string DescribeUnsettled(const DriverWorld& world);

}  // namespace torc::cluster::sim
