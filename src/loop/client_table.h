#pragma once

// All connections of a shard's loop, by id; what CLIENT LIST, INFO and CLIENT KILL see.

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "command/services.h"
#include "loop/connection.h"

namespace torc {

struct ClientFigures {
  uint64_t connections_received = 0;
  uint64_t connections_rejected = 0;
  uint64_t output_limit_disconnections = 0;
  uint64_t query_limit_disconnections = 0;
  uint64_t evicted = 0;  // over maxmemory-clients, or the OutputAccount
};

// Whether the OutputAccount covers it. Other nodes' links carry the commands of many clients, and
// replicas have limits of their own.
inline bool IsOrdinaryClient(const Session& session) {
  return session.forward_round == 0 && !session.no_evict && !IsReplica(session);
}

class ClientTable final : public ClientDirectory {
 public:
  Connection* Add(Stream stream, ConnectionOwner* owner, ClientId id);
  // Frees a connection; it must not be in any list of the loop.
  void Remove(Connection* connection);
  // Null if there is none. O(log N).
  Connection* Find(ClientId id) const {
    const auto it = connections_.find(id.value());
    return it == connections_.end() ? nullptr : it->second.get();
  }
  size_t size() const { return connections_.size(); }
  // The same; for any thread.
  size_t count() const { return count_.load(std::memory_order_relaxed); }
  ClientFigures& figures() { return figures_; }
  const ClientFigures& figures() const { return figures_; }
  // What all connections take, buffers included: each as it was when it was last served or looked
  // at. O(1). Any thread.
  size_t counted_bytes() const { return counted_bytes_.load(std::memory_order_relaxed); }
  // The same of what clients cost by not reading: replies, and the commands that wait behind them.
  size_t unread_bytes() const { return unread_bytes_.load(std::memory_order_relaxed); }
  void Count(Connection* connection);
  void Uncount(Connection* connection);

  // Those that are served: who was killed may still be there.
  size_t served_count() const { return connections_.size() - killed_count_; }
  // The longest buffers of late, a second or two. O(1), as the two above.
  struct BufferPeaks {
    size_t input_bytes = 0;
    size_t output_bytes = 0;
    void Include(const BufferPeaks& other) {
      input_bytes = std::max(input_bytes, other.input_bytes);
      output_bytes = std::max(output_bytes, other.output_bytes);
    }
  };
  BufferPeaks recent_peaks() const {
    BufferPeaks peaks = last_peaks_;
    peaks.Include(peaks_);
    return peaks;
  }
  // Closes a connection whose buffers take `bytes`, to free them.
  void Evict(Connection* connection, size_t bytes);
  // Visits up to `count` connections, going on where the last call stopped.
  void VisitSome(size_t count, const std::function<void(Connection&)>& visit);

  // --- ClientDirectory ---
  void ForEach(const std::function<void(Session&, const ClientSocket&)>& visit) override;
  void Disconnect(ClientId id, bool after_reply) override;
  Transport TransportOf(const Session& session) override;
  Session* SessionOf(ClientId id) override {
    Connection* connection = Find(id);
    const bool there = connection != nullptr && !connection->killed();
    return there ? &connection->session() : nullptr;
  }

 private:
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;  // in order of their ids
  std::atomic<size_t> counted_bytes_{0};  // changed by the loop's thread alone
  std::atomic<size_t> unread_bytes_{0};   // likewise
  std::atomic<size_t> count_{0};
  size_t killed_count_ = 0;
  uint64_t visit_next_ = 0;
  BufferPeaks peaks_;       // since all were visited
  BufferPeaks last_peaks_;  // the time before
  ConnectionOwner* owner_ = nullptr;
  ClientFigures figures_;
};

}  // namespace torc
