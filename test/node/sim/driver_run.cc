#include "node/sim/driver_run.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "node/sim/bulk_writer.h"
#include "node/sim/driver_clients.h"
#include "node/sim/driver_process.h"
#include "node/txn/txn_times.h"
#include "sim/check_linearizable.h"
#include "sim/check_list_append.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kFaultsUs = 8'000'000;
constexpr int64_t kFaultUsMax = 2'500'000;
constexpr int64_t kMendUsMax = 90'000'000;
constexpr int64_t kAwaitStepUs = 100'000;

class DriverCluster {
 public:
  DriverCluster(uint64_t seed, Workload workload, std::optional<Ambush> only)
      : world_(seed), workload_(workload), only_(only) {
    world_.has_standalone = workload == Workload::kTransactions;
    world_.on_txn_message = [this](TxnMessage::Kind kind, size_t from, size_t to) {
      if (ambush_.has_value() && ambush_->kind == kind) Spring(from, to);
      const auto stalled = stalled_until_.find({from, to});
      return stalled == stalled_until_.end() ? 0
                                             : std::max<int64_t>(stalled->second - world_.now(), 0);
    };
    world_.on_elected = [this](size_t machine) {
      if (world_.now() < winners_struck_until_ && world_.rng.Chance(0.5)) StrikeWinner(machine);
    };
  }

  DriverResult Run() {
    Choose();
    for (size_t i = 0; i < kFounders; ++i) Start(i);
    Await("the cluster does not form", [this] { return IsSafe(); });
    // The others join under the faults.
    for (size_t i = kFounders; i < processes_.size(); ++i) StartLater(i);
    clients_.Start(static_cast<uint32_t>(world_.rng.Between(3, 6)));
    if (workload_ == Workload::kLongLogs) bulk_writer_.Start(makes_bases_ ? 0.7 : 0.05);
    PlanFaults();
    world_.RunFor(kFaultsUs);
    ambush_.reset();
    world_.RunFor(kFaultUsMax);
    clients_.Stop();
    bulk_writer_.Stop();
    Await("the cluster does not become safe again", [this] { return IsSafe(); });
    for (uint32_t key = 0; key < DriverClients::kKeys; ++key) ReadAtLast(key);
    Await("the copies of a key differ", [this] { return AreCopiesEqual(); });
    Await("a lock or a record of a transaction stays", [this] {
      return std::ranges::none_of(processes_, [](const auto& process) {
        return process != nullptr && process->HasTransactions();
      });
    });
    for (size_t i = 0; i < processes_.size() && !world_.violation().empty(); ++i) {
      if (processes_[i] == nullptr) continue;
      for (const auto& finding : processes_[i]->health()->findings)
        Tell(i, ("says: " + finding.cause).c_str());
    }
    const History& history = clients_.history();
    History of_strings = history;
    std::erase_if(of_strings, [](const Operation& operation) {
      return operation.accesses[0].key >= DriverClients::kKeys / 2;
    });
    world_.Violate(CheckLinearizable(of_strings).violation);
    world_.Violate(CheckListAppend(history).violation);
    DriverResult result{.violation = world_.violation(),
                        .trace = world_.trace(),
                        .ambushes = ambush_count_,
                        .story = story_};
    for (const Operation& operation : history) {
      const bool is_watched = clients_.IsWatched(operation);
      if (!is_watched) ++result.operations;
      if (operation.ending == Ending::kOk)
        ++(is_watched ? result.watched_ok : result.operations_ok);
    }
    return result;
  }

 private:
  static constexpr size_t kFounders = 3;

