// Any bytes as what a primary sends to its replica. For an input that begins with '*' or a letter
// the replica has first been given an empty copy, so that all of it is the stream of changes. Any
// other input begins with the answer to PSYNC.
//
// The replica's backlog has the primary's bytes and no others, and the changes give the same data
// and offset in whatever pieces they come. The link connects to a listener of this process, and is
// handed its input directly.
#include <algorithm>
#include <atomic>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "net/listener.h"
#include "persist/sim_disk.h"
#include "replication/primary_link.h"
#include "support/fake_clock.h"
#include "support/rdb_round_trip.h"

namespace torc {
namespace {

// Accepts connections and never reads.
struct MutePrimary {
  std::unique_ptr<EventLoop> loop = EventLoop::Create().value();
  Stream accepted;
  Listener listener = Listener::Tcp(loop.get(), "127.0.0.1", 0, 16, [this](Stream stream) {
                        accepted = std::move(stream);
                      }).value();
};

class ReplicaUnderTest {
 public:
  explicit ReplicaUnderTest(MutePrimary* primary)
      : primary_(primary),
        link_({.options = &options_,
               .loop = primary->loop.get(),
               .shard = &engine_.shard(),
               .snapshots = &snapshots_,
               .disk = &disk_,
               .queue = &queue_,
               .stream = &backlog_,
               .history = &history_,
               .received_bytes = &received_bytes_,
               .own_port = [] { return 1; },
               .tls = {},
               .data_set_goes = [] {},
               .data_set_came = [](bool /*is_whole*/) {},
               .renamed = [] {}},
              "127.0.0.1", primary->listener.port(), false) {
    // Else SETRANGE makes a value that is too large to digest in time.
    engine_.options().command.proto_max_bulk_bytes = 1 << 20;
    link_.EveryTick();
    while (!link_.connected() || !primary->accepted.open()) {
      TORC_CHECK(link_.connected() || !link_.HasStep(), "the link connects");
      primary->loop->RunOnce(EventLoop::Wait::kForEvent);
    }
    Receive("+OK\r\n+OK\r\n", SIZE_MAX);
  }
  // A reset leaves no port in TIME_WAIT.
  ~ReplicaUnderTest() { primary_->accepted.Reset(); }

  void ReceiveEmptyCopy() {
    const std::string copy = SavedRdbBytes(engine_.shard().keyspace());
    Receive("+FULLRESYNC " + std::string(kRandomIdBytes, 'a') + " 1000\r\n$" +
                std::to_string(copy.size()) + "\r\n" + copy,
            SIZE_MAX);
    TORC_CHECK(link_.follows(), "an empty copy is loaded");
  }

  void Receive(std::string_view bytes, size_t piece_bytes) {
    for (; !bytes.empty() && link_.connected();
         bytes.remove_prefix(std::min(bytes.size(), piece_bytes))) {
      static_cast<StreamHandler&>(link_).OnRead(bytes.substr(0, piece_bytes));
      while (link_.HasStep() || snapshots_.HasStep()) {
        engine_.shard().BeginTurn();
        snapshots_.HasStep() ? snapshots_.Step() : link_.Step();
      }
    }
  }

  std::string Backlog() const {
    Buffer bytes;
    uint64_t position = backlog_.begin();
    while (position < backlog_.end()) backlog_.Read(&position, SIZE_MAX, &bytes);
    return std::string(bytes.view());
  }
  uint64_t Digest() { return engine_.shard().keyspace().Digest(); }

 private:
  MutePrimary* primary_;
  FakeClock clock_;
  TestShard engine_{{}, &clock_};
  SimDisk disk_;
  InlineWorkQueue queue_;
  SnapshotSettings settings_;
  Snapshots snapshots_{{.settings = &settings_,
                        .services = &engine_.shard().services(),
                        .disk = &disk_,
                        .queue = &queue_}};
  ReplicationOptions options_;
  ChangeStream backlog_{1, [](size_t /*shard*/) {}};
  Rng rng_{1};
  ReplicationHistory history_{&rng_};
  std::atomic<uint64_t> received_bytes_{0};
  PrimaryLink link_;
};

void CheckPrimaryBytes(std::string_view bytes) {
  static MutePrimary primary;
  const size_t piece_bytes = 1 + bytes.size() % 23;
  if (!bytes.starts_with('*') && std::isalpha(static_cast<unsigned char>(bytes[0])) == 0) {
    ReplicaUnderTest replica(&primary);
    replica.Receive(bytes, piece_bytes);
    TORC_CHECK(bytes.find(replica.Backlog()) != std::string_view::npos, "only the primary's bytes");
    return;
  }
  const auto follow = [&](size_t step_bytes) {
    ReplicaUnderTest replica(&primary);
    replica.ReceiveEmptyCopy();
    replica.Receive(bytes, step_bytes);
    return std::pair(replica.Backlog(), replica.Digest());
  };
  const auto whole = follow(SIZE_MAX);
  const auto split = follow(piece_bytes);
  TORC_CHECK(bytes.starts_with(whole.first), "the backlog is the beginning of the stream");
  TORC_CHECK(whole.first == split.first, "the pieces do not change the offset");
  TORC_CHECK(whole.second == split.second, "nor the data");
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  torc::SetLogLevel(torc::LogLevel::kNothing);
  if (size_bytes > 0) torc::CheckPrimaryBytes({reinterpret_cast<const char*>(data), size_bytes});
  return 0;
}
