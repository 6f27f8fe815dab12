// Dispatcher: QUORUM, which gives one command its own number of copies.

#include <utility>

#include "command/cluster/cluster_interface.h"
#include "command/dispatch/dispatcher.h"

namespace torc {

Outcome Dispatcher::ExecutePrefixed(Session& session, const Command& prefix, Argv argv,
                                    UnixMs now) {
  WriteCopies writes = session.write_copies;
  ReadLevel reads = session.reads;
  ArgCursor args(argv, 2);
  TakeQuorum(args, services_->cluster->cluster_map().copies, &writes, &reads);
  const Argv inner = args.Rest();
  const PreparedCommand prepared =
      inner.empty() ? PreparedCommand() : Prepare(*services_, session, inner);
  const bool is_of_connection =
      prepared.command != nullptr && (prepared.command->spec.group == Group::kConnection ||
                                      prepared.command->spec.group == Group::kCluster);
  if (inner.empty() || is_of_connection) args.Fail("ERR QUORUM takes a command on keys");
  const size_t reply_from = session.replies.bytes().size();
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  if (!args.Done(reply)) {
    Finish(session, reply_from, &prefix, session.reply_mode);
    return Outcome::kDone;
  }
  std::swap(session.write_copies, writes);
  std::swap(session.reads, reads);
  const Outcome outcome = Execute(session, inner, prepared, now);
  session.write_copies = writes;
  session.reads = reads;
  return outcome;
}

}  // namespace torc
