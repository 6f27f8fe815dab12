#pragma once

// NodeLink: a connection to another node's client port, over which that node runs commands of this
// node's clients (CLUSTER FORWARD). Commands are pipelined, and kept until their replies arrive, so
// that one which did not run can be retried, on that node or another.
//
// The network callbacks only buffer input; Next reports the outcome of each command.

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/ids.h"
#include "command/session/quorum.h"
#include "loop/forward/stamp_lanes.h"
#include "net/connector.h"
#include "net/stream.h"
#include "node/link_proof.h"
#include "resp/reply_scanner.h"

namespace torc {

class Connection;

class NodeLink final : private StreamHandler {
 public:
  // The identity and session state under which a command runs. All nodes know the same users.
  struct Caller {
    std::string user;
    DbIndex db;
    int protocol = 2;
    WriteCopies write_copies = WriteCopies::kConfigured;
    bool no_touch = false;
    std::optional<int32_t> nearest_age_ms{};  // set if a copy may answer its reads; as in ReadLevel
    auto operator<=>(const Caller&) const = default;
  };
  // How a command uses its link.
  enum class Use : uint8_t {
    kShares,     // it shares the link with other clients
    kBlocks,     // it may block: the link is dedicated to its client until the reply
    kWatches,    // WATCH: the link stays dedicated to its client
    kUsesWatch,  // the EXEC that follows such a WATCH
  };
  struct Call {
    Connection* client = nullptr;
    const Caller* caller = nullptr;
    Use use = Use::kShares;
    int hash_slot = 0;
    int ordered_slot = kNoSlot;  // NodeForwarder::OrderedSlotOf
    uint32_t reply_slot = 0;
    uint32_t reply_count = 1;  // more for MULTI … EXEC; the client gets the last
    bool wants_reply = true;
    bool only_reads = false;         // read-only, so safe to run twice
    bool goes_to_nearest = false;    // to the nearest copy, not to the leader
    bool goes_to_any_owner = false;  // its keys are available ones
    bool may_be_repeated = true;     // else it gets no stamp
    bool is_stamped = false;         // it has room for a stamp, and may be sent twice
    bool is_trial = false;           // it is its client's ForwardedCalls::tried
    int64_t give_up_ns = 0;          // deadline for retries; set when the call is first parked
    int64_t sent_ns = 0;             // set for stamped and for blocking commands
    LanePlace place{};
  };
  enum class Fate : uint8_t { kAnswered, kNotRun, kUnknown };
  struct Outcome {
    Call call;
    Fate fate;
    std::string_view command;  // as it was sent
    std::string_view reply;
    bool ends_round = false;  // it was the first to be refused, and the later ones are for its sake
  };
  struct Target {
    std::string node;  // the node's name
    std::string host;
    uint16_t port = 0;
    const TlsContext* tls = nullptr;  // null: none
  };

  // Starts connecting. `on_news` is called when Next has work to do. All pointers must outlive the
  // link.
  NodeLink(EventLoop* loop, Target target, const cluster::LinkProof* proof,
           std::function<void(NodeLink*)> on_news);

  // --- Commands
  // Returns the buffer to write the next command into; call Add afterwards. `caller` must outlive
  // the link.
  Buffer* Begin(const Caller* caller);
  // Queues the command just written. `stamp` fills the room that it has for one.
  void Add(const Call& call, const Stamp* stamp = nullptr);
  // Sends the queued commands, as far as the connection accepts them.
  void Flush();
  // Reads the replies that have arrived. Returns true if it has set `outcome` for the oldest
  // command; `outcome` is valid until the next call.
  bool Next(Outcome* outcome);
  // Closes the link: no more replies will come.
  void End(std::string why);
  // The same because its client needs it no more, which is no fault of the other node.
  void Dismiss();

  // Whether the link takes no commands for now: one was refused, and later ones must not overtake
  // those sent before the refusal came.
  bool settling() const { return settling_; }
  bool ended() const { return !end_.empty(); }
  const std::string& end() const { return end_; }  // the reason why it ended
  bool is_dismissed() const { return is_dismissed_; }
  bool serves() const { return phase_ == Phase::kServes; }
  bool idle() const { return pending_.empty(); }
  size_t waiting_bytes() const { return commands_.size(); }
  const std::string& node() const { return target_.node; }
  std::string address() const { return target_.host + ":" + std::to_string(target_.port); }

  Connection* holder = nullptr;  // the client that the link is dedicated to, if any
  bool is_shared = false;
  int64_t began_ns = 0;
  StampLane* lane = nullptr;
  std::set<std::string, std::less<>> sent_scripts;  // digests of those whose text it has carried

 private:
  enum class Phase : uint8_t { kConnects, kGreets, kProves, kServes };
  struct Pending {
    Call call;  // without a client: the link's own command
    size_t size_bytes = 0;
    uint32_t reply_count = 0;  // replies received so far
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
  // The fate of the oldest command when no reply will come.
  Fate FateOfFirst() const;
  void DropFirst();

  Target target_;
  const cluster::LinkProof* proof_;
  std::function<void(NodeLink*)> on_news_;
  Phase phase_ = Phase::kConnects;
  Connector connector_;
  Stream stream_;
  std::string end_;
  bool is_dismissed_ = false;
  bool has_told_ = false;  // on_news was called since the last Next that found nothing

  Buffer commands_;  // the commands that are not answered yet
  size_t begun_ = 0;
  size_t sent_ = 0;  // bytes of commands_ that were sent
  std::deque<Pending> pending_;
  const Caller* caller_ = nullptr;  // of the last command added
  bool settling_ = false;
  bool refuses_all_ = false;  // the other node rejected the last Caller
  bool drops_first_ = false;  // Next has reported the oldest command

  Buffer input_;
  size_t reply_bytes_ = 0;  // bytes of input_ that Next has reported
  ReplyScanner scanner_;
};

// Orders calls by client, and those of one client as it has sent them.
bool IsSentBefore(const NodeLink::Call& a, const NodeLink::Call& b);

}  // namespace torc
