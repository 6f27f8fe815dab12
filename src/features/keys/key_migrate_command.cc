// MIGRATE: keys go to another server, and from this one when that has them. Others are served
// meanwhile; the keys can be read, and nobody changes them.

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/text.h"
#include "command/context.h"
#include "command/peer_talk.h"
#include "command/yielder.h"
#include "features/keys/key_commands.h"
#include "persist/payload_footer.h"
#include "resp/errors.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

constexpr int64_t kTimeoutMs = 1000;
constexpr int64_t kPortMax = 65535;
// So much waits for the other server before the next value joins it.
constexpr size_t kUnsentBytesMax = size_t{64} << 10;
// After each round of the conversation others may run.
constexpr uint64_t kUnitsOfRound = 10'000;

struct Migration {
  std::string_view host;
  int64_t port = 0;
  std::string_view db;
  int64_t timeout_ms = 0;
  bool copy = false;
  bool replace = false;
  std::vector<std::string_view> login;  // AUTH and what follows it
  std::vector<std::string_view> keys;
};

// Also when the arguments are wrong, and before anybody looks at them.
void RedactMigration(CommandContext& context) {
  const Argv argv = context.argv;
  constexpr size_t kFirstOption = 6;
  // If an argument is missing, the options begin one place earlier.
  for (size_t i = kFirstOption - 1; i < argv.size() && !EqualsIgnoreCase(argv[i], "KEYS"); ++i) {
    const bool has_user = EqualsIgnoreCase(argv[i], "AUTH2");
    if (!has_user && !EqualsIgnoreCase(argv[i], "AUTH")) continue;
    if (has_user) context.RedactArg(++i);
    context.RedactArg(++i);
  }
}

// Nothing, with the error replied, if the words make no sense.
std::optional<Migration> ParseMigration(CommandContext& context, ArgCursor args) {
  Migration migration;
  migration.host = args.Next();
  migration.port = args.IntegerIn(0, kPortMax, "ERR Invalid port");
  const std::string_view key = args.Next();
  migration.db = args.Next();
  const bool has_db = ParseInt64(migration.db).has_value();
  if (!has_db) args.Fail(errors::kNotInteger);
  migration.timeout_ms = args.Integer();
  if (migration.timeout_ms <= 0) migration.timeout_ms = kTimeoutMs;
  bool has_list = false;
  while (!args.AtEnd() && args.ok() && !has_list) {
    if (args.Take("COPY")) {
      migration.copy = true;
    } else if (args.Take("REPLACE")) {
      migration.replace = true;
    } else if (args.TakeWith("AUTH", 1)) {
      migration.login = {"AUTH", args.Next()};
    } else if (args.TakeWith("AUTH2", 2)) {
      const std::string_view user = args.Next();
      migration.login = {"AUTH", user, args.Next()};
    } else if (args.Take("KEYS")) {
      has_list = true;
      if (!key.empty()) {
        args.Fail(
            "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string");
      }
    } else {
      args.FailSyntax();
    }
  }
  migration.keys = {key};
  if (has_list) {
    const Argv rest = args.Rest();
    migration.keys.assign(rest.begin(), rest.end());
  }
  if (!args.Done(context.reply)) return std::nullopt;
  return migration;
}

// What is said, and what is answered.
class Sender {
 public:
  Sender(CommandContext* context, const Migration* migration)
      : context_(context), migration_(migration) {
    if (!migration->login.empty()) Say(migration->login);
    Say(std::vector<std::string_view>{"SELECT", migration->db});
    preamble_ = said_;
  }

  // The keys that are there, from which the others are told apart at the beginning.
  void FindKeys() {
    for (const std::string_view key : migration_->keys) {
      if (context_->Find(context_->Key(key))) keys_.push_back(key);
    }
  }
  bool any() const { return !keys_.empty(); }

