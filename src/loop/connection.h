#pragma once

// Connection: one client's socket with its session, what it has sent and not yet been served, and
// the parser's place in it. Callbacks only collect; ShardLoop executes.

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "base/memory.h"
#include "command/dispatch/routing.h"
#include "command/services.h"
#include "command/session/session.h"
#include "config/config_values.h"
#include "loop/key_holds.h"
#include "loop/open_wait.h"
#include "loop/traffic_watch.h"
#include "memcached/gateway.h"
#include "net/input_buffer.h"
#include "net/stream.h"
#include "resp/request_parser.h"

namespace torc {

class Connection;
class NodeLink;

enum class ClientProtocol : uint8_t { kResp, kMemcached, kSentinel };

// Why a connection's next command does not run yet.
enum class Waiting : uint8_t {
  kNothing,
  kReplies,  // for the replies of other shards to its commands so far
  kShards,   // for shards to be borrowed
  kRoom,     // for another shard to take what it was sent
  kQuota,    // for its user's limits to allow more
  // --- WriteOrder
  kOwnWrites,  // for its earlier writes to take effect
  kHolders,    // for the other nodes to hold its keys
  kHeldKeys,   // for another client's pipeline to free its keys
};

class UserMeter;

// A connection's part in the limits of its user (UserQuotas).
struct UserSeat {
  std::shared_ptr<UserMeter> meter{};  // null: the user has none
  uint64_t charged_bytes_out = 0;
  bool is_counted = false;           // among the user's connections
  bool has_turn = false;             // it has waited, and comes before those that still do
  bool refuses_transaction = false;  // the one that is open
};

// A pipeline's writes over several slots that are under way together.
struct OverlappingWrites {
  struct Write {
    uint64_t number;  // the coordinator's
    uint32_t reply_slot;
  };
  std::vector<Write> writes;
  absl::flat_hash_set<uint64_t> keys;  // the hashes of theirs, and of those that they overlapped
};

// A connection's commands that other nodes have (NodeForwarder).
struct ForwardedCalls {
  size_t awaited = 0;       // replies
  size_t parked = 0;        // of these, commands that no node has taken yet
  NodeLink* own = nullptr;  // for this connection alone: it blocks, or watches keys there
  bool blocks = false;
  bool watches = false;
  bool has_lost_watch = false;  // a watched key has moved: EXEC returns nil
  bool is_sent_back = false;    // by a lock here: later commands wait for the awaited ones
  uint32_t refusal_count = 0;   // how often one of the awaited has made a link refuse its round
  uint64_t slot_bits = 0;       // of the awaited commands: their slots modulo 64
  uint64_t copy_slot_bits =
      0;  // likewise, of reads that other shards' leased copies may still have
  std::vector<int> watched_slots;  // over `own`
  std::vector<int> read_slots;     // of a client of standalone-port: of the awaited reads
  uint64_t roles = 0;              // ShardGroups::role_changes when the first of these was sent
  // A script that its leader is trying, and that is coordinated here if the trial fails.
  const Command* tried = nullptr;
  std::vector<std::string> tried_args;
  std::unique_ptr<OverlappingWrites> overlapping;  // null: none
};

// The likely size of a reply that another shard or node is yet to give.
class ReplyEstimate {
 public:
  size_t bytes() const { return bytes_; }
  void Note(size_t reply_bytes) {
    bytes_ = std::max({reply_bytes, bytes_ - bytes_ / 8, kBytesMin});
  }

 private:
  // Small replies do not prove that the next ones will be small.
  static constexpr size_t kBytesMin = size_t{256} << 10;
  size_t bytes_ = 4 * kBytesMin;
};

// Told when a connection has something for the execute phase.
class ConnectionOwner {
 public:
  virtual void Ready(Connection* connection) = 0;

  // A connection's TLS handshake is done, and nothing was read yet.
  std::function<void(Connection&)> secured{};

  // A client's commands wait while it has more to read than this (OutputAccount).
  static constexpr size_t kUnreadBytesMax = size_t{64} << 20;
  size_t unread_bytes_max = kUnreadBytesMax;

  uint64_t reads = 0;   // of all its connections' sockets
  uint64_t writes = 0;  // to them
  uint64_t bytes_in = 0;
  uint64_t bytes_out = 0;
  memcached::Counters memcached_counters;

 protected:
  ~ConnectionOwner() = default;
};

class Connection final : public StreamHandler, public ClientSocket {
 public:
  // The owner must outlive the connection.
  Connection(Stream stream, ConnectionOwner* owner);

