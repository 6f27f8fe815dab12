#pragma once

// A client of the shards that speaks for an HTTP connection. It is one end of a pair of sockets; the
// server serves the other end like any client's. So users, limits, MONITOR, loading, several shards
// and a cluster mean the same for HTTP as for RESP, and no shard does an HTTP client's work.

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "net/stream.h"
#include "resp/reply_scanner.h"
#include "torc/reply.h"

namespace torc {

class EventLoop;

class ShardClient final : private StreamHandler {
 public:
  using Command = std::vector<std::string>;
  // One reply for each command; fewer if the server has closed the connection meanwhile.
  using OnReplies = std::function<void(std::vector<Reply>)>;
  // Nothing if the server has closed the connection.
  using OnReply = std::function<void(std::optional<Reply>)>;
  // The whole cluster, as a client of standalone-port does, only where the node has that port.
  enum class Sees : bool { kNode, kCluster };
  // See command/session/monitoring_client.h.
  enum class Purpose : bool { kKeys, kMonitoring };
  struct Kind {
    Sees sees = Sees::kNode;
    Purpose purpose = Purpose::kKeys;
    bool operator==(const Kind&) const = default;
  };
  // Takes over a connected socket to be served as a new client's. Any thread.
  using Connect = std::function<void(int descriptor, Kind kind)>;

  // Null if the process has no descriptors left. `loop` must outlive the client.
  static std::unique_ptr<ShardClient> Open(EventLoop* loop, const Connect& connect, Kind kind);

  // Runs the commands one behind the other, each only when the one before it is answered: what they
  // take together holds up nobody. `then` runs within RunOnce and may destroy the client. One call
  // at a time.
  void Ask(std::vector<Command> commands, OnReplies then);
  // Adds a command to the pipeline, which Flush sends. `then` runs within RunOnce; that of the last
  // command may destroy the client.
  void Queue(std::span<const std::string> command, OnReply then);
  void Flush();
  // False once the server has closed the connection.
  bool open() const { return stream_.open(); }

 private:
  explicit ShardClient(Stream stream);
  void SendNext();
  // Passes on the oldest reply. False if it was the last one: the client may be gone then.
  bool Deliver(std::optional<Reply> reply);
  void OnRead(std::string_view bytes) override;
  void OnWritable() override {}
  void OnEnd(StreamEnd end) override;

  Stream stream_;
  Buffer output_;
  std::deque<OnReply> awaited_;
  Buffer input_;
  ReplyScanner scanner_;
  std::vector<Command> commands_;  // of Ask, as are the next two
  std::vector<Reply> replies_;
  OnReplies then_;
};

}  // namespace torc
