#include "features/keys/migration.h"

#include <utility>

#include "base/ids.h"
#include "base/text.h"
#include "resp/errors.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

constexpr int64_t kTimeoutMs = 1000;
constexpr int64_t kPortMax = 65535;
// So much waits for the other server before the next value joins it.
constexpr size_t kUnsentBytesMax = size_t{64} << 10;

}  // namespace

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

std::optional<Migration> ParseMigration(ArgCursor args, ReplyWriter& reply) {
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
  if (!args.Done(reply)) return std::nullopt;
  return migration;
}

MigrationTalk::MigrationTalk(const ProcessServices& process, Migration migration, Dump dump)
    : clock_(process.clock),
      migration_(std::move(migration)),
      dump_(std::move(dump)),
      peer_(process.server == nullptr
                ? nullptr
                : process.server->Talk(std::string(migration_.host),
                                       static_cast<uint16_t>(migration_.port))),
      preamble_(migration_.login.empty() ? 1 : 2),
      heard_ns_(clock_->MonoNs()) {
  if (peer_ == nullptr) failure_ = "ERR There is no way to other servers from here";
  if (!migration_.login.empty()) Say(migration_.login);
  Say({"SELECT", migration_.db});
}

bool MigrationTalk::Continue() {
  if (peer_ == nullptr) return false;
  while (out_.size() < kUnsentBytesMax && sent_ < migration_.keys.size()) SayKey(sent_++);
  const size_t before = out_.size();
  const bool was_connected = peer_->connected();
  const auto fail = [&](const std::string& why) {
    failure_ = std::string("IOERR error or timeout ") +
               (was_connected ? "talking to target instance: " : "connecting to the client: ") +
               why;
    return false;
  };
  const Status status = peer_->Continue(&out_, &in_);
  if (!status.ok()) return fail(status.message());
  if (!in_.empty() || out_.size() != before || peer_->connected() != was_connected)
    heard_ns_ = clock_->MonoNs();
  ReadAnswers();
  if (!failure_.empty() && answered_ <= preamble_) return false;
  if ((clock_->MonoNs() - heard_ns_) / kNsPerMs >= migration_.timeout_ms)
    return fail("it takes longer than the timeout");
  return answered_ < preamble_ + migration_.keys.size();
}

void MigrationTalk::Say(const std::vector<std::string_view>& words) {
  AppendRequest(&out_, words);
}

void MigrationTalk::SayKey(size_t key) {
  Buffer payload;
  const DecimalText ttl(dump_(key, &payload));
  std::vector<std::string_view> words = {"RESTORE", migration_.keys[key], ttl.view(),
                                         payload.view()};
  if (migration_.replace) words.push_back("REPLACE");
  Say(words);
}

void MigrationTalk::ReadAnswers() {
  while (answered_ < preamble_ + migration_.keys.size()) {
    const size_t end = in_.view().find("\r\n");
    if (end == std::string_view::npos) return;
    const std::string_view line = in_.view().substr(0, end);
    if (line.starts_with('-') && failure_.empty()) {
      failure_ = "ERR Target instance replied with error: " + std::string(line.substr(1));
    } else if (answered_ >= preamble_ && !line.starts_with('-')) {
      taken_.push_back(migration_.keys[answered_ - preamble_]);
    }
    ++answered_;
    in_.Consume(end + 2);
  }
}

}  // namespace torc
