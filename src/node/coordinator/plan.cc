#include "node/coordinator/plan.h"

#include <algorithm>

#include "base/check.h"
#include "base/key_slot.h"
#include "base/text.h"

namespace torc::cluster {

Stage::Stage(const Parts& parts, Call* call)
    : parts_(parts), call_(call), argv_(ViewsOf(call->args)), answers_(std::move(call->answers)) {}

Stage::~Stage() {
  if (uses_scratch_) parts_.scratch->End();
  TORC_CHECK(call_->reply.has_value() == (added_.empty() && !yields_),
             "a stage replies, asks or yields");
  if (yields_) parts_.attempt->AddYield();
  ++call_->stage;
  call_->answers.assign(added_.size(), {});
  for (size_t i = 0; i < added_.size(); ++i) {
    Added& added = added_[i];
    std::string* const answer = &call_->answers[i];
    if (added.step.op == Step::Op::kAvailable) {
      added.step.number = static_cast<uint64_t>(parts_.client->write_copies);
      // It stays if the wait for the node ends.
      *answer = "-TRYAGAIN A node with available keys of this command does not answer\r\n";
    }
    if (added.available_slot != kNoSlot) {
      parts_.attempt->AddForOwner(added.available_slot, std::move(added.step), answer);
    } else if (added.node.has_value()) {
      parts_.attempt->AddForNode(*added.node, std::move(added.step), added.wait, answer);
    } else {
      call_->numbers.emplace_back(added.partition,
                                  parts_.attempt->Add(added.partition, std::move(added.step),
                                                      std::move(added.locks), answer));
    }
  }
}

PartitionId Stage::PartitionOf(std::string_view key) const {
  return parts_.state->keyspace().Ref(key).partition;
}

bool Stage::has_available_keys() {
  const ShardAvailable& available = parts_.state->available;
  if (!available.in_use() || call_->is_inside || call_->command == nullptr) return false;
  if (!has_available_keys_.has_value())
    has_available_keys_ = !available.AreAllStrong(call_->db, *call_->command, argv_);
  return *has_available_keys_;
}

Step& Stage::Ask(DbIndex db, Words args) {
  Added added{.step = {.db = db,
                       .no_touch = call_->no_touch,
                       .is_nested = call_->of_script,
                       .client = parts_.client->id.value(),
                       .args = std::move(args)}};
  const std::vector<std::string_view> words = ViewsOf(added.step.args);
  const Command* const command = CommandOf(*parts_.state->parts.commands, words);
  TORC_CHECK(command != nullptr, "a plan asks for commands that exist");
  const ShardAvailable& available = parts_.state->available;
  if (has_available_keys() && !available.AreAllStrong(db, *command, words)) {
    // After a read of several copies it is this node that has what they have.
    if (ReadsSeveral(*parts_.client, *command)) {
      added.node = NodeId(parts_.state->map().own_id);
    } else {
      added.available_slot = KeySlot(KeysOfCall(*command, db, words)[0].text).value();
    }
    added.step.op = Step::Op::kAvailable;
    return added_.emplace_back(std::move(added)).step;
  }
  const std::vector<CallKey> keys = KeysOfCall(*command, db, words);
  if (!keys.empty()) added.partition = PartitionOf(keys.back().text);
  added.locks.keys.reserve(keys.size());
  for (const CallKey& key : keys)
    added.locks.keys.emplace_back(key.text, std::max(key.mode, KeyMode()));
  added.step.checks_memory = call_->checks_memory && command->Has(kDenyOom);
  return added_.emplace_back(std::move(added)).step;
}

void Stage::OnKey(Step::Op op, DbIndex db, Words args) {
  const PartitionId partition = PartitionOf(args[0]);
  LockRequest locks{.keys = {{args[0], KeyMode()}}};
  added_.push_back(
      {.step = {.op = op, .db = db, .number = call_->interest, .args = std::move(args)},
       .locks = std::move(locks),
       .partition = partition});
}

void Stage::OnPartition(Step::Op op, size_t partition, Words args) {
  const LockMode mode = op == Step::Op::kFlush ? LockMode::kExclusive : LockMode::kShared;
  added_.push_back({.step = {.op = op, .db = call_->db, .args = std::move(args)},
                    .locks = {.whole = mode},
                    .partition = PartitionId(static_cast<uint16_t>(partition))});
}

// This node comes first. One that is only suspected still gets a message that is published.
void Stage::OnNodes(Nodes nodes, Step::Op op, Words args) {
  const ClusterMap& cluster_map = parts_.state->map();
  const Step step{.op = op,
                  .db = call_->db,
                  .only_reports = nodes == Nodes::kAllThatReport,
                  .client = parts_.client->id.value(),
                  .args = std::move(args)};
  using enum Attempt::Wait;
  Attempt::Wait wait = kUntilSuspected;
  if (nodes == Nodes::kAllThatAnswer || nodes == Nodes::kAllThatReport) wait = kUntilSilent;
  if (nodes == Nodes::kAllButFailed) wait = kUntilFailed;
  added_.push_back({.step = step, .node = NodeId(cluster_map.own_id)});
  for (const ClusterNodeView& node : cluster_map.nodes) {
    if (nodes == Nodes::kThis || node.myself || node.failed) continue;
    if (node.suspect && wait != kUntilFailed) {
      CallMessage unawaited{.kind = CallMessage::Kind::kNodeCall, .steps = {step}};
      PostCall(parts_.state, {NodeId(node.id), 0}, std::move(unawaited));
      continue;
    }
    added_.push_back({.step = step, .node = NodeId(node.id), .wait = wait});
  }
}

void Stage::EndWithReply(std::string reply, Holds holds) {
  call_->known_reply = std::move(reply);
  const Plan always = [](Stage& last) { last.Reply(std::move(last.call().known_reply)); };
  const Plan unless_error = [](Stage& last) {
    if (!last.PassesOnError()) last.Reply(std::move(last.call().known_reply));
  };
  EndWith(holds == Holds::kAlways ? always : unless_error);
}

void Stage::EndWithCommand(Words args) {
  AskForClient(std::move(args));
  EndWith([](Stage& last) { last.Reply(std::move(last.answers()[0])); });
}

void Stage::VoidSteps() {
  for (const auto& [partition, number] : call_->numbers) parts_.attempt->Void(partition, number);
  call_->numbers.clear();
}

bool Stage::PassesOnError() {
  const auto error = std::ranges::find_if(answers_, IsError);
  if (error != answers_.end()) Reply(*error);
  return error != answers_.end();
}

Scratch& Stage::BeginScratch() {
  if (std::exchange(uses_scratch_, true)) parts_.scratch->End();
  parts_.scratch->Begin(parts_.attempt->time());
  return *parts_.scratch;
}

Scratch::Result Stage::RunInScratch() {
  for (const CallKey& key : KeysOfCall(*call_->command, call_->db, argv_)) {
    parts_.scratch->Admit(key.db, key.text);
  }
  return parts_.scratch->Run(*call_->command,
                             {.db = call_->db,
                              .protocol = call_->protocol,
                              .is_nested = call_->of_script,
                              .args = call_->args},
                             parts_.client->user);
}

std::string Stage::ReplyWithoutKeys() {
  BeginScratch();
  return RunInScratch().reply;
}

}  // namespace torc::cluster
