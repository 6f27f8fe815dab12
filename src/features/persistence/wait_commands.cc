// WAIT and WAITAOF: until what has been written so far is with others, or on the disk.
//
// In a cluster the copies are counted (cluster_wait.h). Replicas say how far they are when they are asked, and so does the log's thread, which
// is also told to sync soon, whatever appendfsync says: both are looked at again and again.
//
// Neither waits for a key, so the dispatcher runs them again at the deadline they gave. What they
// must still know then stands behind their words: the position in the log, that in the replicas'
// stream, and the last moment.

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/text.h"
#include "command/cluster/cluster_health.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/persistence.h"
#include "command/replication.h"
#include "command/run_again.h"
#include "features/persistence/cluster_wait.h"
#include "features/persistence/log_commands.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr int64_t kLookAtLogEveryNs = 5 * kNsPerMs;
constexpr int64_t kLookAtReplicasEveryNs = kNsPerMs / 2;
constexpr std::string_view kTips = "REQUEST_POLICY:ALL_SHARDS,RESPONSE_POLICY:AGG_MIN";

struct Wait {
  uint64_t logged = 0;      // of the log, that must be durable
  uint64_t position = 0;    // of the stream, that replicas must have
  int64_t deadline_ns = 0;  // 0: none
  bool over = false;
};

std::optional<int64_t> CountOrReply(CommandContext& context, std::string_view text, int64_t min,
                                    int64_t max, std::string_view error) {
  const auto count = ParseInt64(text);
  if (count && *count >= min && *count <= max) return count;
  context.reply.Error(count ? error : errors::kNotInteger);
  return std::nullopt;
}

// The last moment of a wait that begins now; replies the error if the text is no time.
std::optional<int64_t> DeadlineOrReply(CommandContext& context, std::string_view text) {
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  const auto ms = ParseInt64(text);
  std::string_view error;
  if (!ms) {
    error = errors::kTimeoutNotInteger;
  } else if (*ms < 0) {
    error = errors::kNegativeTimeout;
  } else if (*ms >= kMax - context.now.value()) {
    error = "ERR timeout is out of range";
  }
  if (!error.empty()) {
    context.reply.Error(error);
    return std::nullopt;
  }
  const int64_t now_ns = context.services.process->clock->MonoNs();
  // What would end in some hundred years does not end.
  if (*ms == 0 || *ms >= (kMax - now_ns) / kNsPerMs) return 0;
  return now_ns + *ms * kNsPerMs;
}

// Of a command that runs again: what stands behind its words. An empty last moment has come.
Wait WaitAgain(const CommandContext& context, ArgCursor& args) {
  Wait wait;
  wait.logged = static_cast<uint64_t>(ParseInt64(args.Next()).value_or(0));
  wait.position = static_cast<uint64_t>(ParseInt64(args.Next()).value_or(0));
  const auto deadline_ns = ParseInt64(args.Next());
  wait.deadline_ns = deadline_ns.value_or(0);
  wait.over = !deadline_ns ||
              (*deadline_ns != 0 && context.services.process->clock->MonoNs() >= *deadline_ns);
  return wait;
}

// A wait that begins now, or the one that goes on; replies the error if the text is no time.
std::optional<Wait> WaitOrReply(CommandContext& context, ArgCursor& args,
                                std::string_view timeout) {
  if (context.session.blocked != nullptr) return WaitAgain(context, args);
  const auto deadline_ns = DeadlineOrReply(context, timeout);
  if (!deadline_ns) return std::nullopt;
  Wait wait{.deadline_ns = *deadline_ns};
  const ProcessServices& process = *context.services.process;
  if (process.aof != nullptr && process.aof->enabled()) wait.logged = process.aof->Appended();
  if (process.replication != nullptr) wait.position = process.replication->Place().position;
  return wait;
}

// Looks again after so long (0: only at the wait's end).
void WaitFor(CommandContext& context, const Wait& wait, int64_t pause_ns) {
  int64_t next_ns = wait.deadline_ns;
  if (pause_ns > 0) {
    const int64_t look_ns = context.services.process->clock->MonoNs() + pause_ns;
    next_ns = wait.deadline_ns == 0 ? look_ns : std::min(wait.deadline_ns, look_ns);
  }
  const std::string notes[] = {std::to_string(wait.logged), std::to_string(wait.position),
                               std::to_string(wait.deadline_ns)};
  RunAgainAt(context, next_ns, notes);
}

// How many others have all that was answered before.
int64_t OtherCopies(const CommandContext& context, const Wait& wait, bool on_disk) {
  const ReplicationControl* const replication = context.services.process->replication;
  return replication == nullptr ? 0 : replication->CountBeyond(wait.position, on_disk);
}

