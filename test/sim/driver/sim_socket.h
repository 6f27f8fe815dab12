#pragma once

// SimSocket: one end of a TCP connection between simulated machines, or between a client and one.
// Bytes arrive in order. While the link is cut they are sent again and again, even after their sender
// has closed the socket or was killed; a reset or a loss of power drops them.

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sim/driver/driver_world.h"

namespace torc::cluster::sim {

class SimSocket {
 public:
  // In place of a machine: clients reach all machines at all times.
  static constexpr size_t kClient = SIZE_MAX;
  enum class Ending : uint8_t { kClosed, kReset, kSilence };

  // The ends at `from` and at `to`.
  static std::pair<SimSocket, SimSocket> Connect(DriverWorld* world, size_t from, size_t to);

  // Called when bytes or the end have arrived.
  void OnNews(std::function<void()> on_news) { own().on_news = std::move(on_news); }
  // The reader removes what it takes.
  std::string& received() { return own().received; }
  std::optional<Ending> ending() const { return own().ending; }
  size_t machine() const { return own().machine; }

  void Send(std::string_view bytes);
  // As TCP_USER_TIMEOUT.
  void SetSilenceMax(int64_t us) { own().silence_max_us = us; }
  void Close();
  void Reset();

 private:
  struct End {
    size_t machine = kClient;
    uint32_t boot = 0;
    std::function<void()> on_news{};
    std::string received{};
    std::string unsent{};
    std::optional<Ending> ending{};
    std::optional<Ending> farewell{};  // follows the unsent bytes
    bool is_sending = false;
    int64_t silent_us = 0;
    int64_t silence_max_us = 900'000'000;
  };
  struct Connection {
    DriverWorld* world;
    std::array<End, 2> ends;
  };
  SimSocket(std::shared_ptr<Connection> connection, size_t side)
      : connection_(std::move(connection)), side_(side) {}

  End& own() const { return connection_->ends[side_]; }
  End& peer() const { return connection_->ends[1 - side_]; }
  bool HasLostPower(const End& end) const;
  bool ReachesPeer() const;
  void TransmitIn(int64_t us) const;
  void Transmit() const;
  static void Finish(End* end, Ending ending);

  std::shared_ptr<Connection> connection_;
  size_t side_;
};

}  // namespace torc::cluster::sim
