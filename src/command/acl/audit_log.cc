#include "command/acl/audit_log.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/config.h"
#include "base/log.h"
#include "base/text.h"
#include "base/user_data.h"
#include "command/acl/access.h"
#include "command/observers/client_line.h"

namespace torc {
namespace {

constexpr size_t kAuditedArgsMax = 32;
constexpr size_t kAuditedArgBytesMax = 128;

std::atomic<int> g_audited_events = 0;

// Anybody can fail to log in, and must not be able to fill the disk with it.
class LoginLineLimit {
 public:
  // Nothing: this line is left out. Otherwise how many were, since the last one.
  std::optional<uint64_t> Take(int64_t now_ns) {
    constexpr int kLinesPerSecondMax = 10;
    const int64_t second = now_ns / 1'000'000'000;
    const std::lock_guard lock(mutex_);
    if (second > second_) line_count_ = 0;
    second_ = std::max(second_, second);
    if (++line_count_ <= kLinesPerSecondMax) return std::exchange(left_out_, 0);
    ++left_out_;
    return std::nullopt;
  }

 private:
  std::mutex mutex_;
  int64_t second_ = 0;
  int line_count_ = 0;
  uint64_t left_out_ = 0;
};

std::string AuditWord(std::string_view text) {
  return '"' + Escaped(text.substr(0, kAuditedArgBytesMax)) +
         (text.size() > kAuditedArgBytesMax ? "...\"" : "\"");
}

// Whoever has asked for these lines gets them at `loglevel warning` too.
void WriteAuditLine(const Services& services, const Session& client, const std::string& text) {
  Log(std::clamp(CurrentLogLevel(), LogLevel::kNotice, LogLevel::kWarning), "Audit: addr=%s %s",
      PeerAddressOf(services, client).c_str(), text.c_str());
}

bool IsAdministrative(const Command& command, Argv argv) {
  if (!command.Has(kAdmin))
    return command.Has(kWrite) && !command.has_one_key;  // FLUSHALL and its kin
  return !command.Has(kIsPolled) ||
         (command.full_name == "acl|log" && EqualsIgnoreCase(argv.back(), "reset"));
}

// The handlers of CONFIG SET and ACL redact more than their secrets, which would leave nothing to audit.
bool IsHiddenFromAudit(const Services& services, const AuditedCall& call, size_t position) {
  if (call.command.full_name == "config|set")
    return position % 2 == 1 && services.process->config->IsSensitive(call.argv[position - 1]);
  if (call.command.own_name() == "acl")
    return call.argv[position].find_first_of("><#!") != std::string_view::npos;
  const bool may_name_keys = call.command.Is(Fanout::kDeleteMatches) ||
                             call.command.own_name() == "debug" ||
                             call.command.full_name == "pool|invalidate" ||
                             call.command.spec.keys[0].begin != KeySpec::Begin::kNone;
  return (may_name_keys && HidesUserData()) || (call.redacted_args >> position & 1) != 0;
}

}  // namespace

void SetAuditedEvents(int events) {
  g_audited_events = events;
}

void AuditFailedLogin(const Services& services, const Session& session, std::string_view user) {
  if ((g_audited_events & kAuditsLogins) == 0) return;
  static LoginLineLimit limit;
  const std::optional<uint64_t> left_out = limit.Take(services.process->clock->MonoNs());
  if (!left_out.has_value()) return;
  // An unknown name may be a password in the wrong place.
  const bool is_known = services.process->access->users.Find(user) != nullptr;
  std::string text = "user=" + (is_known ? AuditWord(user) : "(unknown)") + " login failed";
  if (*left_out > 0)
    text += Format(" (%llu failures before it were not logged)",
                   static_cast<unsigned long long>(*left_out));
  WriteAuditLine(services, session, text);
}

void AuditCommand(const Services& services, const Session& client, const AuditedCall& call) {
  const Command& command = call.command;
  const Argv argv = call.argv;
  const auto names_audit = [](std::string_view arg) { return EqualsIgnoreCase(arg, "log-audit"); };
  const bool may_end_audit =
      command.full_name == "config|set" && std::ranges::any_of(argv, names_audit);
  if ((g_audited_events & kAuditsCommands) == 0 && !may_end_audit) return;
  if (client.internal || client.visiting || client.user == nullptr ||
      !IsAdministrative(command, argv))
    return;
  constexpr const char* kEnds[] = {"ran", "failed", "abandoned"};
  std::string text = Format("user=%s db=%u %s %s", AuditWord(client.user->name()).c_str(),
                            static_cast<unsigned>(call.db.value()),
                            kEnds[static_cast<size_t>(call.end)], command.full_name.c_str());
  // In a command that may be malformed, a secret may stand anywhere.
  if (call.end == AuditedCall::End::kRan) {
    for (size_t i = command.container == nullptr ? 1 : 2;
         i < std::min(argv.size(), kAuditedArgsMax); ++i)
      text += " " + (IsHiddenFromAudit(services, call, i) ? "(redacted)" : AuditWord(argv[i]));
    if (argv.size() > kAuditedArgsMax) text += " ...";
  }
  WriteAuditLine(services, client, text);
}

void AuditCommand(const CommandContext& context, size_t reply_from) {
  Session& session = context.session;
  const std::string_view replies = session.replies.bytes().view();
  AuditCommand(context.services,
               session.script_caller == nullptr ? session : *session.script_caller,
               {.command = context.command,
                .argv = context.argv,
                .db = session.db,
                .end = AuditedCall::EndOf(replies.substr(std::min(reply_from, replies.size()))),
                .redacted_args = context.redacted_args()});
}

}  // namespace torc
