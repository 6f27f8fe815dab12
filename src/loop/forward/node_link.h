#pragma once

// NodeLink: a connection to another node's port for clients, over which that node runs commands of
// this node's clients (CLUSTER FORWARD). They leave many at a time, are answered in order, and are
// kept until then: what did not run there can be sent again, there or elsewhere.
//
// The network's callbacks only collect. Next tells what has become of the commands.

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/ids.h"
#include "command/cluster/quorum.h"
#include "loop/forward/stamp_lanes.h"
#include "net/connector.h"
#include "net/stream.h"
#include "node/link_proof.h"
#include "resp/reply_scanner.h"

namespace torc {

class Connection;

class NodeLink final : private StreamHandler {
 public:
  // For whom a command runs. All nodes know the same users.
  struct Caller {
    std::string user;
    DbIndex db;
    int protocol = 2;
    WriteCopies write_copies = WriteCopies::kConfigured;
    bool no_touch = false;
    auto operator<=>(const Caller&) const = default;
  };
  // What a command has to do with its link.
  enum class Use : uint8_t {
    kShares,     // it is one of many
    kBlocks,     // it may wait for long: until it is answered the link is its client's
    kWatches,    // WATCH: the link stays its client's
    kUsesWatch,  // EXEC, behind that
  };
  struct Call {
    Connection* client = nullptr;
    const Caller* caller = nullptr;
    Use use = Use::kShares;
    int hash_slot = 0;
    uint32_t reply_slot = 0;
    uint32_t reply_count = 1;  // of MULTI, what it queues, and EXEC: the last is for the client
    bool wants_reply = true;
    bool only_reads = false;  // it may run twice
    bool is_stamped = false;  // it has room for a stamp, and may be sent twice
    int64_t give_up_ns = 0;   // set once a node has not run it
    int64_t sent_ns = 0;      // of one that is stamped, or blocks
    LanePlace place{};
  };
  enum class Fate : uint8_t { kAnswered, kNotRun, kUnknown };
  struct Outcome {
    Call call;
    Fate fate;
    std::string_view command;  // as it was sent
    std::string_view reply;
  };
  struct Target {
    std::string node;  // its name
    std::string host;
    uint16_t port = 0;
    const TlsContext* tls = nullptr;  // null: none
  };

  // Begins to connect. `on_news`: Next has something to do. All pointers must outlive the link.
  NodeLink(EventLoop* loop, Target target, const cluster::LinkProof* proof,
           std::function<void(NodeLink*)> on_news);

  // --- Commands
  // Where the next command is to be written; then Add. Of the caller a copy is not made.
  Buffer* Begin(const Caller* caller);
  // With this stamp in the room that the command has for one.
  void Add(const Call& call, const Stamp* stamp = nullptr);
  // Sends what was added, as far as the connection takes it.
  void Flush();
  // Takes what has come. True with what has become of the first command: `outcome` is good until the
  // next call.
  bool Next(Outcome* outcome);
  // No answers come any more.
  void End(std::string why);

  // While it takes no more: a command was refused, and nothing that was sent before that may be
  // overtaken.
  bool settling() const { return settling_; }
  bool ended() const { return !end_.empty(); }
  const std::string& end() const { return end_; }  // why
  bool serves() const { return phase_ == Phase::kServes; }
  bool idle() const { return pending_.empty(); }
  size_t waiting_bytes() const { return commands_.size(); }
  const std::string& node() const { return target_.node; }
  std::string address() const { return target_.host + ":" + std::to_string(target_.port); }

  Connection* holder = nullptr;  // for whom alone it is just now
  bool is_shared = false;
  int64_t began_ns = 0;
  StampLane* lane = nullptr;

 private:
  enum class Phase : uint8_t { kConnects, kGreets, kProves, kServes };
  struct Pending {
    Call call;  // without a client: what the link says by itself
    size_t size_bytes = 0;
    uint32_t reply_count = 0;  // so far
    bool refused = false;
  };

  void OnConnected(StatusOr<Stream> stream);
  void OnRead(std::string_view bytes) override;
  void OnWritable() override { Tell(); }
  void OnSecured() override { Greet(); }
  void OnEnd(StreamEnd end) override;
  void Tell();
  void Greet();
  void Say(std::string_view word, std::string_view argument);
  void ReadGreeting(std::string_view reply);
  void Introduce(const Caller& caller);
  // What is known of the first command when no answer will come.
  Fate FateOfFirst() const;
  void DropFirst();

  Target target_;
  const cluster::LinkProof* proof_;
  std::function<void(NodeLink*)> on_news_;
  Phase phase_ = Phase::kConnects;
  Connector connector_;
  Stream stream_;
  std::string end_;
  bool has_told_ = false;  // on_news was called since the last Next that found nothing

  Buffer commands_;  // those that are not answered
  size_t begun_ = 0;
  size_t sent_ = 0;  // so many of their bytes
  std::deque<Pending> pending_;
  const Caller* caller_ = nullptr;  // of the last
  bool settling_ = false;
  bool refuses_all_ = false;  // the other node did not take the last caller
  bool drops_first_ = false;  // Next has told of it

  Buffer input_;
  size_t reply_bytes_ = 0;  // at its front: told, too
  ReplyScanner scanner_;
};

}  // namespace torc
