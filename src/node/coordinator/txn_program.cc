#include "node/coordinator/txn_program.h"

#include <algorithm>

namespace torc::cluster {

TxnProgram::TxnProgram(Parts parts) : parts_(parts), calls_(parts.stage) {
  AddPreludes();
  if (!last_ids_call_.has_value()) AddCalls();
}

void TxnProgram::AddPreludes() {
  const TxnRequest& request = *parts_.request;
  if (request.watches != nullptr) {
    watch_call_ = calls_.size();
    Call& check = calls_.Add({.plan = PlanCheckWatches, .interest = request.watches->number});
    for (const auto& [db, key] : request.watches->keys) {
      check.args.insert(check.args.end(), {key, std::to_string(db.value())});
    }
  }
  if (request.awaited.empty()) return;
  const TxnRequest::Item& item = request.items[0];
  calls_.Add(
      {.plan = PlanAwait, .args = request.awaited, .db = item.db, .interest = request.interest});
  if (item.command->Is(Fanout::kReadStreams) && item.command->Has(kReadonly) &&
      std::ranges::count(item.args, "$") > 0) {
    last_ids_call_ = calls_.size();
    calls_.Add({.plan = PlanLastIds, .args = item.args, .db = item.db});
  }
}

bool TxnProgram::RunsAlone(const TxnRequest::Item& item) {
  return item.refusal.empty() && (item.row.way == Way::kScript ||
                                  (item.row.way == Way::kNodes && !item.command->Has(kPubsub)));
}

// As many as can travel together.
void TxnProgram::AddCalls() {
  const TxnRequest& request = *parts_.request;
  while (runs_.size() < request.items.size()) {
    const TxnRequest::Item& item = request.items[runs_.size()];
    const bool has_open_calls = calls_.size() > 0 && !calls_[calls_.size() - 1].reply.has_value();
    if (RunsAlone(item) && (has_open_calls || item.row.way == Way::kScript)) return;
    const bool is_called = item.row.way != Way::kLocal && item.refusal.empty();
    runs_.push_back({calls_.size(), calls_.size() + (is_called ? 1 : 0)});
    const Command& command = *item.command;
    if (!is_called && command.spec.group == torc::Group::kSearch && command.Has(kWrite))
      calls_.NoteIndexChange();
    if (!is_called) continue;
    const std::string_view refusal =
        item.row.way == Way::kKeys ? calls_.RefusalOfNext(command) : std::string_view();
    Call& call =
        calls_.Add({.plan = request.only_probes ? PlanProbe : item.row.plan,
                    .command = &command,
                    .args = item.args,
                    .db = item.db,
                    .protocol = static_cast<uint8_t>(parts_.stage.client->protocol),
                    .no_touch = parts_.stage.client->no_touch,
                    .checks_memory = command.Has(kDenyOom),
                    .locks_exclusively =
                        !request.only_probes && (command.Has(kWrite) || command.Has(kMayReplicate)),
                    .is_inside = request.is_queue,
                    .has_waited = request.has_waited,
                    .is_unseen = request.is_unseen,
                    .interest = request.interest});
    if (!refusal.empty()) call.reply = EncodedError(refusal);
  }
}

// Nothing if there is more to do at once.
std::optional<TxnProgram::Progress> TxnProgram::RunScript() {
  if (!parts_.stage.state->shard().exclusive()) return Progress::kNeedsAllShards;
  if (script_ == nullptr) {
    const TxnRequest::Item& item = parts_.request->items[runs_.size()];
    runs_.push_back({calls_.size()});
    script_ = std::make_unique<ScriptDriver>(ScriptDriver::Parts{
        &calls_, parts_.table, parts_.scripts, item.command, &item.args, item.db});
  }
  const ScriptDriver::Progress progress = script_->Run();
  if (progress == ScriptDriver::Progress::kTooLong) return Progress::kScriptTooLong;
  if (progress == ScriptDriver::Progress::kCalls) return std::nullopt;
  if (progress == ScriptDriver::Progress::kYields) {
    parts_.stage.attempt->AddYield();
    return Progress::kAsks;
  }
  runs_.back().end = calls_.size();
  runs_.back().reply = std::move(script_->reply());
  script_.reset();
  return std::nullopt;
}

TxnProgram::Progress TxnProgram::Advance() {
  std::vector<TxnRequest::Item>& items = parts_.request->items;
  while (true) {
    if (calls_.Advance()) return Progress::kAsks;
    if (calls_.is_out_of_memory()) return Progress::kOutOfMemory;
    if (watch_call_.has_value() && IntegerOf(*calls_[*watch_call_].reply) > 0) {
      return Progress::kWatchFailed;
    }
    // "$" means what it meant when the command came, however often it runs again.
    if (const auto call = std::exchange(last_ids_call_, std::nullopt))
      items[0].args = calls_[*call].args;
    if (script_ == nullptr && runs_.size() == items.size()) return Progress::kDone;
    const bool is_script = script_ != nullptr || (RunsAlone(items[runs_.size()]) &&
                                                  items[runs_.size()].row.way == Way::kScript);
    if (!is_script) {
      AddCalls();
    } else if (const std::optional<Progress> progress = RunScript()) {
      return *progress;
    }
  }
}

bool TxnProgram::has_asked_last() const {
  // A watch may fail, and RememberReads needs all locks.
  if (watch_call_.has_value() || parts_.stage.client->tracking != nullptr) return false;
  return script_ == nullptr && runs_.size() == parts_.request->items.size() &&
         calls_.has_asked_last();
}

const std::string* TxnProgram::ReplyOf(size_t item) {
  const ItemRun& run = runs_[item];
  const std::string& refusal = parts_.request->items[item].refusal;
  if (!refusal.empty()) return &refusal;
  if (run.reply.has_value()) return &*run.reply;
  return run.first == run.end || ListensToNodes(*parts_.request->items[item].command)
             ? nullptr
             : &*calls_[run.first].reply;
}

bool TxnProgram::DropsIndexes(size_t item) {
  for (size_t call = runs_[item].first; call < runs_[item].end; ++call) {
    if (calls_[call].drop != Call::Drop::kNone) return true;
  }
  return false;
}

bool TxnProgram::DropsIndexes() {
  for (size_t item = 0; item < runs_.size(); ++item) {
    if (DropsIndexes(item)) return true;
  }
  return false;
}

Words TxnProgram::RememberReads(Session& client) {
  TrackingTable& tracking = *parts_.stage.state->services().process->tracking;
  Words keys;
  for (size_t i = 0; i < calls_.size(); ++i) {
    const Call& call = calls_[i];
    if (call.command == nullptr || !call.command->Has(kReadonly)) continue;
    const std::vector<std::string_view> argv = ViewsOf(call.args);
    tracking.RememberKeys(client, *call.command, argv);
    for (const CallKey& key : KeysOfCall(*call.command, call.db, argv)) keys.emplace_back(key.text);
  }
  return keys;
}

void TxnProgram::Publish() {
  ShardState& state = *parts_.stage.state;
  const auto shard = static_cast<uint32_t>(state.index());
  const auto tell_nodes = [&](const Step& step, bool with_own) {
    for (const ClusterNodeView& node : state.map().nodes) {
      if (node.failed || (node.myself && !with_own)) continue;
      parts_.link->Send({NodeId(node.id), shard},
                        {.kind = CallMessage::Kind::kNodeCall, .steps = {step}});
    }
  };
  for (size_t i = 0; i < calls_.size(); ++i) {
    const Call& call = calls_[i];
    if (call.is_inside && call.command->Has(kPubsub) && call.command->Has(kMayReplicate))
      tell_nodes({.op = Step::Op::kPublish, .args = call.args}, true);
  }
  for (const TxnRequest::Item& item : parts_.request->items) {
    if (parts_.request->is_queue && item.command->Has(kPausesClients) && item.refusal.empty())
      tell_nodes({.op = Step::Op::kNodeCommand, .args = item.args}, false);
  }
}

}  // namespace torc::cluster