  // Empty, or why it ended.
  std::string Run(PeerTalk& peer) {
    Yielder yielder(*context_);
    int64_t heard_ns = NowNs();
    while (answered_ < preamble_ + keys_.size()) {
      while (out_.size() < kUnsentBytesMax && sent_ < keys_.size()) SayKey(keys_[sent_++]);
      const size_t before = out_.size();
      const bool was_connected = peer.connected();
      const Status status = peer.Continue(&out_, &in_);
      if (!status.ok()) return Failure(was_connected, status.message());
      const bool answers = !in_.empty();
      if (answers || out_.size() != before || peer.connected() != was_connected) heard_ns = NowNs();
      ReadAnswers();
      if (!refusal_.empty() && answered_ <= preamble_) return refusal_;
      if (NowNs() - heard_ns > migration_->timeout_ms * kNsPerMs) {
        return Failure(was_connected, "it takes longer than the timeout");
      }
      yielder.Step(kUnitsOfRound);
    }
    return refusal_;
  }

  // Those that the other server has taken.
  const std::vector<std::string_view>& taken() const { return taken_; }

 private:
  int64_t NowNs() const { return context_->services.process->clock->MonoNs(); }

  static std::string Failure(bool connected, const std::string& why) {
    return std::string("IOERR error or timeout ") +
           (connected ? "talking to target instance: " : "connecting to the client: ") + why;
  }

  void Say(const std::vector<std::string_view>& words) {
    AppendRequest(&out_, words);
    ++said_;
  }

  void SayKey(std::string_view text) {
    const KeyRef key = context_->Key(text);
    // It is locked: nobody has taken it away, and it has not expired.
    const Keyspace& owner = context_->Owner(key);
    const Entry& entry = *owner.Peek(context_->session.db, key).entry;
    Buffer payload;
    WritePayload(owner.ops(entry), entry, &payload);
    const int64_t ttl_ms =
        entry.has_expiry() ? std::max<int64_t>(entry.expiry_ms() - context_->now.value(), 1) : 0;
    const DecimalText ttl(ttl_ms);
    std::vector<std::string_view> words = {"RESTORE", text, ttl.view(), payload.view()};
    if (migration_->replace) words.push_back("REPLACE");
    Say(words);
  }

  void ReadAnswers() {
    while (true) {
      const size_t end = in_.view().find("\r\n");
      if (end == std::string_view::npos) return;
      const std::string_view line = in_.view().substr(0, end);
      const bool is_of_key = answered_ >= preamble_;
      if (line.starts_with('-') && refusal_.empty()) {
        refusal_ = "ERR Target instance replied with error: " + std::string(line.substr(1));
      } else if (is_of_key && !line.starts_with('-')) {
        taken_.push_back(keys_[answered_ - preamble_]);
      }
      ++answered_;
      in_.Consume(end + 2);
    }
  }

  CommandContext* context_;
  const Migration* migration_;
  std::vector<std::string_view> keys_;
  std::vector<std::string_view> taken_;
  Buffer out_;
  Buffer in_;
  size_t said_ = 0;
  size_t preamble_ = 0;  // commands before the first key's
  size_t sent_ = 0;      // keys
  size_t answered_ = 0;  // commands
  std::string refusal_;  // the first
};

void Migrate(CommandContext& context, ArgCursor args) {
  RedactMigration(context);
  const auto migration = ParseMigration(context, args);
  if (!migration) return;
  Sender sender(&context, &*migration);
  sender.FindKeys();
  if (!sender.any()) return context.reply.SimpleString("NOKEY");
  ServerControl* const server = context.services.process->server;
  const auto peer = server == nullptr ? nullptr
                                      : server->Talk(std::string(migration->host),
                                                     static_cast<uint16_t>(migration->port));
  if (peer == nullptr) return context.reply.Error("ERR There is no way to other servers from here");
  const std::string failure = sender.Run(*peer);
  if (!migration->copy && !sender.taken().empty()) {
    ReplayForm form = {"DEL"};
    for (const std::string_view text : sender.taken()) {
      const KeyRef key = context.Key(text);
      const Keyspace::Found found = context.Owner(key).Peek(context.session.db, key);
      if (!found) continue;  // it was named twice
      context.Owner(key).Remove(context.session.db, key, found);
      context.Changed(EventClass::kGeneric, "del", text);
      form.emplace_back(text);
    }
    context.Replay(std::move(form));
  }
  failure.empty() ? context.reply.Ok() : context.reply.Error(failure);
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
    .tips = "NONDETERMINISTIC_OUTPUT"};

}  // namespace

void RegisterKeyMigrateCommand(CommandRegistry& registry) {
  registry.Add(kMigrate, Migrate);
}

}  // namespace torc
