#include "sim/driver/driver_cluster.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace torc::cluster::sim {

DriverCluster::DriverCluster(DriverWorld* world)
    : world_(world), watch_(world), processes_(world->machines.size()) {
  world_->on_turn = [this](size_t machine) { watch_.Look(machine); };
}

void DriverCluster::Start(size_t machine) {
  world_->machines[machine].is_absent = false;
  if (processes_[machine] == nullptr)
    processes_[machine] = std::make_unique<DriverProcess>(world_, machine);
}

void DriverCluster::Kill(size_t machine, int64_t for_us) {
  processes_[machine]->host().ResetPeers();
  Drop(machine, for_us);
}

void DriverCluster::Lose(Loss loss, size_t machine, int64_t for_us) {
  DriverMachine& struck = world_->machines[machine];
  Drop(machine, for_us);
  ++struck.boot;
  struck.has_lost_writes |= world_->options.durability != DurabilitySetting::kDisk;
  if (loss == Loss::kPower) return struck.disk->LosePower(world_->rng);
  struck.disk = std::make_unique<torc::SimDisk>();
  struck.remembers_as = NodeId();
}

// What destructors write does not reach the disk.
void DriverCluster::Drop(size_t machine, int64_t for_us) {
  DriverMachine& struck = world_->machines[machine];
  const uint64_t room_bytes = std::exchange(struck.disk->room_bytes, 0);
  processes_[machine].reset();
  struck.disk->room_bytes = room_bytes;
  struck.has_lost_writes |= world_->options.durability == DurabilitySetting::kMem;
  ++struck.life;  // also voids the work that destructors have queued
  if (IsDiskless(world_->options)) struck.remembers_as = NodeId();
  struck.is_absent = for_us == kForGood;
  if (!struck.is_absent) world_->After(for_us, [this, machine] { Start(machine); });
}

void DriverCluster::Cut(size_t from, size_t to, int64_t for_us, CutKind kind) {
  for (auto* links : {&world_->cuts, &world_->severed}) {
    world_->After(for_us, [links, link = links->insert({from, to})] { links->erase(link); });
    if (kind == CutKind::kPlain) return;
  }
}

void DriverCluster::Isolate(size_t machine, int64_t for_us, CutKind kind) {
  Split([machine](size_t other) { return other == machine; }, for_us, kind);
}

void DriverCluster::Split(const std::function<bool(size_t)>& is_inside, int64_t for_us,
                          CutKind kind) {
  for (size_t from = 0; from < size(); ++from) {
    for (size_t to = 0; to < size(); ++to) {
      if (is_inside(from) != is_inside(to)) Cut(from, to, for_us, kind);
    }
  }
}

void DriverCluster::Suspend(size_t machine, int64_t for_us) {
  for (size_t i = 0; i < processes_[machine]->thread_count(); ++i)
    processes_[machine]->HoldUp(i, for_us);
}

bool DriverCluster::IsSafe(size_t machine_count) const {
  return std::ranges::all_of(
      std::span(world_->machines).first(machine_count), [](const DriverMachine& it) {
        return it.is_absent || (it.process != nullptr && it.process->health()->state == "safe");
      });
}

bool DriverCluster::AreCopiesEqual(const std::vector<std::string>& keys) const {
  std::set<std::string> reader_zones;
  for (size_t machine = 0; machine < size(); ++machine) {
    const LiveOptions& options = world_->OptionsOf(machine).live;
    if (options.node_metadata.role == NodeRole::kReader) reader_zones.insert(options.zone);
  }
  return std::ranges::all_of(keys, [&](const std::string& key) {
    std::vector<uint64_t> digests;
    for (const auto& process : processes_) {
      const auto digest = process == nullptr ? std::nullopt : process->DigestOf(key);
      if (digest.has_value()) digests.push_back(*digest);
    }
    return digests.empty() ||
           (std::ranges::count(digests, digests[0]) == std::ssize(digests) &&
            std::ssize(digests) == world_->options.copies + std::ssize(reader_zones));
  });
}

bool DriverCluster::HasTransactions() const {
  return std::ranges::any_of(processes_, [](const auto& process) {
    return process != nullptr && process->HasTransactions();
  });
}

void DriverCluster::Tell(size_t machine, const std::string& what) {
  story_ += Format("%9lld us: %s %s\n", static_cast<long long>(world_->now().value()),
                   HostOf(machine).c_str(), what.c_str());
}

}  // namespace torc::cluster::sim
