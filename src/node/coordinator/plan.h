#pragma once

// A plan turns one call of a command into steps for partitions and nodes, and their answers into its
// reply. It runs in stages: each is called with the answers to the steps of the one before. The last stage
// is a function of its own, which the one before names.

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/coordinator/attempt.h"
#include "node/txn/scratch.h"
#include "resp/reply_parts.h"
#include "resp/resp_text.h"

namespace torc::cluster {

class Stage;
using Plan = void (*)(Stage& stage);

// What a plan keeps between stages.
class PlanState {
 public:
  virtual ~PlanState() = default;
};

struct Call {
  Plan plan = nullptr;
  const Command* command = nullptr;
  Words args{};
  DbIndex db{};
  uint8_t protocol = 2;
  bool no_touch = false;
  bool checks_memory = false;
  bool locks_exclusively = false;
  bool is_inside = false;   // of MULTI or a script
  bool has_waited = false;  // a blocking command that has found nothing before
  bool of_script = false;   // OOM is its reply, and not the end of the transaction
  bool is_unseen = false;   // its reply goes to no client, so it may name any key
  uint64_t interest = 0;    // for kWatch, kCheckWatch and kAwait
  size_t repeat_count = 0;  // its script has called this command so often before
  std::optional<std::string> reply{};
  // The indexes that go if the transaction commits (conclusion.h).
  enum class Drop : uint8_t { kNone, kNamed, kOfDatabase, kAll };  // the name is args[1]
  Drop drop = Drop::kNone;

  int stage = 0;
  bool is_last_stage = false;  // its answers make the reply: later calls need not wait for them
  std::vector<std::string> answers{};
  std::string known_reply{};  // of Stage::EndWithReply
  std::unique_ptr<PlanState> state{};
  std::vector<std::pair<PartitionId, uint64_t>> numbers{};  // of all its steps
};

// What a plan is given.
class Stage {
 public:
  struct Parts {
    ShardState* state = nullptr;
    Scratch* scratch = nullptr;
    Attempt* attempt = nullptr;
    const Session* client = nullptr;
    Rng* rng = nullptr;
    std::optional<int64_t>* removed = nullptr;
  };
  Stage(const Parts& parts, Call* call);
  // Hands the steps to the attempt.
  ~Stage();
  Stage(const Stage&) = delete;
  Stage& operator=(const Stage&) = delete;

  Call& call() const { return *call_; }
  // The plan's state, which the first stage that asks for it makes.
  template <typename State>
  State& StateAs() const {
    if (call_->state == nullptr) call_->state = std::make_unique<State>();
    return static_cast<State&>(*call_->state);
  }
  int number() const { return call_->stage; }
  Argv argv() const { return argv_; }
  const Command& command() const { return *call_->command; }
  // To the steps of the stage before, in their order. Of nodes, only those that have come.
  std::vector<std::string>& answers() { return answers_; }
  ShardState& state() const { return *parts_.state; }
  const Session& client() const { return *parts_.client; }
  Rng& rng() const { return *parts_.rng; }
  PartitionId PartitionOf(std::string_view key) const;
  bool has_available_keys();
  // How many available keys the command has removed, in this attempt or an earlier one.
  std::optional<int64_t>& removed() const { return *parts_.removed; }
  size_t partition_count() const { return parts_.state->groups.size(); }

  // --- Steps. A returned step may be changed until the next is added.
  // A command whose keys are in one partition, in RESP2. If they are available ones, it runs at once
  // on one of their owners, outside the transaction.
  Step& Ask(Words args) { return Ask(call_->db, std::move(args)); }
  Step& Ask(DbIndex db, Words args);
  // The same in the client's protocol, for a reply that is passed on.
  void AskForClient(Words args) { Ask(std::move(args)).protocol = call_->protocol; }
  void OnKey(Step::Op op, DbIndex db, Words args);
  void OnPartition(Step::Op op, size_t partition, Words args);
  // kAll does not wait for a suspected node. kAllThatReport is kAllThatAnswer for a step that changes
  // nothing, and so may overtake others.
  enum class Nodes : uint8_t { kThis, kAll, kAllThatAnswer, kAllThatReport, kAllButFailed };
  void OnNodes(Nodes nodes, Step::Op op, Words args);
  // In the first stage has those nodes run the call itself, and returns false. This node's reply is the first.
  bool HasAsked(Nodes nodes) {
    if (number() == 0) OnNodes(nodes, Step::Op::kNodeCommand, call_->args);
    return number() > 0;
  }
  // In place of steps: others are served before the next stage of long work.
  void Yield() { yields_ = true; }
  // The following stages are those of another plan.
  void GoOnWith(Plan next) { call_->plan = next; }
  // No step follows those of this stage. `last` makes the reply of their answers.
  void EndWith(Plan last) {
    GoOnWith(last);
    call_->is_last_stage = true;
  }
  // Likewise, where the reply is known. kUnlessError: an error among the answers takes its place.
  enum class Holds : bool { kAlways, kUnlessError };
  void EndWithReply(std::string reply, Holds holds = Holds::kAlways);
  // Likewise, with one command whose reply is the call's.
  void EndWithCommand(Words args);
  void NoteProgress() { parts_.attempt->NoteProgress(); }
  // The steps so far have no effect after all.
  void VoidSteps();

