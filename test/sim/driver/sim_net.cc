#include "sim/driver/sim_net.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "net/connector.h"
#include "net/timer.h"
#include "sim/driver/driver_process.h"

namespace torc {

using cluster::sim::DriverWorld;
using cluster::sim::SimSocket;

// --- EventLoop

struct EventLoop::State {
  void Post(std::function<void()> work) {
    posted.push_back(std::move(work));
    wake();
  }
  // `work` runs in the first RunOnce after that time, unless its owner has gone by then.
  void PostAfter(int64_t us, const std::weak_ptr<void>& owner, std::function<void()> work) {
    world->AfterInLife(machine, us, [this, owner, work = std::move(work)] {
      if (!owner.expired()) PostFor(owner, work);
    });
  }
  void PostFor(const std::weak_ptr<void>& owner, std::function<void()> work) {
    Post([owner, work = std::move(work)] {
      if (!owner.expired()) work();
    });
  }

  DriverWorld* world = nullptr;
  size_t machine = 0;
  std::function<void()> wake;
  std::vector<std::function<void()>> posted;
  ReadArena arena;
  std::optional<SimSocket> adopted;  // by the next Stream::Adopt
};

EventLoop::EventLoop(std::unique_ptr<State> state) : state_(std::move(state)) {}
EventLoop::~EventLoop() = default;

StatusOr<std::unique_ptr<EventLoop>> EventLoop::Create() {
  return std::unique_ptr<EventLoop>(new EventLoop(std::make_unique<State>()));
}

void EventLoop::RunOnce(Wait /*wait*/) {
  for (const auto& work : std::exchange(state_->posted, {})) work();
}

void EventLoop::ReadJointly() {}
void EventLoop::EndTurn() {
  state_->arena.Reset();
}
void EventLoop::PinReads(bool pins) {
  pins ? state_->arena.Pin() : state_->arena.Unpin();
}
void EventLoop::Post(std::function<void()> work) {
  state_->Post(std::move(work));
}
void EventLoop::Wake() {
  state_->wake();
}
bool EventLoop::HasUnhandledInput() const {
  return false;  // a simulated turn takes all that has arrived
}
void EventLoop::RequestStop() {
  TORC_CHECK(false, "a simulated process ends by its destructor");
}
bool EventLoop::stop_requested() const {
  return false;
}

// --- Timer

struct Timer::State {
  void Start(uint64_t delay_ms, uint64_t period_ms) {
    started = std::make_shared<bool>();
    loop->PostAfter(static_cast<int64_t>(delay_ms) * 1000, started, [this, period_ms] {
      started.reset();
      if (period_ms != 0) Start(period_ms, period_ms);
      on_due();
    });
  }

  EventLoop::State* loop;
  std::function<void()> on_due;
  std::shared_ptr<bool> started{};
};

void Timer::Closer::operator()(State* state) const {
  delete state;
}
Timer::Timer(EventLoop* loop, std::function<void()> on_due)
    : state_(new State{loop->state(), std::move(on_due)}) {}
void Timer::StartOnce(uint64_t delay_ms) {
  state_->Start(delay_ms, 0);
}
void Timer::StartRepeating(uint64_t period_ms) {
  state_->Start(period_ms, period_ms);
}
void Timer::Stop() {
  state_->started.reset();
}
bool Timer::active() const {
  return state_->started != nullptr;
}

// --- Stream

struct StreamState {
  // At most once in a turn.
  void ReadSoon() {
    if (std::exchange(is_due, true)) return;
    loop->PostFor(alive, [this] { Read(); });
  }
  void Read() {
    is_due = false;
    if (!reading) return;
    std::string& received = socket.received();
    if (received.empty()) return End();
    const size_t wanted_bytes = std::min(received.size(), handler->TurnBytesMax());
    if (wanted_bytes == 0) return ReadSoon();
    std::span<char> room = handler->ReadTarget();
    const bool is_arena = room.empty();
    if (is_arena) room = loop->arena.Offer();
    const size_t size = received.copy(room.data(), std::min(wanted_bytes, room.size()));
    received.erase(0, size);
    if (is_arena) loop->arena.Take(size);
    if (!received.empty() || socket.ending().has_value()) ReadSoon();
    handler->OnRead({room.data(), size});
  }
  void End() {
    if (!socket.ending().has_value()) return;
    reading = false;
    has_ended = true;
    handler->OnEnd({.error = socket.ending() == SimSocket::Ending::kClosed ? "" : "broken",
                    .silence = socket.ending() == SimSocket::Ending::kSilence});
  }

