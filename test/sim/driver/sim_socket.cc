#include "sim/driver/sim_socket.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kRetransmitUs = 200'000;
constexpr int64_t kClientLinkUs = 100;

}  // namespace

std::pair<SimSocket, SimSocket> SimSocket::Connect(DriverWorld* world, size_t from, size_t to) {
  const auto end_at = [world](size_t machine) {
    return End{.machine = machine, .boot = machine == kClient ? 0 : world->machines[machine].boot};
  };
  const auto connection =
      std::make_shared<Connection>(Connection{world, {end_at(from), end_at(to)}});
  return {SimSocket(connection, 0), SimSocket(connection, 1)};
}

void SimSocket::Send(std::string_view bytes) {
  if (own().ending > Ending::kClosed) return;
  own().unsent += bytes;
  TransmitIn(0);
}

void SimSocket::Close() {
  own().on_news = nullptr;
  if (own().farewell.has_value()) return;
  own().farewell = Ending::kClosed;
  if (own().ending != Ending::kSilence) TransmitIn(0);
}

void SimSocket::Reset() {
  own().unsent.clear();
  Close();
  own().farewell = Ending::kReset;
}

bool SimSocket::HasLostPower(const End& end) const {
  return end.machine != kClient && connection_->world->machines[end.machine].boot != end.boot;
}

bool SimSocket::ReachesPeer() const {
  const DriverWorld& world = *connection_->world;
  if (world.IsCut(own().machine, peer().machine)) return false;
  return !HasLostPower(peer()) || world.machines[peer().machine].process != nullptr;
}

void SimSocket::TransmitIn(int64_t us) const {
  if (std::exchange(own().is_sending, true)) return;
  DriverWorld& world = *connection_->world;
  const bool is_between_nodes = own().machine != kClient && peer().machine != kClient;
  world.After(us + (is_between_nodes ? world.DelayBetween(own().machine, peer().machine)
                                     : world.Delay(kClientLinkUs)),
              [socket = *this] { socket.Transmit(); });
}

void SimSocket::Transmit() const {
  End& end = own();
  end.is_sending = false;
  if (HasLostPower(end)) return;
  if (!ReachesPeer()) {
    if (end.farewell == Ending::kReset) return;  // a reset is sent once
    end.silent_us += kRetransmitUs;
    return end.silent_us > end.silence_max_us ? Finish(&end, Ending::kSilence)
                                              : TransmitIn(kRetransmitUs);
  }
  end.silent_us = 0;
  const bool is_gone = peer().farewell.has_value() || peer().ending > Ending::kClosed;
  if (is_gone || HasLostPower(peer())) {
    // What the peer has sent before it closed comes first.
    return peer().is_sending && !HasLostPower(peer()) ? TransmitIn(kRetransmitUs)
                                                      : Finish(&end, Ending::kReset);
  }
  Rng& rng = connection_->world->rng;
  const size_t size = rng.Chance(0.05) ? rng.Below(end.unsent.size() + 1) : end.unsent.size();
  peer().received.append(end.unsent, 0, size);
  end.unsent.erase(0, size);
  if (end.unsent.empty() && end.farewell.has_value()) return Finish(&peer(), *end.farewell);
  if (!end.unsent.empty()) TransmitIn(0);
  if (const auto on_news = peer().on_news) on_news();
}

void SimSocket::Finish(End* end, Ending ending) {
  if (ending != Ending::kClosed) end->unsent.clear();
  if (!end->ending.has_value()) end->ending = ending;
  if (const auto on_news = end->on_news) on_news();
}

}  // namespace torc::cluster::sim
