// How the server ends: not in the middle of a command, not before its replicas have what it has, and
// with nothing answered that its last snapshot, or its log, lacks.

#include <algorithm>
#include <memory>
#include <utility>

#include "base/ids.h"
#include "base/log.h"
#include "command/dispatch/dispatcher.h"
#include "features/scripting/scripting.h"
#include "server/server.h"

namespace torc {
namespace {

// Replicas that have not come so far.
int64_t CountBehind(const ReplicationControl& replication, uint64_t position) {
  return replication.CountBeyond(0, false) - replication.CountBeyond(position, false);
}

}  // namespace

bool Server::CommandUnderWay() const {
  if (!shard_->gate().busy.empty()) return true;
  const std::vector<Services*>& shards = shard_->services().process->shards;
  return std::any_of(shards.begin(), shards.end(),
                     [](const Services* shard) { return shard->dispatcher->yielding(); });
}

// Whether replicas lack something that they may still get, or the log lacks its base. Writes wait
// meanwhile.
bool Server::BeginFarewell(const ShutdownRequest& request) {
  if (request.force || CommandUnderWay()) return false;
  const int64_t timeout_s = request.now ? 0 : replication_options_.shutdown_timeout_s;
  const uint64_t position = replication_->follows() ? 0 : replication_->Place().position;
  const int64_t behind_count = timeout_s == 0 ? 0 : CountBehind(*replication_, position);
  if (behind_count == 0 && !append_log_->awaits_base()) return false;
  int64_t deadline_ns = clock_.MonoNs() + timeout_s * 1000 * kNsPerMs;
  if (farewell_) {
    deadline_ns = std::min(deadline_ns, farewell_->deadline_ns);
  } else if (behind_count > 0) {
    Log(LogLevel::kNotice,
        "%lld replicas are behind: they get up to %lld seconds (shutdown-timeout) to catch up",
        static_cast<long long>(behind_count), static_cast<long long>(timeout_s));
  } else {
    Log(LogLevel::kNotice, "Writing initial AOF: the server exits when it is complete");
  }
  shard_->pause() = {.mode = PauseMode::kWrites, .until = UnixMs(INT64_MAX)};
  replication_->AskForAcknowledgements();
  constexpr uint64_t kLookMs = 10;
  farewell_ = Farewell{.request = request, .position = position, .deadline_ns = deadline_ns};
  farewell_clients_.push_back(request.client);
  if (farewell_look_ == nullptr) {
    farewell_look_ =
        std::make_unique<Timer>(loop_.get(), [this] { RunAlone([this] { LookAtFarewell(); }); });
  }
  farewell_look_->StartRepeating(kLookMs);
  return true;
}

void Server::LookAtFarewell() {
  if (!farewell_ || !serving_ || append_log_->awaits_base() || CommandUnderWay()) return;
  const int64_t behind_count = CountBehind(*replication_, farewell_->position);
  if (behind_count > 0 && clock_.MonoNs() < farewell_->deadline_ns) {
    return replication_->AskForAcknowledgements();
  }
  if (behind_count > 0) {
    Log(LogLevel::kWarning, "Lagging replicas: %lld lack the last writes of this server",
        static_cast<long long>(behind_count));
  }
  if (const int64_t count = replication_->CountBeyond(0, false); count > 0) {
    Log(LogLevel::kNotice, "%lld of %lld replicas are in sync",
        static_cast<long long>(count - behind_count), static_cast<long long>(count));
  }
  if (!SaveAndStop(farewell_->request).ok()) EndFarewell();
}

void Server::EndFarewell() {
  farewell_look_->Stop();
  farewell_.reset();
  shard_->pause() = {};
  WakeParked(WaitCause::kPause);
  std::vector<Session*> waiting;
  shard_->services().clients->ForEach([&](Session& session, const ClientSocket&) {
    const bool has_asked = std::ranges::count(farewell_clients_, session.id) > 0;
    if (has_asked && session.blocked != nullptr) waiting.push_back(&session);
  });
  farewell_clients_.clear();
  for (Session* session : waiting) shard_->services().dispatcher->EndWait(*session, {});
}

Status Server::Shutdown(const ShutdownRequest& request) {
  if (request.abort) {
    if (!farewell_) return Status::InvalidArgument("No shutdown in progress.");
    Log(LogLevel::kNotice, "Shutdown manually aborted.");
    EndFarewell();
    return Status::Ok();
  }
  if (CommandUnderWay() && request.save != ShutdownRequest::Save::kNoSave) {
    // Nothing may be saved in the middle of a script, and no command ends behind what is saved
    // last.
    shutdown_after_command_ = request;
    shard_->gate().ending = true;
    Scripting& scripting = *shard_->services().process->scripting;
    if (scripting.running() != nullptr) (void)scripting.running()->Kill();
    return Status::AlreadyExists("a command is running");
  }
  return BeginFarewell(request) ? Status::Unavailable("it ends later") : SaveAndStop(request);
}

Status Server::SaveAndStop(const ShutdownRequest& request) {
  using When = ShutdownRequest::Save;
  // The next start would load an older log, or nothing.
  if (append_log_->lacks_base() && !request.force && request.save != When::kNoSave) {
    Log(LogLevel::kWarning,
        "Writing initial AOF, can't exit. Mend what made it fail, or give up its data by SHUTDOWN "
        "FORCE");
    return Status::IoError("the log has no base");
  }
  const bool save = request.save == When::kSave ||
                    (request.save == When::kDefault && snapshots_->HasSavePoints());
  snapshots_->CancelSave();
  // Half of a data set must not take the place of a whole one.
  if (save && !shard_->gate().loading) {
    Log(LogLevel::kNotice, "Saving the final RDB snapshot before exiting.");
    if (!snapshots_->Save().ok() && !request.force) {
      Log(LogLevel::kWarning, "Error trying to save the DB, can't exit.");
      return Status::IoError("the data set could not be saved");
    }
  }
  serving_ = false;
  if (cluster_ != nullptr && !request.now) {
    LeaveCluster();
  } else {
    // What is answered from now on would not be in the snapshot.
    shard_->gate().has_ended = true;
    shard_->pause() = {.mode = PauseMode::kAll, .until = UnixMs(INT64_MAX)};
    loop_->RequestStop();
  }
  return Status::Ok();
}

}  // namespace torc