  EventLoop::State* loop;
  SimSocket socket;
  std::shared_ptr<bool> alive = std::make_shared<bool>();
  StreamHandler* handler = nullptr;
  bool reading = false;
  bool is_due = false;
  bool has_ended = false;
};

void Stream::Closer::operator()(State* state) const {
  state->socket.Close();
  delete state;
}

Stream Stream::Adopt(EventLoop* loop, int /*descriptor*/) {
  auto* const state = new State{loop->state(), *std::exchange(loop->state()->adopted, {})};
  state->socket.OnNews([state] { state->ReadSoon(); });
  return Stream(state);
}

void Stream::Attach(StreamHandler* handler) {
  state_->handler = handler;
}
void Stream::StartReading() {
  state_->reading = !state_->has_ended;
  state_->ReadSoon();
}
void Stream::PauseReading() {
  state_->reading = false;
}
bool Stream::reading() const {
  return state_->reading;
}

// The kernel takes all that it is given.
Stream::WriteResult Stream::TryWrite(std::span<const std::string_view> pieces) {
  if (state_->socket.ending() > SimSocket::Ending::kClosed) return {0, WriteOutcome::kBroken};
  size_t written_bytes = 0;
  for (const std::string_view piece : pieces) {
    state_->socket.Send(piece);
    written_bytes += piece.size();
  }
  return {written_bytes, WriteOutcome::kDone};
}
void Stream::WriteLater(Buffer bytes) {
  TryWrite(bytes.view());
}
void Stream::Send(std::string_view bytes) {
  TryWrite(bytes);
}
size_t Stream::pending_bytes() const {
  return 0;
}

void Stream::SetSilenceMax(unsigned silence_ms) {
  state_->socket.SetSilenceMax(int64_t{silence_ms} * 1000);
}
void Stream::Reset() {
  if (open()) state_->socket.Reset();
  Close();
}
std::string Stream::LocalAddress() const {
  return cluster::sim::HostOf(state_->socket.machine()) + ":" +
         std::to_string(cluster::sim::kSimClientPort);
}
size_t Stream::allocated_bytes() {
  return sizeof(State);
}

// --- Connector

struct Connector::State {
  void Try() {
    constexpr int64_t kAgainUs = 1'000'000;
    DriverWorld& world = *loop->state()->world;
    const size_t from = loop->state()->machine;
    if (world.IsCut(from, to) || world.IsCut(to, from))
      return loop->state()->PostAfter(kAgainUs, dialling, [this] { Try(); });
    dialling.reset();
    const OnDone done = std::move(on_done);
    cluster::sim::DriverProcess* const process = world.machines[to].process;
    if (process == nullptr) return done(Status::Unavailable("Connection refused"));
    auto [near, far] = SimSocket::Connect(&world, from, to);
    process->Accept(std::move(far), false);
    done(cluster::sim::StreamOf(loop, std::move(near)));
  }

  EventLoop* loop;
  size_t to;
  OnDone on_done;
  std::shared_ptr<bool> dialling = std::make_shared<bool>();
};

void Connector::Closer::operator()(State* state) const {
  delete state;
}

StatusOr<Connector> Connector::Dial(EventLoop* loop, const std::string& host, uint16_t /*port*/,
                                    Reach /*reach*/, OnDone on_done,
                                    const DialOptions& /*options*/) {
  if (host.empty()) return Status::NotFound("a host without a name");
  auto* const state = new State{loop, cluster::sim::MachineAt(host), std::move(on_done)};
  DriverWorld& world = *loop->state()->world;
  loop->state()->PostAfter(2 * world.Delay(world.network_us), state->dialling,
                           [state] { state->Try(); });
  return Connector(state);
}

bool Connector::active() const {
  return state_ != nullptr && state_->dialling != nullptr;
}
bool Connector::looking_up() const {
  return false;
}
void Connector::DeferAddress() const {}

namespace cluster::sim {

std::unique_ptr<EventLoop> NewSimLoop(DriverWorld* world, size_t machine,
                                      std::function<void()> wake) {
  std::unique_ptr<EventLoop> loop = EventLoop::Create().value();
  loop->state()->world = world;
  loop->state()->machine = machine;
  loop->state()->wake = std::move(wake);
  return loop;
}

Stream StreamOf(EventLoop* loop, SimSocket socket) {
  loop->state()->adopted = std::move(socket);
  return Stream::Adopt(loop, -1);
}

}  // namespace cluster::sim
}  // namespace torc
