// NodeForwarder: scripts that other nodes run.

#include <utility>

#include "engine/shard.h"
#include "loop/forward/forwarded_scripts.h"
#include "loop/forward/node_forwarder.h"
#include "resp/errors.h"

namespace torc {

bool NodeForwarder::KeepScripts(Session& session, const Command& command, Argv argv) {
  const Services& services = parts_.shard->services();
  const auto keep = [&](const Command& inner, Argv inner_argv) {
    if (!BringsScript(services, inner, inner_argv)) return true;
    if (services.router != nullptr &&
        services.router->RouteOf(session, command, argv, {}) != Route::Kind::kLocal) {
      return false;
    }
    if (parts_.shard->exclusive()) KeepScript(services, inner, inner_argv);
    return true;
  };
  if (!command.Has(kRunsQueue)) return keep(command, argv);
  std::vector<std::string_view> views;
  for (size_t i = 0; i < session.transaction->size(); ++i) {
    const Command& queued = session.transaction->command(i);
    if (queued.spec.group != Group::kScripting) continue;
    if (!keep(queued, session.transaction->Args(i, &views))) return false;
  }
  return true;
}

// The script may touch any key in the end, so nothing else of its client is under way with it.
Route NodeForwarder::SendTrial(Connection& connection, const Command& command, Argv argv,
                               int slot) {
  constexpr size_t kSentScriptsMax = 1024;
  Session& session = connection.session();
  if (session.replies.awaited() > 0) return AwaitReplies(connection);
  if (!KeepScripts(session, command, argv)) return {.kind = Route::Kind::kWait};
  const Call call = {
      .client = &connection, .hash_slot = slot, .ordered_slot = kNoSlot, .is_trial = true};
  const Route route = Send(connection, call, [&](Buffer* out, bool is_stamped, NodeLink* link) {
    ScriptText text = ScriptText::kSent;
    if (link != nullptr && command.Has(kRunsDigest)) {
      if (link->sent_scripts.size() >= kSentScriptsMax) link->sent_scripts.clear();
      if (link->sent_scripts.contains(argv[1])) text = ScriptText::kKnownThere;
      if (text == ScriptText::kSent) link->sent_scripts.emplace(argv[1]);
    }
    AppendForwarded(out, parts_.shard->services(), command, argv, is_stamped, text);
  });
  if (session.replies.awaited() == 0) return route;  // it was refused, or given up at once
  connection.forwarded.tried = &command;
  connection.forwarded.tried_args.assign(argv.begin(), argv.end());
  connection.waiting = Waiting::kReplies;
  return {.kind = Route::Kind::kSentAlone};
}

// An error that is not the script's own is a refusal: this copy of the call has changed nothing.
void NodeForwarder::EndTrial(NodeLink* link, const Call& call, std::string_view reply) {
  if (reply.starts_with(errors::kRan)) return Finish(call, reply.substr(errors::kRan.size()));
  if (!reply.starts_with('-')) return Finish(call, reply);
  if (call.place.in_doubt && reply != kTrialFailedReply) return Disconnect(call);
  Session& session = call.client->session();
  const Command& command = *call.client->forwarded.tried;
  const std::vector<std::string> args = std::move(call.client->forwarded.tried_args);
  link->sent_scripts.erase(args[1]);  // the other node may have forgotten it
  Finish(call, {});
  --session.commands;
  // They may be those of a QUORUM before the command.
  const WriteCopies copies = std::exchange(session.write_copies, call.caller->write_copies);
  parts_.groups->router().Coordinate(session, command,
                                     std::vector<std::string_view>(args.begin(), args.end()));
  session.write_copies = copies;
}

}  // namespace torc
