// CLIENT KILL, in its old form (an address) and its new one (filters that must all fit).

#include <vector>

#include "command/context.h"
#include "command/replication.h"
#include "features/connection/client_filter.h"
#include "features/connection/connection_commands.h"

namespace torc {
namespace {

// Disconnects what fits; returns how many.
int64_t Kill(CommandContext& context, const ClientFilter& filter) {
  ClientDirectory* const clients = context.services.clients;
  if (clients == nullptr) return 0;
  std::vector<ClientId> fitting;
  filter.ForEach(context, [&](const Session& session, const ClientSocket& /*socket*/) {
    fitting.push_back(session.id);
  });
  for (const ClientId id : fitting) {
    if (id == context.session.id) {
      context.session.close_after_reply = true;
    } else {
      clients->Disconnect(id, false);
    }
  }
  return static_cast<int64_t>(fitting.size());
}

// A replica's connection to its primary is no client's: it is known by its address (empty: any).
int64_t KillPrimary(const CommandContext& context, std::string_view address) {
  ReplicationControl* const replication = context.services.process->replication;
  return replication != nullptr && replication->EndLink(address) ? 1 : 0;
}

void ClientKill(CommandContext& context, ArgCursor args) {
  if (args.remaining() == 1) {
    const std::string_view address = args.Next();
    const int64_t killed =
        Kill(context, ClientFilter::AtAddress(address)) + KillPrimary(context, address);
    return killed > 0 ? context.reply.Ok() : context.reply.Error("ERR No such client");
  }
  const Argv words = context.argv.subspan(2);
  ClientFilter filter(ClientFilter::Of::kKill);
  if (!filter.TakeAll(context, args)) return;
  int64_t killed = Kill(context, filter);
  if (words.size() == 2 && EqualsIgnoreCase(words[0], "ADDR")) {
    killed += KillPrimary(context, words[1]);
  } else if (words.size() == 2 && EqualsIgnoreCase(words[1], "MASTER")) {
    killed += KillPrimary(context, {});
  }
  context.reply.Integer(killed);
}

constexpr CommandSpec kClientKill = {
    .name = "kill",
    .parent = "client",
    .arity = AtLeast(3),
    .since = "2.4.0",
    .flags = kAdmin | kNoScript | kLoading | kStale,
    .acl = kAclConnection,
    .syntax =
        "<ip:port | [ID client-id [client-id ...]] [TYPE <NORMAL | MASTER | PRIMARY | SLAVE | "
        "REPLICA | "
        "PUBSUB>] [USER username] [ADDR ip:port] [LADDR ip:port] [SKIPME <YES | NO>] "
        "[MAXAGE maxage] [FLAGS flags] [NAME name] [IDLE idle] [LIB-NAME lib-name] "
        "[LIB-VER lib-version] [DB db] [IP ip] [CAPA capa] "
        "[NOT-ID client-id [client-id ...]] [NOT-TYPE type] [NOT-USER username] [NOT-ADDR ip:port] "
        "[NOT-LADDR ip:port] [NOT-FLAGS flags] [NOT-NAME name] [NOT-LIB-NAME lib-name] "
        "[NOT-LIB-VER lib-version] [NOT-DB db] [NOT-IP ip] [NOT-CAPA capa]>",
    .complexity = "O(N) with N the number of connections",
    .summary =
        "Closes connections, by address or by filters that must all fit. NOT- before a filter's "
        "name, as in NOT-USER, turns it round.",
    .fanout = Fanout::kAnywhere};

}  // namespace

void RegisterClientKillCommands(CommandRegistry& registry) {
  registry.Add(kClientKill, ClientKill);
}

}  // namespace torc