  // Before anything is read. Its input and its session's replies are RESP all the same. The limit
  // must outlive the connection.
  void SpeakMemcached(const int64_t* value_bytes_max, Clock* clock);
  // What a memcached client has sent that is in no complete command, or awaits its reply.
  size_t gateway_bytes() const { return gateway_ == nullptr ? 0 : gateway_->buffered_bytes(); }
  // Frees the empty buffers of a memcached client that are larger than this.
  void ShrinkGateway(size_t kept_bytes_max);

  Session& session() { return session_; }
  const Session& session() const { return session_; }
  InputBuffer& input() { return input_; }
  const InputBuffer& input() const { return input_; }
  // What is to be parsed next: the input, with more of what was put off if that is needed.
  std::string_view Requests() {
    // A block is worked off before the next joins it, unless a request goes on there.
    if (input_.has_put_off() && (input_.empty() || !parser_.idle())) [[unlikely]]
      input_.TakeBack();
    return input_.bytes();
  }
  RequestParser& parser() { return parser_; }
  // Parses what Requests returned, with what was put aside of the first request.
  RequestParser::Result Parse(std::string_view bytes, size_t commands_max,
                              const ParseLimits& limits, RequestBatch* batch, size_t* consumed) {
    if (aside_ != nullptr) [[unlikely]]
      return ParseBehindAside(bytes, commands_max, limits, batch, consumed);
    return parser_.Take(bytes, commands_max, limits, batch, consumed);
  }
  // Puts a command before the input. Nothing of the input is parsed yet.
  [[gnu::cold]] void RepeatCommand(Argv argv);
  // Takes nothing more from the client. These requests replace its input, and get no replies.
  [[gnu::cold]] void EndWith(std::string_view requests);
  // Whole arguments of a large request that is not complete go into blocks of their own.
  void PutAside();
  // The unfinished array request: its size with the rest of the value being read, and its command.
  size_t unfinished_bytes() const;
  std::string_view unfinished_name() const;
  // Drops what has arrived of that request. To be repeated before Requests() while
  // parser().discarding().
  [[gnu::cold]] void Discard();
  // What was put aside of the request that comes first; it does not count as input any more.
  bool has_put_aside() const { return aside_ != nullptr; }
  size_t aside_bytes() const { return aside_ == nullptr ? 0 : aside_->bytes; }
  // The blocks that the first request fills, from which its values may be taken.
  std::vector<Buffer*> AsideBlocks();
  // Those parsed last, of so many bytes of the input, have been executed.
  void Consume(size_t wire_bytes, size_t command_count) {
    // A value, or a batch, may have taken all there was.
    if (!input_.empty()) input_.Consume(wire_bytes);
    if (aside_ != nullptr && command_count > 0) [[unlikely]]
      aside_.reset();
  }
  // The first `run` commands of those parsed last have been executed, the others are to be parsed
  // again.
  void ParseAgainBehind(size_t run);
  Stream& stream() { return stream_; }
  const Stream& stream() const { return stream_; }

  // What may be sent now, encrypted if need be: nothing while an earlier rest is still on its way.
  std::string_view Sendable(const ReplyGate& gate);
  // Sends it with one system call of its own.
  void Flush(const ReplyGate& gate);
  // The outcome of sending the first `sendable_bytes` bytes: how many were taken, or a negative
  // errno. The rest is given to the loop if the peer does not keep up.
  void Sent(size_t sendable_bytes, int64_t result);
  // All replies have reached the kernel.
  bool drained() const { return session_.replies.empty() && unsent_bytes() == 0; }
  size_t pending_output_bytes() const { return session_.replies.pending_bytes() + unsent_bytes(); }
  // The client has so much to read that its next commands wait until it has. They are still taken
  // from the kernel: it may send all before it reads anything.
  bool congested() const { return congested_; }
  void LookAtTraffic(int64_t now_ms);
  ClientClass client_class() const {
    if (IsReplica(session_)) return ClientClass::kReplica;
    return session_.subscriptions != nullptr ? ClientClass::kPubSub : ClientClass::kNormal;
  }
  void OnSecured() override {
    if (owner_->secured) owner_->secured(*this);
  }
  // --- ClientSocket
  // The system is asked once, and only if somebody wants to know.
  const ClientAddresses& addresses() const override;
  Transport DescribeTransport() const override;

  size_t allocated_bytes() const;
  // Of a value that has begun to arrive: what is still to come, as far as the client says, and has
  // no room yet.
  size_t wanted_bytes() const {
    const size_t wanted_bytes = parser_.wanted_bytes();
    return wanted_bytes - std::min(wanted_bytes, input_.free_bytes());
  }

