#pragma once

// ClientLimits: what one client may take of the server, and all together: input that no command
// ends, replies it does not read, time it lets pass, and memory (maxmemory-clients). Who goes
// beyond it is disconnected.
//
// A large value finds room in the keyspace before it arrives. Where that takes longer than reading
// it, the client waits: first come, first served.

#include <cstddef>
#include <deque>
#include <span>
#include <vector>

#include "config/server_options.h"
#include "loop/client_table.h"
#include "loop/command_batch.h"

namespace torc {

class Shard;

class ClientLimits {
 public:
  // All must outlive this.
  ClientLimits(Shard* shard, const ServerOptions* options, ClientTable* clients)
      : shard_(shard), options_(options), clients_(clients) {}
  // maxmemory-clients is one limit for the clients of all these tables; empty: for the own alone.
  void Share(std::vector<const ClientTable*> tables) { tables_ = std::move(tables); }

  // --- One client
  // Its input, of which no command is left to run, is longer than it may be.
  bool IsOverInput(const Connection& connection);
  // Replies wait for it beyond a limit: the hard one, or the soft one for too long.
  bool IsOverOutput(Connection& connection);
  // So many that sending must not even begin, however fast the client reads; or one was too large to
  // be built.
  bool IsFarOverOutput(Connection& connection);
  // Gives its session the limit of one reply, from the hard limit and maxmemory-clients. Where neither
  // is set, a read gets an error in place of more than `read_bytes_max`; 0: no limit.
  void LimitReplies(Connection& connection, size_t read_bytes_max) const;
  // It was silent for too long, unless it waits for something (`waits`: for the loop), or does not
  // prove who it is.
  bool IsOverTime(const Connection& connection, bool waits) const;
  // The connection is about to be freed.
  void Forget(const Connection* connection);

  // --- maxmemory-clients
  // Disconnects those with the largest buffers while all together take too much.
  void LimitAll();
  // The same before large requests run: what they take is free again behind them.
  void LimitLarge(std::span<const CommandBatch::Work> works);

  // --- Room for large values
  // Finds out whether the request that has begun to arrive brings any.
  void JudgeRequest(Connection& connection) const;
  // Evicts keys for one that has begun to arrive. Its rest is not read before there is room.
  void MakeRoomFor(Connection& connection);
  bool anybody_waits_for_room() const { return !roomless_.empty(); }
  // The next slice of work for the first of them.
  void ContinueMakingRoom();

 private:
  struct Roomless {
    Connection* connection;
    size_t missing_bytes;
  };

  void NoteOverOutput(const Connection& connection);
  // 0: no limit.
  size_t LimitBytes() const;
  size_t OwnLimitBytes() const;
  // A slice of it; how much has still to go.
  size_t EvictFor(size_t wanted_bytes);

  Shard* shard_;
  const ServerOptions* options_;
  ClientTable* clients_;
  std::vector<const ClientTable*> tables_;
  std::deque<Roomless> roomless_;  // do not read meanwhile
};

}  // namespace torc
