// HELLO, AUTH, PING, ECHO, SELECT, QUIT, RESET: what a session is and that it lives.

#include <array>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/text.h"
#include "command/acl/access.h"
#include "command/context.h"
#include "command/observers/monitors.h"
#include "command/observers/tracking.h"
#include "command/pubsub.h"
#include "features/connection/authentication.h"
#include "features/connection/connection_commands.h"
#include "resp/errors.h"
#include "torc/version.h"

namespace torc {
namespace {

constexpr uint32_t kSessionFlags = kNoScript | kLoading | kStale | kFast;

struct HelloRequest {
  int protocol = 0;  // 0: as it is
  bool authenticate = false;
  std::string_view user;
  std::string_view password;
  std::optional<std::string_view> name;
};

// Reads HELLO's arguments; replies the error and returns nothing if they are wrong.
std::optional<HelloRequest> ParseHello(CommandContext& context, ArgCursor args) {
  HelloRequest request;
  if (!args.AtEnd()) {
    const auto version = ParseInt64(args.Next());
    if (!version) {
      context.reply.Error("ERR Protocol version is not an integer or out of range");
      return std::nullopt;
    }
    if (*version < 2 || *version > 3) {
      context.reply.Error(errors::kNoProto);
      return std::nullopt;
    }
    request.protocol = static_cast<int>(*version);
  }
  while (!args.AtEnd()) {
    if (args.TakeWith("AUTH", 2)) {
      request.authenticate = true;
      request.user = args.Next();
      request.password = args.Next();
    } else if (args.TakeWith("SETNAME", 1)) {
      request.name = args.Next();
      if (IsPlainName(*request.name)) continue;
      context.reply.Error(errors::kClientName);
      return std::nullopt;
    } else {
      context.reply.Error("ERR Syntax error in HELLO option '" +
                          std::string(errors::ShownText(args.Peek())) + "'");
      return std::nullopt;
    }
  }
  return request;
}

// Also when the arguments are wrong, and before anybody looks at them.
void RedactHello(CommandContext& context) {
  for (size_t i = 1; i < context.argv.size(); ++i) {
    if (!EqualsIgnoreCase(context.argv[i], "AUTH")) continue;
    context.RedactArg(i + 1);
    context.RedactArg(i + 2);
  }
}

void Hello(CommandContext& context, ArgCursor args) {
  RedactHello(context);
  const auto request = ParseHello(context, args);
  if (!request) return;
  if (request->authenticate && !Authenticate(context, request->user, request->password)) return;
  Session& session = context.session;
  if (!session.authenticated) return context.reply.Error(errors::kHelloNoAuth);
  if (request->name) session.name = *request->name;
  if (request->protocol != 0) {
    session.protocol = request->protocol;
    context.reply.set_protocol(request->protocol);
  }
  const ReplicationControl* const replication = context.services.process->replication;
  const bool follows = replication != nullptr && replication->follows();
  ReplyWriter& reply = context.reply;
  const std::array<std::string_view, 1> zone_name = {"cluster-zone"};
  const std::vector<ConfigValue> zone = context.services.process->config->Get(zone_name);
  const bool has_zone = !zone.empty() && !zone[0].value.empty();
  reply.Map(has_zone ? 8 : 7);
  reply.Bulk("server");
  reply.Bulk("redis");
  reply.Bulk("version");
  reply.Bulk(context.services.process->options->redis_version);
  reply.Bulk("proto");
  reply.Integer(session.protocol);
  reply.Bulk("id");
  reply.Integer(static_cast<int64_t>(session.id.value()));
  reply.Bulk("mode");
  const bool sees_cluster = context.services.cluster != nullptr && !session.standalone;
  reply.Bulk(session.on_sentinel_port ? "sentinel" : sees_cluster ? "cluster" : "standalone");
  reply.Bulk("role");
  reply.Bulk(follows ? "replica" : "master");
  reply.Bulk("modules");
  reply.Array(0);
  if (!has_zone) return;
  reply.Bulk("availability_zone");
  reply.Bulk(zone[0].value);
}

constexpr CommandSpec kHello = {
    .name = "hello",
    .arity = AtLeast(1),
    .group = Group::kConnection,
    .since = "6.0.0",
    .flags = kSessionFlags | kNoAuth | kAllowBusy,
    .acl = kAclConnection,
    .syntax = "[protover [AUTH username password] [SETNAME clientname]]",
    .complexity = "O(1)",
    .summary = "Greets the server: chooses the protocol, authenticates and names the connection.",
    .traits = kAuthenticates};

void Auth(CommandContext& context, ArgCursor args) {
  for (size_t i = 1; i < context.argv.size(); ++i) context.RedactArg(i);
  if (args.remaining() > 2) return context.reply.Error(errors::kSyntax);
  std::string_view user = "default";
  if (args.remaining() == 2) {
    user = args.Next();
  } else if (context.services.process->access->users.default_user().nopass()) {
    return context.reply.Error(errors::kNoPasswordSet);
  }
  if (Authenticate(context, user, args.Next())) context.reply.Ok();
}

constexpr CommandSpec kAuth = {.name = "auth",
                               .arity = AtLeast(2),
                               .group = Group::kConnection,
                               .since = "1.0.0",
                               .flags = kSessionFlags | kNoAuth | kAllowBusy,
                               .acl = kAclConnection,
                               .syntax = "[username] password",
                               .complexity = "O(N) with N the number of passwords of the user",
                               .summary = "Authenticates the connection.",
                               .traits = kAuthenticates};

void Ping(CommandContext& context, ArgCursor args) {
  if (args.remaining() > 1) return context.reply.Error(errors::WrongArgumentCount("ping"));
  const Session& session = context.session;
  if (session.protocol == 2 && session.subscriptions != nullptr) {
    context.reply.Array(2);
    context.reply.Bulk("pong");
    return context.reply.Bulk(args.AtEnd() ? std::string_view("") : args.Next());
  }
  if (args.AtEnd()) return context.reply.SimpleString("PONG");
  context.reply.Bulk(args.Next());
}

constexpr CommandSpec kPing = {.name = "ping",
                               .arity = AtLeast(1),
                               .group = Group::kConnection,
                               .since = "1.0.0",
                               .flags = kOwnSession | kFast | kWhileSubscribed,
                               .acl = kAclConnection,
                               .syntax = "[message]",
                               .complexity = "O(1)",
                               .summary = "Shows that the server is alive, or returns the message.",
                               .tips = "REQUEST_POLICY:ALL_SHARDS,RESPONSE_POLICY:ALL_SUCCEEDED",
                               .traits = kProbesHealth};

void Echo(CommandContext& context, ArgCursor args) {
  context.reply.Bulk(args.Next());
}

constexpr CommandSpec kEcho = {.name = "echo",
                               .arity = Exactly(2),
                               .group = Group::kConnection,
                               .since = "1.0.0",
                               .flags = kOwnSession | kLoading | kStale | kFast,
                               .acl = kAclConnection,
                               .syntax = "message",
                               .complexity = "O(1)",
                               .summary = "Returns its argument."};

void Select(CommandContext& context, ArgCursor args) {
  const int64_t index = args.Integer();
  if (args.ok() && (index < std::numeric_limits<int32_t>::min() ||
                    index > std::numeric_limits<int32_t>::max())) {
    args.Fail("ERR value is out of range, value must between -2147483648 and 2147483647");
  }
  const int64_t count = DatabasesOf(context.session, *context.services.process->options);
  if (args.ok() && (index < 0 || index >= count)) {
    const bool has_one = context.services.cluster != nullptr && count == 1;
    args.Fail(has_one ? "ERR SELECT is not allowed in cluster mode" : errors::kDbIndexOutOfRange);
  }
  if (!args.Done(context.reply)) return;
  context.session.db = DbIndex(static_cast<uint32_t>(index));
  context.reply.Ok();
}

constexpr CommandSpec kSelect = {.name = "select",
                                 .arity = Exactly(2),
                                 .group = Group::kConnection,
                                 .since = "1.0.0",
                                 .flags = kOwnSession | kLoading | kStale | kFast,
                                 .acl = kAclConnection,
                                 .syntax = "index",
                                 .complexity = "O(1)",
                                 .summary = "Chooses the database the connection works on.",
                                 .traits = kSelectsDatabase};

void Quit(CommandContext& context, ArgCursor /*args*/) {
  context.session.close_after_reply = true;
  context.reply.Ok();
}

constexpr CommandSpec kQuit = {
    .name = "quit",
    .arity = AtLeast(1),
    .group = Group::kConnection,
    .since = "1.0.0",
    .flags = kOwnSession | kSessionFlags | kNoAuth | kAllowBusy | kNeverQueued | kWhileSubscribed,
    .acl = kAclConnection,
    .complexity = "O(1)",
    .summary = "Closes the connection.",
    .deprecated_since = "7.2.0",
    .replaced_by = "just closing the connection"};

void Reset(CommandContext& context, ArgCursor /*args*/) {
  Session& session = context.session;
  session.transaction.reset();
  Unwatch(session);
  context.services.pubsub->UnsubscribeAll(session);
  context.services.process->monitors->Remove(session);
  context.services.process->tracking->Disable(session);
  session.db = DbIndex(0);
  session.protocol = 2;
  const AclUsers& users = context.services.process->access->users;
  SettleTraffic(session);
  session.user = &users.default_user();
  session.authenticated = users.open();
  session.name.clear();
  session.field_sets.reset();
  session.asking = false;
  session.reads = {};
  session.write_copies = WriteCopies::kConfigured;
  session.no_evict = false;
  session.no_touch = false;
  session.reply_mode = ReplyMode::kOn;
  context.reply.set_protocol(2);
  context.reply.SimpleString("RESET");
}

constexpr CommandSpec kReset = {
    .name = "reset",
    .arity = Exactly(1),
    .group = Group::kConnection,
    .since = "6.2.0",
    .flags = kSessionFlags | kNoAuth | kAllowBusy | kNeverQueued | kWhileSubscribed,
    .acl = kAclConnection,
    .complexity = "O(1)",
    .summary = "Makes the connection as if it had just been opened.",
    .traits = kEndsWatches};

}  // namespace

void RegisterSessionCommands(CommandRegistry& registry) {
  registry.Add(kHello, Hello);
  registry.Add(kAuth, Auth);
  registry.Add(kPing, Ping);
  registry.Add(kEcho, Echo);
  registry.Add(kSelect, Select);
  registry.Add(kQuit, Quit);
  registry.Add(kReset, Reset);
}

}  // namespace torc
