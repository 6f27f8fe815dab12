// MIGRATE: keys go to another server, and from this one when that has them. Others are served
// meanwhile; the keys can be read, and nobody changes them.

#include <algorithm>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "command/yield/yielder.h"
#include "features/keys/key_commands.h"
#include "features/keys/migration.h"
#include "persist/payload_footer.h"

namespace torc {
namespace {

// After each round of the conversation others may run.
constexpr uint64_t kUnitsOfRound = 10'000;

// The key is locked: nobody has taken it away, and it has not expired.
int64_t DumpLockedKey(CommandContext& context, std::string_view text, Buffer* payload) {
  const KeyRef key = context.Key(text);
  const Keyspace& owner = context.Owner(key);
  const Entry& entry = *owner.Peek(context.session.db, key).entry;
  WritePayload(owner.ops(entry), entry, payload);
  return entry.has_expiry() ? std::max<int64_t>(entry.expiry_ms() - context.now.value(), 1) : 0;
}

void Migrate(CommandContext& context, ArgCursor args) {
  RedactMigration(context);
  auto migration = ParseMigration(args, context.reply);
  if (!migration) return;
  std::erase_if(migration->keys,
                [&](std::string_view key) { return !context.Find(context.Key(key)); });
  if (migration->keys.empty()) return context.reply.SimpleString("NOKEY");
  MigrationTalk talk(*context.services.process, *migration, [&](size_t key, Buffer* payload) {
    return DumpLockedKey(context, migration->keys[key], payload);
  });
  for (Yielder yielder(context); talk.Continue();) yielder.Step(kUnitsOfRound);
  if (!migration->copy && !talk.taken().empty()) {
    ReplayForm form = {"DEL"};
    for (const std::string_view text : talk.taken()) {
      const KeyRef key = context.Key(text);
      const Keyspace::Found found = context.Owner(key).Peek(context.session.db, key);
      if (!found) continue;  // it was named twice
      context.Owner(key).Remove(context.session.db, key, found);
      context.Changed(EventClass::kGeneric, "del", text);
      form.emplace_back(text);
    }
    context.Replay(std::move(form));
  }
  talk.failure().empty() ? context.reply.Ok() : context.reply.Error(talk.failure());
}

// However little there is to send, the answer takes a while.
uint64_t WorkOfMigration(Argv /*argv*/, uint64_t /*element_count*/) {
  return uint64_t{1} << 40;
}

constexpr CommandSpec kMigrate = {
    .name = "migrate",
    .arity = AtLeast(6),
    .group = Group::kGeneric,
    .since = "2.6.0",
    .flags = kWrite | kMayYield,
    .acl = kAclKeyspace | kAclDangerous,
    .keys = {OneKey(3, kKeyReadWrite | kKeyAccess | kKeyDelete),
             KeysAfter("KEYS", -2, -1, 1, 0,
                       kKeyReadWrite | kKeyAccess | kKeyDelete | kKeyIncomplete)},
    .work = WorkOfMigration,
    .syntax =
        "host port key destination-db timeout [COPY] [REPLACE] [AUTH password | AUTH2 username "
        "password] [KEYS key [key ...]]",
    .complexity = "O(N) with N the size of the values",
    .summary = "Moves keys to another server; before a list of KEYS the first key is empty.",
    .tips = "NONDETERMINISTIC_OUTPUT",
    .fanout = Fanout::kMigrate};

}  // namespace

void RegisterKeyMigrateCommand(CommandRegistry& registry) {
  registry.Add(kMigrate, Migrate);
}

}  // namespace torc
