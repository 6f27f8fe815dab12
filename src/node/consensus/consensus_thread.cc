#include "node/consensus/consensus_thread.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

#include "host/system_disk.h"
#include "host/work_thread.h"
#include "net/clock.h"
#include "net/thread_start.h"
#include "node/shared/boot_clock.h"

namespace torc::cluster {
namespace {

constexpr int64_t kFormerProcessUs = 3'000'000;

}  // namespace

void ConsensusThread::Start(Consensus* consensus, LeaseTrust* lease_trust) {
  consensus_ = consensus;
  lease_trust_ = lease_trust;
  lease_trust->has_input = [loop = loop_.get()] { return loop->HasUnhandledInput(); };
  tick_ = std::make_unique<Timer>(loop_.get(), [] {});
  thread_ = std::thread([this] { Main(); });
}

void ConsensusThread::Stop() {
  if (!thread_.joinable()) return;
  loop_->RequestStop();
  thread_.join();
  consensus_->Stop();
}

void ConsensusThread::SetTls(const TlsContext* tls) {
  loop_->Post([this, tls] { bus_->SetTls(tls); });
}

void ConsensusThread::Main() {
  BeginThread("torc-consensus");
  ArmTimer(consensus_->Turn());
  while (!loop_->stop_requested()) {
    loop_->RunOnce(EventLoop::Wait::kForEvent);
    if (lease_trust_->NotePass()) loop_->Wake();
    ArmTimer(consensus_->Turn());
    loop_->EndTurn();
  }
}

// A timer counts whole milliseconds and may come a little early: then it is started again.
void ConsensusThread::ArmTimer(MonoUs at) {
  if (at == armed_for_ && tick_->active()) return;
  armed_for_ = at;
  if (at == MonoUs(INT64_MAX)) return tick_->Stop();
  const int64_t left_us = std::max<int64_t>(at - BootNow(), 0);
  tick_->StartOnce(static_cast<uint64_t>(left_us / 1000 + 1));
}

MonoUs ConsensusThread::Mono() {
  return BootNow();
}

UnixMs ConsensusThread::Wall() {
  return WallClockNow();
}

std::string ConsensusThread::BootId() {
  std::string id;
  std::FILE* const file = std::fopen("/proc/sys/kernel/random/boot_id", "re");
  if (file == nullptr) return id;
  char text[64];
  if (std::fgets(text, sizeof(text), file) != nullptr) id = text;
  std::fclose(file);
  while (!id.empty() && id.back() == '\n') id.pop_back();
  return id;
}

std::unique_ptr<WorkQueue> ConsensusThread::NewQueue(bool is_awaited) {
  if (is_awaited) return std::make_unique<WorkThread>(loop_.get(), WorkThread::Awaited());
  return std::make_unique<WorkThread>(loop_.get());
}

// A process that was just killed may hold the folder's lock for a moment yet.
StatusOr<std::unique_ptr<NodeFolder>> ConsensusThread::OpenFolder(Disk* disk,
                                                                  const std::string& path) {
  const MonoUs give_up_at = BootNow() + kFormerProcessUs;
  for (;;) {
    auto opened = NodeFolder::Open(disk, path, FileNumber);
    if (opened.status().code() != StatusCode::kAlreadyExists || BootNow() > give_up_at) {
      return opened;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

StatusOr<TopologyState> ConsensusThread::CheckBeforeJoining(const PreJoinQuery& query) {
  return PreJoinCheck(query);
}

StatusOr<std::unique_ptr<Transport>> ConsensusThread::Listen(const BusOptions& options,
                                                             const FrameIdentity& identity,
                                                             BusHandler* handler) {
  auto bus = std::make_unique<Bus>(loop_.get(), options, identity, handler);
  TORC_RETURN_IF_ERROR(bus->Listen());
  bus_ = bus.get();
  return std::unique_ptr<Transport>(std::move(bus));
}

StatusOr<std::unique_ptr<ShardStreams>> ConsensusThread::OpenStreams(
    const ShardStreamsParts& parts) {
  return OpenShardStreams(parts, bus_, loop_.get());
}

void ConsensusThread::StartAnew() {
  starts_anew_ = true;
  Fail();
}

void ConsensusThread::Fail() {
  fail_();
  loop_->RequestStop();
}

}  // namespace torc::cluster