  // The peer sends no more: the connection is closed once its commands have run. Or it was killed.
  bool ended() const { return ended_; }
  // Closed at the next occasion, whatever it still has to get, or has sent.
  void Kill();
  // Kills it, and returns true, if its next reply waits for a ticket that has failed. What became of the
  // command is not known, and silence says just that.
  bool KillIfTicketFailed(CommitWaits* waits);
  // Where those that were killed and are still there are counted.
  void CountKillsIn(size_t* count) { killed_count_ = count; }
  bool killed() const { return killed_; }

  bool is_parked() const { return parked_for != WaitCause::kNone; }
  // Why its next command does not run, and why replies do not leave; without waits for other shards.
  WaitCause CauseOfNextCommand() const;
  WaitCause CauseOfReplies() const;
  // Whether it is the server that keeps the next command from running, so the client is not idle.
  bool is_held_up() const {
    return is_parked() || waiting == Waiting::kQuota ||
           (session_.fills != nullptr && session_.fills->withholds_reply());
  }

  // For the owner's lists.
  bool queued = false;                      // in the list of the ready
  WaitCause parked_for = WaitCause::kNone;  // in that queue of ParkedClients
  bool held = false;                        // replies wait for the disk
  bool throttled = false;                   // not read from, since its pipeline waits
  bool backlog = false;                     // more commands have arrived than a turn takes
  bool skips_trial = false;  // its next command is a script that another shard has sent back
  Waiting waiting = Waiting::kNothing;
  size_t counted_bytes = 0;         // in the sum of all clients' memory
  size_t counted_unread_bytes = 0;  // in the sum of the OutputAccount
  // Its last large request is a write. Then its input is claimed: it counts against maxmemory.
  bool brings_data = false;
  CountedClaim input_claim;
  // A connection does not count against maxmemory: maxclients bounds them.
  TransitClaim own_claim{sizeof(Connection) + Stream::allocated_bytes()};
  TrafficWatch traffic;
  ReplyEstimate remote_replies;
  bool closing = false;    // its end waits until it may concern other shards
  size_t sent_to = 0;      // the shard of its last command that went to another
  ShardSet wanted_shards;  // kShards: these
  ForwardedCalls forwarded;
  UserSeat seat;
  OrderSeat order;
  std::list<OpenWait> open_waits;   // oldest first (WaitTimes)
  int64_t soft_limit_since_ms = 0;  // beyond the soft output limit since then; 0: is not

 private:
  RequestParser::Result ParseBehindAside(std::string_view bytes, size_t commands_max,
                                         const ParseLimits& limits, RequestBatch* batch,
                                         size_t* consumed);

  // The commands that these bytes of a memcached client complete.
  std::string_view TranslateRequests(std::string_view bytes);
  // Sendable and Sent for such a client.
  std::string_view TranslateReplies(size_t ready_bytes);
  void SentTranslated(size_t sent_bytes);
  // Encrypts the first so many bytes of the replies; what is to be sent then.
  std::string_view Seal(size_t ready_bytes);
  // The same bytes go behind those that are on their way.
  [[gnu::cold, gnu::noinline]] void GiveAway(size_t ready_bytes);
  // Of a request that is too large for one block: what has arrived whole.
  struct Aside {
    std::vector<Buffer> blocks;
    size_t bytes = 0;
    int32_t args_left = 0;  // behind them
    size_t rest_bytes = 0;  // the same, once the request was parsed
  };
  void CountSent(size_t bytes) {
    owner_->bytes_out += bytes;
    session_.bytes_out += bytes;
  }
  // More or less waits for the client than before.
  void NoteUnread();
  size_t unsent_bytes() const { return stream_.pending_bytes() + stream_.sealed().size(); }

  size_t TurnBytesMax() override;
  std::span<char> ReadTarget() override;
  void OnRead(std::string_view bytes) override;
  void OnWritable() override;
  void OnEnd(StreamEnd end) override;

  Stream stream_;
  ConnectionOwner* owner_;
  InputBuffer input_;
  RequestParser parser_;
  std::unique_ptr<Aside> aside_;                 // null: nothing is
  std::unique_ptr<memcached::Gateway> gateway_;  // null: the client speaks RESP
  Session session_;
  mutable std::unique_ptr<const ClientAddresses> addresses_;  // null: nobody asked yet
  bool congested_ = false;
  bool ended_ = false;
  bool killed_ = false;
  size_t* killed_count_ = nullptr;
};

}  // namespace torc
