#pragma once

// What a node does for a client of the standalone port, on this node or another, that concerns no
// partition: the steps of node_plans.cc, and keyspace events from other nodes.

#include "node/shard/txn_link.h"

namespace torc::cluster {

// Whether the message can be served only with all shards of the process.
bool NodeCallNeedsAll(const TxnMessage& message);
// Whether the message, which came at `arrived`, counts keys and has to wait. It would miss a transaction
// whose client has its reply, but whose intents are not applied yet.
bool NodeCallAwaitsIntents(const TxnLink& link, const TxnMessage& message, MonoUs arrived);
// Any message to a node.
void ServeNodeCall(TxnLink* link, const TxnMessage& message);

}  // namespace torc::cluster
