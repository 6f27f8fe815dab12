// ACL WHOAMI, USERS, LIST, USAGE, GETUSER, SETUSER, DELUSER.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/acl/access.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/value_type.h"
#include "features/acl/acl_commands.h"
#include "features/acl/user_sessions.h"

namespace torc {
namespace {

void RedactAll(CommandContext& context) {
  for (size_t i = 2; i < context.argv.size(); ++i) context.RedactArg(i);
}

void Whoami(CommandContext& context, ArgCursor /*args*/) {
  const AclUser* user = context.session.user;
  if (user == nullptr) return context.reply.Null();
  context.reply.Bulk(user->name());
}
constexpr CommandSpec kWhoami =
    AclSpec("whoami", Exactly(2), 0, "", "O(1)", "Returns the name of the connection's user.");

void Users(CommandContext& context, ArgCursor /*args*/) {
  const auto& users = context.services.process->access->users.all();
  context.reply.Array(users.size());
  for (const auto& [name, user] : users) context.reply.Bulk(name);
}
constexpr CommandSpec kUsers =
    With(kIsPolled, AclSpec("users", Exactly(2), kAdmin, "", "O(N) with N the number of users",
                            "Lists the users."));

void List(CommandContext& context, ArgCursor /*args*/) {
  const auto& users = context.services.process->access->users.all();
  context.reply.Array(users.size());
  for (const auto& [name, user] : users) context.reply.Bulk("user " + name + " " + user->Rules());
}
constexpr CommandSpec kList =
    With(kIsPolled, AclSpec("list", Exactly(2), kAdmin, "", "O(N) with N the number of users",
                            "Shows all users, each by the rules that make it."));

void Usage(CommandContext& context, ArgCursor /*args*/) {
  std::map<const AclUser*, uint64_t> connections;
  if (ClientDirectory* const clients = context.services.clients) {
    clients->ForEach([&](Session& session, const ClientSocket& /*socket*/) {
      SettleTraffic(session);
      if (CountsForUser(session)) ++connections[session.user];
    });
  }
  const auto& users = context.services.process->access->users.all();
  context.reply.Map(users.size());
  for (const auto& [name, user] : users) {
    std::vector<std::pair<std::string_view, uint64_t>> figures = {
        {"connections", connections[user.get()]},
        {"tot-net-in", user->traffic().bytes_in},
        {"tot-net-out", user->traffic().bytes_out},
        {"tot-cmds", user->traffic().commands}};
    if (user->limits().any()) {
      figures.emplace_back("limit-waits", user->meter()->waits);
      figures.emplace_back("limit-refusals", user->meter()->refusals);
    }
    context.reply.Bulk(name);
    context.reply.Map(std::size(figures));
    for (const auto& [figure, value] : figures) {
      context.reply.Bulk(figure);
      context.reply.Integer(static_cast<int64_t>(value));
    }
  }
}
constexpr CommandSpec kUsage = With(
    Fanout::kUsage, With(kIsPolled, AclSpec("usage", Exactly(2), kAdmin, "",
                                            "O(N) with N the number of users and connections",
                                            "Shows each user's connections, commands and bytes.")));

// Redis knows no rules for databases: they are shown where there are any.
size_t FieldsOf(const AclSelector& selector) {
  return selector.DatabasesText().empty() ? 3 : 4;
}

void ReplySelector(ReplyWriter& reply, const AclSelector& selector) {
  reply.Bulk("commands");
  reply.Bulk(selector.CommandsText());
  reply.Bulk("keys");
  reply.Bulk(selector.KeysText());
  reply.Bulk("channels");
  reply.Bulk(selector.ChannelsText());
  if (FieldsOf(selector) == 3) return;
  reply.Bulk("databases");
  reply.Bulk(selector.DatabasesText());
}

void GetUser(CommandContext& context, ArgCursor args) {
  RedactAll(context);
  const AclUser* user = context.services.process->access->users.Find(args.Next());
  if (user == nullptr) return context.reply.Null();
  ReplyWriter& reply = context.reply;
  const auto& selectors = user->selectors();
  const std::string limits = user->limits().Rules();
  reply.Map((limits.empty() ? 3 : 4) + FieldsOf(selectors[0]));
  reply.Bulk("flags");
  const auto flags = user->Flags();
  reply.Set(flags.size());
  for (const std::string_view flag : flags) reply.Bulk(flag);
  reply.Bulk("passwords");
  reply.Array(user->password_hashes().size());
  for (const std::string& hash : user->password_hashes()) reply.Bulk(hash);
  ReplySelector(reply, selectors[0]);
  reply.Bulk("selectors");
  reply.Array(selectors.size() - 1);
  for (size_t i = 1; i < selectors.size(); ++i) {
    reply.Map(FieldsOf(selectors[i]));
    ReplySelector(reply, selectors[i]);
  }
  if (limits.empty()) return;
  reply.Bulk("limits");
  reply.Bulk(limits);
}
constexpr CommandSpec kGetUser =
    With(kShowsMetadata,
         With(kIsPolled,
              AclSpec("getuser", Exactly(3), kAdmin, "username",
                      "O(N) with N the number of passwords, command rules and patterns of the user",
                      "Shows what a user is and may do.")));

std::string ChannelsOf(const AclUser& user) {
  std::string channels;
  for (const AclSelector& selector : user.selectors()) {
    channels += selector.ChannelsText() + '\n';
  }
  return channels;
}

void SetUser(CommandContext& context, ArgCursor args) {
  RedactAll(context);
  const std::string_view name = args.Next();
  AclUsers& users = context.services.process->access->users;
  const AclUser* const old = users.Find(name);
  const std::optional<std::string> old_channels =
      old == nullptr ? std::nullopt : std::optional(ChannelsOf(*old));
  ClusterInterface* const cluster = context.services.cluster;
  if (cluster != nullptr) {
    size_t bytes = 0;
    for (const std::string_view rule : context.argv) bytes += rule.size();
    const std::string_view refusal = cluster->RefusalOfText(name, bytes);
    if (!refusal.empty()) return context.reply.Error(refusal);
  }
  const Status changed = users.Set(name, args.Rest(), *context.services.process->commands);
  if (!changed.ok()) return context.reply.Error("ERR " + changed.message());
  const AclUser& user = *users.Find(name);
  // They are looked for among all clients; nobody is a new user yet.
  if (old_channels && ChannelsOf(user) != *old_channels) DisconnectListeners(context, user);
  if (cluster != nullptr) cluster->Share(ClusterText::kUser, name, user.Rules());
  context.reply.Ok();
}
constexpr CommandSpec kSetUser = ChangesUsers(
    With(Fanout::kSetUser,
         AclSpec("setuser", AtLeast(3), kAdmin, "username [rule [rule ...]]",
                 "O(N) with N the number of rules", "Makes a user, or changes it, by rules.")));

void DelUser(CommandContext& context, ArgCursor args) {
  RedactAll(context);
  const Argv names = args.Rest();
  for (const std::string_view name : names) {
    if (name != AclUsers::kDefaultName) continue;
    return context.reply.Error("ERR The 'default' user cannot be removed");
  }
  int64_t removed = 0;
  for (const std::string_view name : names) {
    const std::unique_ptr<AclUser> user = context.services.process->access->users.Remove(name);
    if (user == nullptr) continue;
    ++removed;
    if (ClusterInterface* const cluster = context.services.cluster; cluster != nullptr) {
      cluster->Share(ClusterText::kUser, name, std::nullopt);
    }
    DisconnectSessions(context, [&](const Session& session) { return session.user == user.get(); });
  }
  context.reply.Integer(removed);
}
constexpr CommandSpec kDelUser = ChangesUsers(
    With(Fanout::kDeleteUsers, AclSpec("deluser", AtLeast(3), kAdmin, "username [username ...]",
                                       "O(N) with N the number of users removed and of connections",
                                       "Removes users and closes their connections.")));

constexpr CommandSpec kAcl = {.name = "acl",
                              .arity = AtLeast(2),
                              .group = Group::kServer,
                              .since = "6.0.0",
                              .help_since = "6.0.0",
                              .complexity = "Depends on the subcommand.",
                              .summary = "Shows and changes users and what they may do.",
                              .traits = kHasSecrets};

}  // namespace

void RegisterAclUserCommands(CommandRegistry& registry) {
  registry.Add(kWhoami, Whoami);
  registry.Add(kUsers, Users);
  registry.Add(kList, List);
  registry.Add(kUsage, Usage);
  registry.Add(kGetUser, GetUser);
  registry.Add(kSetUser, SetUser);
  registry.Add(kDelUser, DelUser);
}

void RegisterAclCommands(CommandRegistry& registry) {
  registry.Add(kAcl, nullptr);
  RegisterAclUserCommands(registry);
  RegisterAclCheckCommands(registry);
  RegisterAclFileCommands(registry);
}

}  // namespace torc
