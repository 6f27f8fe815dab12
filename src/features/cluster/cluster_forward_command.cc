#include "features/cluster/cluster_forward_command.h"

#include "command/acl/access.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/observers/client_line.h"
#include "resp/errors.h"

namespace torc {
namespace {

void Admit(CommandContext& context, std::string_view answer) {
  Session& session = context.session;
  const bool is_local = IsLocalCaller(context.services, session);
  if (!context.services.cluster->AdmitLink(session, answer, is_local)) {
    session.close_after_reply = true;
    return context.reply.Error(
        "WRONGPASS only a node of this cluster, with the same cluster-secret, may forward "
        "commands. If the secret is the same, this address belongs to another cluster's node");
  }
  session.authenticated = true;
  session.no_evict = true;
  session.forward_round = 1;
  context.reply.Ok();
}

void ServeFor(CommandContext& context, ArgCursor args) {
  Session& session = context.session;
  const std::string_view name = args.Next();
  const int64_t db = args.IntegerIn(0, DatabasesOfNode(*context.services.process->options) - 1,
                                    "ERR no such database");
  const int64_t protocol = args.IntegerIn(2, 3, "ERR no such protocol");
  const int64_t write_copies =
      args.IntegerIn(0, static_cast<int64_t>(WriteCopies::kAll), "ERR no such write-copies");
  const int64_t no_touch = args.IntegerIn(0, 1, "ERR no-touch is 0 or 1");
  ReadLevel reads;
  if (args.Take("NEAREST")) {
    reads = {ReadCopies::kNearest, static_cast<int32_t>(args.IntegerIn(
                                       ReadLevel::kAnyAge, INT32_MAX, "ERR no such age"))};
  }
  const bool begins_round = !args.Take("SAMEROUND");
  const AclUser* const user = context.services.process->access->users.Find(name);
  // What follows would run as somebody else.
  session.close_after_reply = true;
  if (!args.Done(context.reply)) return;
  if (user == nullptr) return context.reply.Error("ERR this node does not know the user yet");
  session.close_after_reply = false;
  session.user = user;
  session.db = DbIndex(static_cast<uint32_t>(db));
  session.protocol = static_cast<int>(protocol);
  context.reply.set_protocol(session.protocol);
  session.write_copies = static_cast<WriteCopies>(write_copies);
  session.no_touch = no_touch == 1;
  session.reads = reads;
  if (begins_round && ++session.forward_round == 0) session.forward_round = 1;
  context.reply.Ok();
}

}  // namespace

void ServeNode(CommandContext& context, ArgCursor args) {
  if (args.Take("HELLO")) {
    if (!args.Done(context.reply)) return;
    return context.reply.Bulk(context.services.cluster->LinkChallenge(context.session));
  }
  if (args.Take("PROOF")) {
    const std::string_view answer = args.Next();
    return args.Done(context.reply) ? Admit(context, answer) : void();
  }
  if (context.session.forward_round == 0) {
    return context.reply.Error("ERR CLUSTER FORWARD is for the nodes of a cluster");
  }
  args.Take("FOR") ? ServeFor(context, args) : context.reply.Error(errors::kSyntax);
}

}  // namespace torc