  // --- The reply
  void Reply(std::string bytes) { call_->reply = std::move(bytes); }
  template <typename Write>
  void ReplyBy(const Write& write) {
    Buffer bytes;
    ReplyWriter writer(&bytes, call_->protocol);
    write(writer);
    Reply(std::string(bytes.view()));
  }
  void ReplyInteger(int64_t value) { Reply(EncodedInteger(value)); }
  // Replies with the first answer that is an error, if there is one.
  bool PassesOnError();

  // --- The scratch shard, for a try with the call's own arguments
  Scratch& BeginScratch();
  Scratch::Result RunInScratch();
  // What the call replies where none of its keys exists: an error if its arguments are wrong.
  std::string ReplyWithoutKeys();

 private:
  struct Added {
    Step step;
    LockRequest locks{};
    PartitionId partition{};
    std::optional<NodeId> node{};
    int available_slot = kNoSlot;  // for any owner of it
    Attempt::Wait wait = Attempt::Wait::kUntilSuspected;
  };
  LockMode KeyMode() const {
    return call_->locks_exclusively ? LockMode::kExclusive : LockMode::kShared;
  }

  Parts parts_;
  Call* call_;
  std::vector<std::string_view> argv_;
  std::vector<std::string> answers_;
  std::vector<Added> added_;
  bool yields_ = false;
  bool uses_scratch_ = false;
  std::optional<bool> has_available_keys_;
};

// --- The plans
// key_plans.cc: for any command with keys.
Plan KeyPlanOf(const Command& command);
// True if the call is within one partition, and so has been dealt with.
bool SendsWhole(Stage& stage);
void PlanWatch(Stage& stage);
// Of a call that is no command: its args are the keys, behind each a database.
void PlanCheckWatches(Stage& stage);
// Likewise: keys, behind each "1" if the client takes what it finds.
void PlanAwait(Stage& stage);
// copied_keys.cc and narrow_plans.cc
void PlanOverCopies(Stage& stage);
void PlanSetFilter(Stage& stage);
void PlanRangeStore(Stage& stage);
// pop_plans.cc
void PlanPop(Stage& stage);
// In place of a blocking command that takes what it finds: its reply if all its keys are missing. Else
// a reply that is not null.
void PlanProbe(Stage& stage);
void PlanListMove(Stage& stage);
void PlanStreamRead(Stage& stage);
// Replaces each "$" in the args of an XREAD by the id of its stream's last entry.
void PlanLastIds(Stage& stage);
// migrate_plan.cc
void PlanMigrate(Stage& stage);
// database_plans.cc and node_plans.cc; null if the command has none there.
Plan DatabasePlanOf(const Command& command);
Plan NodePlanOf(const Command& command);
void PlanInfo(Stage& stage);
// figure_plans.cc
void PlanHotkeysChange(Stage& stage);
void PlanHotkeysGet(Stage& stage);
void PlanUsage(Stage& stage);
void PlanWorkload(Stage& stage);
// A node's answer to a command that has no such plan there.
inline constexpr std::string_view kNotRunForNodes =
    "-ERR another node has asked for a command that this one does not run for it\r\n";
// Its plan only prepares the nodes: the command itself runs on the connection.
inline bool ListensToNodes(const Command& command) {
  return command.Is(Fanout::kMonitor) || command.Is(Fanout::kTrack);
}
// Of users, libraries or indexes. Inside MULTI it runs after the commit, since it must not run twice.
bool ChangesSharedText(const Command& command);
// Whether the command runs under the cluster's lock on those (node/admin/metadata_lock.h).
bool NeedsMetadataLock(const ShardState& state, const Command& command, Argv argv);
// For such a command that has run: waits until the other nodes have its change.
void PlanAwaitSharedText(Stage& stage);
// Whether a CONFIG SET changes a setting that all nodes are to share.
bool SetsSharedConfig(Argv argv);
// args: a digest. Loads the script on this node, if another one has it.
void PlanFetchScript(Stage& stage);

}  // namespace torc::cluster