  void Choose() {
    Rng& rng = world_.rng;
    ClusterOptions& options = world_.options;
    options.enabled = true;
    for (size_t i = 0; i < kFounders; ++i) {
      options.nodes.push_back(HostOf(i) + ":" + std::to_string(kSimClientPort));
    }
    options.partitions = int64_t{2} << rng.Between(1, 3);
    options.copies = rng.Chance(0.2) ? 2 : 3;
    options.durability = rng.Chance(0.5) ? DurabilitySetting::kOs : DurabilitySetting::kDisk;
    options.write_copies = rng.Chance(0.2) ? WriteCopies::kAll : WriteCopies::kMost;
    // With so little a node that was away gets whole partitions.
    if (rng.Chance(0.5)) options.live.log_memory_bytes = 1;
    // The pace of moves goes by the memory of the real process, which no seed decides.
    options.live.move_slowdown_percent = 0;
    world_.reads_by_lease = rng.Chance(0.7);
    world_.network_us = rng.Chance(0.3) ? 3'000 : 200;
    world_.machines.resize(kFounders + rng.Below(3));
    processes_.resize(world_.machines.size());
    makes_bases_ = workload_ == Workload::kLongLogs && rng.Chance(0.3);
    for (DriverMachine& machine : world_.machines) {
      machine.clock =
          NodeClock{rng.Between(0, 1'000'000'000), rng.Between(-500, 500), rng.Between(-200, 200)};
      // A base of two shards takes the router of a server.
      machine.shard_count = rng.Chance(0.25) || makes_bases_ ? 1 : 2;
      machine.disk_us = rng.Chance(0.2) ? 5'000 : 200;
    }
    story_ = Format("%zu nodes, %d partitions, %d copies, durability %s, %s, log memory %lld\n",
                    processes_.size(), static_cast<int>(options.partitions),
                    static_cast<int>(options.copies),
                    options.durability == DurabilitySetting::kOs ? "os" : "disk",
                    world_.reads_by_lease ? "leases" : "no leases",
                    static_cast<long long>(options.live.log_memory_bytes));
  }

  void PlanFaults() {
    Rng& rng = world_.rng;
    // Among many other faults an ambush would seldom find a transaction that gets far.
    const bool has_only_ambushes = only_.has_value() || (world_.has_standalone && rng.Chance(0.4));
    if (!has_only_ambushes && rng.Chance(0.3)) winners_struck_until_ = world_.now() + kFaultsUs;
    const int64_t count_max = world_.has_standalone && !has_only_ambushes ? 30 : 14;
    for (int64_t count = rng.Between(3, count_max); count > 0; --count) {
      const int64_t in_us = rng.Between(0, kFaultsUs);
      if (has_only_ambushes || (world_.has_standalone && rng.Chance(0.2))) {
        world_.After(in_us, [this] { Lurk(); });
        continue;
      }
      world_.After(in_us, [this] { Strike(); });
      if (world_.has_standalone) BeginTransactionsBefore(in_us);
    }
  }

  void Lurk() {
    using Kind = TxnMessage::Kind;
    constexpr Kind kKinds[] = {Kind::kRun,    Kind::kRun,     Kind::kPrepare, Kind::kDecide,
                               Kind::kCommit, Kind::kApplied, Kind::kAnswer};
    Rng& rng = world_.rng;
    const auto blow =
        static_cast<Ambush::Blow>(rng.Below(static_cast<uint64_t>(Ambush::Blow::kCount)));
    ambush_ = only_.value_or(Ambush{kKinds[rng.Below(std::size(kKinds))],
                                    rng.Chance(0.4) ? Ambush::Blow::kStallLink : blow});
    clients_.BeginOneOff();
  }

  // Called within the sender's turn.
  void Spring(size_t from, size_t to) {
    using Blow = Ambush::Blow;
    const Ambush ambush = *std::exchange(ambush_, std::nullopt);
    ++ambush_count_;
    Tell(from, Format("sends message %d to %s, and blow %d falls", static_cast<int>(ambush.kind),
                      HostOf(to).c_str(), static_cast<int>(ambush.blow))
                   .c_str());
    if (ambush.blow == Blow::kStallLink) return Stall(from, to);
    if (ambush.blow == Blow::kSeverSender || ambush.blow == Blow::kEndSender) Sever(from, to);
    world_.AfterInLife(from, 0, [this, ambush, from, to] {
      if (ambush.blow == Blow::kEndSender) Kill(from);
      if (ambush.blow == Blow::kIsolateSender) Cut(from, kFaultUsMax, true);
      if (ambush.blow == Blow::kKillReceiver && processes_[to] != nullptr) Kill(to);
      if (ambush.blow == Blow::kRestartSender)
        processes_[from]->Leave([this, from] { Kill(from); });
      if (ambush.blow == Blow::kKillAll) KillAll();
    });
  }

  // Half of the time the sender's other links follow, behind what this turn sends.
  void Stall(size_t from, size_t to) {
    const SimTime until = world_.now() + kLockLeaseUs + world_.rng.Between(30'000, 190'000);
    stalled_until_[{from, to}] = until;
    for (size_t other = world_.rng.Chance(0.5) ? 0 : processes_.size(); other < processes_.size();
         ++other) {
      world_.After(1, [this, from, other, until] { stalled_until_[{from, other}] = until; });
    }
    // Others are to want the keys whose locks run out.
    for (int i = 0; i < 8; ++i) {
      world_.After(kLockLeaseUs + world_.rng.Between(0, 100'000),
                   [this] { clients_.BeginOneOff(); });
    }
  }

  void Sever(size_t machine, size_t spared) {
    const int64_t for_us = world_.rng.Between(kFaultUsMax / 3, kFaultUsMax);
    for (size_t other = 0; other < processes_.size(); ++other) {
      if (other == spared) continue;
      for (auto* links : {&world_.cuts, &world_.severed}) {
        world_.After(for_us,
                     [links, link = links->insert({machine, other})] { links->erase(link); });
      }
    }
  }

  // It is heard no more, so it keeps entries that nobody else has: perhaps beyond a restart.
  void StrikeWinner(size_t machine) {
    Tell(machine, "wins an election, and is cut off");
    Sever(machine, machine);
    if (world_.rng.Chance(0.5)) return;
    world_.AfterInLife(machine, world_.rng.Between(1, 300'000), [this, machine] { Kill(machine); });
  }

  // So that a fault finds some in each of their phases.
  void BeginTransactionsBefore(int64_t fault_in_us) {
    constexpr int kCount = 4;
    for (int i = 0; i < kCount; ++i) {
      const int64_t ahead_us = world_.rng.Between(0, 12 * world_.network_us + 1'000);
      world_.After(std::max<int64_t>(fault_in_us - ahead_us, 0),
                   [this] { clients_.BeginOneOff(); });
    }
  }

  void Start(size_t machine) {
    if (processes_[machine] == nullptr)
      processes_[machine] = std::make_unique<DriverProcess>(&world_, machine);
  }
  void StartLater(size_t machine) {
    world_.After(Duration(), [this, machine] { Start(machine); });
  }
  void Kill(size_t machine) {
    processes_[machine]->host().ResetPeers();
    Drop(machine);
  }
  void KillAll() {
    for (size_t i = 0; i < processes_.size(); ++i) {
      if (processes_[i] != nullptr) Kill(i);
    }
  }
  // What destructors write does not reach the disk.
  void Drop(size_t machine) {
    torc::SimDisk& disk = *world_.machines[machine].disk;
    const uint64_t room_bytes = std::exchange(disk.room_bytes, 0);
    processes_[machine].reset();
    disk.room_bytes = room_bytes;
    ++world_.machines[machine].life;  // also voids the work that destructors have queued
    StartLater(machine);
  }
  int64_t Duration() {
    return world_.rng.Between(1, world_.rng.Chance(0.3) ? 50'000 : kFaultUsMax);
  }
  void Tell(size_t machine, const char* what) {
    story_ += Format("%9lld us: %s %s\n", static_cast<long long>(world_.now().value()),
                     HostOf(machine).c_str(), what);
  }
  // Once in a run, and only where two other copies are left.
  bool MayLoseWrites() {
    return world_.options.copies == 3 && !std::exchange(has_lost_writes_, true);
  }

  // Once in a run, and only if three members stay: fewer have a single voter on the topology.
  bool MayDrain(const ClusterHealth& health) {
    return health.nodes.size() > kFounders && health.findings.empty() &&
           !std::exchange(has_drained_, true);
  }

  void Strike() {
    const size_t machine = world_.rng.Below(processes_.size());
    DriverProcess* const process = processes_[machine].get();
    if (process == nullptr) return;
    const int64_t for_us = Duration();
    switch (world_.rng.Below(10)) {
      case 0:
        Tell(machine, "is killed");
        return Kill(machine);
      case 1:
        Tell(machine, "is killed with all others");
        return KillAll();
      case 2:
        Tell(machine, "is restarted in order");
        return process->Leave([this, machine] { Kill(machine); });
      case 3:
        Tell(machine, "is suspended");
        for (size_t i = 0; i < process->thread_count(); ++i) process->HoldUp(i, for_us);
        return;
      case 4:
        Tell(machine, "has a thread held up");
        return process->HoldUp(world_.rng.Below(process->thread_count()), for_us);
      case 5:
        return LoseStorage(machine);
      case 6:
        if (!MayDrain(*process->health())) return;
        Tell(machine, "is drained");
        return process->Receive({"", {{"CLUSTER", "DRAIN"}}, [](const auto&) {}});
      default:
        return Cut(machine, for_us, world_.rng.Chance(0.6));
    }
  }

  void LoseStorage(size_t machine) {
    DriverMachine& struck = world_.machines[machine];
    const bool is_wiped = world_.rng.Chance(0.4);
    const bool loses_writes = is_wiped || world_.options.durability != DurabilitySetting::kDisk;
    if (loses_writes && !MayLoseWrites()) return;
    Tell(machine, is_wiped ? "loses its disk" : "loses power");
    Drop(machine);
    ++struck.boot;
    if (is_wiped) {
      struck.disk = std::make_unique<torc::SimDisk>();
    } else {
      struck.disk->LosePower(world_.rng);
    }
  }

  // From all others, or from one; in both directions, or in one.
  void Cut(size_t machine, int64_t for_us, bool is_whole) {
    Tell(machine, "is cut off");
    for (size_t other = 0; other < processes_.size(); ++other) {
      for (const auto& link : {std::pair(machine, other), std::pair(other, machine)}) {
        if (!is_whole && world_.rng.Chance(0.5)) continue;
        world_.After(for_us, [this, cut = world_.cuts.insert(link)] { world_.cuts.erase(cut); });
      }
    }
  }

  template <typename Condition>
  void Await(const std::string& failure, const Condition& holds) {
    const SimTime end = world_.now() + kMendUsMax;
    do {
      world_.RunFor(kAwaitStepUs);
      if (world_.now() > end) world_.Violate(failure);
    } while (world_.violation().empty() && !holds());
  }
  bool IsSafe() const {
    const bool is_forming = clients_.history().empty();
    for (size_t i = 0; i < (is_forming ? kFounders : processes_.size()); ++i) {
      if (processes_[i] == nullptr || processes_[i]->health()->state != "safe") return false;
    }
    return true;
  }
  void ReadAtLast(uint32_t key) {
    size_t id = clients_.Read(key);
    Await("nobody serves " + DriverClients::NameOfKey(key), [&] {
      if (clients_.history()[id].ending == Ending::kOk) return true;
      id = clients_.Read(key);
      return false;
    });
  }
  bool AreCopiesEqual() const {
    std::vector<std::string> keys = BulkWriter::Keys();
    for (uint32_t key = 0; key < DriverClients::kKeys; ++key)
      keys.push_back(DriverClients::NameOfKey(key));
    for (const std::string& key : keys) {
      std::vector<uint64_t> digests;
      for (const auto& process : processes_) {
        const auto digest = process == nullptr ? std::nullopt : process->DigestOf(key);
        if (digest.has_value()) digests.push_back(*digest);
      }
      if (digests.empty()) continue;
      if (std::ranges::count(digests, digests[0]) != world_.options.copies ||
          std::ssize(digests) != world_.options.copies)
        return false;
    }
    return true;
  }

  DriverWorld world_;
  Workload workload_;
  DriverClients clients_{&world_};
  BulkWriter bulk_writer_{&world_};
  std::vector<std::unique_ptr<DriverProcess>> processes_;  // by machine
  std::optional<Ambush> only_;
  std::optional<Ambush> ambush_;  // that waits
  uint64_t ambush_count_ = 0;
  std::map<std::pair<size_t, size_t>, SimTime> stalled_until_;  // by sender and receiver
  SimTime winners_struck_until_{0};
  std::string story_;
  bool makes_bases_ = false;
  bool has_lost_writes_ = false;
  bool has_drained_ = false;
};

}  // namespace

DriverResult RunDriver(uint64_t seed, Workload workload) {
  return DriverCluster(seed, workload, std::nullopt).Run();
}

DriverResult RunDriver(uint64_t seed, Ambush ambush) {
  return DriverCluster(seed, Workload::kTransactions, ambush).Run();
}

}  // namespace torc::cluster::sim