// `local`: nothing for WAIT. It is the copy of the node that leads the keys.
void WaitInCluster(CommandContext& context, const Wait& wait, std::optional<int64_t> local,
                   int64_t others) {
  const auto copies = CopiesInCluster(
      context, {.copies = others > 0 ? std::min<int64_t>(others, INT32_MAX) + 1 : local.value_or(0),
                .on_disk = local.has_value(),
                .begins = context.session.blocked == nullptr,
                .ends = wait.over || !context.may_block()});
  if (!copies.has_value()) return WaitFor(context, wait, kLookAtReplicasEveryNs);
  if (local.has_value()) {
    context.reply.Array(2);
    context.reply.Integer(*copies > 0 ? 1 : 0);
  }
  context.reply.Integer(std::max<int64_t>(*copies - 1, 0));
}

// Whether replicas are to be asked; false, having replied, on a replica, whose changes are not its own.
bool MayCountReplicas(CommandContext& context, std::string_view name) {
  const ReplicationControl* const replication = context.services.process->replication;
  if (replication == nullptr || !replication->follows()) return true;
  context.reply.Error("ERR " + std::string(name) +
                      " cannot be used with replica instances. Please also note that writes to "
                      "replicas are just local and are not propagated.");
  return false;
}

void WaitForReplicas(CommandContext& context, ArgCursor args) {
  const bool again = context.session.blocked != nullptr;
  if (!again && !MayCountReplicas(context, "WAIT")) return;
  const auto replicas = ParseInt64(args.Next());
  if (!replicas) return context.reply.Error(errors::kNotInteger);
  const std::string_view timeout = args.Next();
  const auto wait = WaitOrReply(context, args, timeout);
  if (!wait) return;
  if (context.services.cluster != nullptr) return WaitInCluster(context, *wait, {}, *replicas);
  const int64_t copies = OtherCopies(context, *wait, false);
  if (*replicas <= copies || wait->over || !context.may_block()) {
    return context.reply.Integer(copies);
  }
  ReplicationControl* const replication = context.services.process->replication;
  const bool may_come = replication != nullptr && replication->streams();
  if (may_come && !again) replication->AskForAcknowledgements();
  WaitFor(context, *wait, may_come ? kLookAtReplicasEveryNs : 0);
}

constexpr CommandSpec kWait = {
    .name = "wait",
    .arity = Exactly(3),
    .group = Group::kGeneric,
    .since = "3.0.0",
    .acl = kAclConnection,
    .syntax = "numreplicas timeout",
    .complexity = "O(1)",
    .summary = "Waits until so many replicas have what was written before, and returns how many.",
    .tips = kTips};

void WaitForLog(CommandContext& context, ArgCursor args) {
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  const auto local = CountOrReply(context, args.Next(), 0, 1,
                                  "ERR value is out of range, value must between 0 and 1");
  if (!local) return;
  const auto replicas =
      CountOrReply(context, args.Next(), 0, kMax, "ERR value is out of range, must be positive");
  if (!replicas) return;
  const std::string_view timeout = args.Next();
  AofControl* const log = context.services.process->aof;
  const bool enabled = log != nullptr && log->enabled();
  const bool again = context.session.blocked != nullptr;
  if (!again && !MayCountReplicas(context, "WAITAOF")) return;
  const auto wait = WaitOrReply(context, args, timeout);
  if (!wait) return;
  if (const ClusterInterface* const cluster = context.services.cluster) {
    if (*local > 0 && !again && cluster->figures().health->is_diskless) {
      return context.reply.Error(
          "ERR WAITAOF cannot be used when numlocal is set but cluster-durability is none.");
    }
    return WaitInCluster(context, *wait, local, *replicas);
  }
  if (*local > 0 && !enabled) {
    return context.reply.Error(
        "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
  }
  const bool durable = enabled && log->Durable() >= wait->logged;
  const int64_t copies = *replicas == 0 ? 0 : OtherCopies(context, *wait, true);
  const bool met = copies >= *replicas && (*local == 0 || durable);
  if (met || wait->over || !context.may_block()) {
    context.reply.Array(2);
    context.reply.Integer(durable ? 1 : 0);
    return context.reply.Integer(copies);
  }
  ReplicationControl* const replication = context.services.process->replication;
  const bool may_come = replication != nullptr && replication->streams();
  const bool awaits_log = *local > 0 && !durable;
  if (awaits_log && !again) log->RequestSync();
  if (copies < *replicas && may_come && !again) replication->AskForAcknowledgements();
  WaitFor(context, *wait, awaits_log || may_come ? kLookAtLogEveryNs : 0);
}

constexpr CommandSpec kWaitaof = {
    .name = "waitaof",
    .arity = Exactly(4),
    .group = Group::kGeneric,
    .since = "7.2.0",
    .flags = kNoScript,
    .acl = kAclConnection,
    .syntax = "numlocal numreplicas timeout",
    .complexity = "O(1)",
    .summary = "Waits until what was written before is on disk, here and at so many replicas.",
    .tips = kTips};

}  // namespace

void RegisterWaitCommands(CommandRegistry& registry) {
  registry.Add(kWait, WaitForReplicas);
  registry.Add(kWaitaof, WaitForLog);
}

}  // namespace torc
