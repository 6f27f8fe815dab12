// CLIENT INFO and CLIENT LIST.

#include <string>

#include "command/context.h"
#include "command/observers/client_line.h"
#include "features/connection/client_filter.h"
#include "features/connection/connection_commands.h"

namespace torc {
namespace {

std::string Line(const CommandContext& context, const Session& session,
                 const Transport& transport) {
  const bool running = session.id == context.session.id;
  return ClientLine(session, transport, context.now, running ? ArgumentBytes(context.argv) : 0) +
         '\n';
}

// Without a directory the caller is the only client.
std::string OwnLine(const CommandContext& context) {
  ClientDirectory* const clients = context.services.clients;
  return Line(context, context.session,
              clients == nullptr ? Transport() : clients->TransportOf(context.session));
}

void ClientInfo(CommandContext& context, ArgCursor /*args*/) {
  context.reply.Verbatim("txt", OwnLine(context));
}

constexpr CommandSpec kClientInfo = {.name = "info",
                                     .parent = "client",
                                     .arity = Exactly(2),
                                     .since = "6.2.0",
                                     .flags = kNoScript | kLoading | kStale,
                                     .acl = kAclConnection,
                                     .complexity = "O(1)",
                                     .summary = "Describes the connection as CLIENT LIST would.",
                                     .tips = "NONDETERMINISTIC_OUTPUT"};

void ClientList(CommandContext& context, ArgCursor args) {
  ClientFilter filter(ClientFilter::Of::kList);
  if (!filter.TakeAll(context, args)) return;
  std::string lines;
  filter.ForEach(context, [&](const Session& session, const ClientSocket& socket) {
    lines += Line(context, session, socket.DescribeTransport());
  });
  context.reply.Verbatim("txt", lines);
}

constexpr CommandSpec kClientList = {
    .name = "list",
    .parent = "client",
    .arity = AtLeast(2),
    .since = "2.4.0",
    .flags = kAdmin | kNoScript | kLoading | kStale,
    .acl = kAclConnection,
    .syntax =
        "[TYPE <NORMAL | MASTER | PRIMARY | REPLICA | PUBSUB>] [ID client-id [client-id ...]] "
        "[USER username] [ADDR ip:port] [LADDR ip:port] [SKIPME <YES | NO>] [MAXAGE maxage] "
        "[FLAGS flags] [NAME name] [IDLE idle] [LIB-NAME lib-name] [LIB-VER lib-version] [DB db] "
        "[IP ip] [CAPA capa] "
        "[NOT-ID client-id [client-id ...]] [NOT-TYPE type] [NOT-USER username] [NOT-ADDR ip:port] "
        "[NOT-LADDR ip:port] [NOT-FLAGS flags] [NOT-NAME name] [NOT-LIB-NAME lib-name] "
        "[NOT-LIB-VER lib-version] [NOT-DB db] [NOT-IP ip] [NOT-CAPA capa]",
    .complexity = "O(N) with N the number of connections",
    .summary =
        "Lists the open connections, or those that filters fit. NOT- before a filter's name, as in "
        "NOT-USER, turns it round.",
    .tips = "NONDETERMINISTIC_OUTPUT",
    .traits = kIsPolled,
    .fanout = Fanout::kJoinLines};

}  // namespace

void RegisterClientListCommands(CommandRegistry& registry) {
  registry.Add(kClientInfo, ClientInfo);
  registry.Add(kClientList, ClientList);
}

}  // namespace torc
