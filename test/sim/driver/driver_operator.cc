#include "sim/driver/driver_operator.h"

#include <string>
#include <string_view>
#include <vector>

#include "sim/driver/clients/client_call.h"

namespace torc::cluster::sim {

void DriverOperator::RecoverFromLoss() {
  constexpr int kAskCount = 10;  // a second apart
  constexpr int64_t kLostUs = 18'000'000;
  Rng& rng = world_->rng;
  const size_t count = cluster_->size();
  const size_t survivor = rng.Below(count);
  world_->RunFor(rng.Between(1'000'000, 3'000'000));
  const SimTime back_from = world_->now() + kLostUs;
  for (auto i = static_cast<size_t>(rng.Between(2, static_cast<int64_t>(count) - 1)); i > 0; --i) {
    const size_t machine = (survivor + i) % count;
    cluster_->Tell(machine, "is killed for long");
    cluster_->Kill(machine, kLostUs + rng.Between(0, 2'000'000));
    world_->RunFor(rng.Between(0, 200'000));
  }
  world_->RunFor(rng.Between(1'000'000, 6'000'000));
  for (int i = 0; i < kAskCount; ++i) {
    ConfirmRecovery(survivor);
    world_->RunFor(1'000'000);
  }
  world_->RunFor(back_from + 5'000'000 - world_->now());
}

void DriverOperator::ConfirmRecovery(size_t machine) {
  const auto confirm = [this, machine](const Replies& replies) {
    constexpr std::string_view kWords = "CLUSTER RECOVER CONFIRM ";
    const std::string plan = replies.empty() ? "" : replies[0].Print();
    if (plan.find(kWords) == std::string::npos) return;
    const size_t from = plan.find(kWords) + kWords.size();
    const std::string token =
        plan.substr(from, plan.find_first_not_of("0123456789abcdef", from) - from);
    cluster_->Tell(machine, "is told to recover");
    Call(world_, machine, {{{"CLUSTER", "RECOVER", "CONFIRM", token}}});
  };
  Call(world_, machine, {{{"CLUSTER", "RECOVER"}}, confirm});
}

void DriverOperator::RollOutEmptyDisks() {
  world_->RunFor(world_->rng.Between(1'000'000, 3'000'000));
  for (size_t machine = 0; machine < cluster_->size() && world_->violation().empty(); ++machine) {
    cluster_->Tell(machine, "gets an empty disk");
    cluster_->Lose(DriverCluster::Loss::kDisk, machine, world_->rng.Between(1, 500'000));
    world_->Await(HostOf(machine) + " does not become ready", [&] {
      const DriverProcess* const process = cluster_->process(machine);
      return process != nullptr && process->health()->unready.empty();
    });
  }
}

void DriverOperator::DamageFile() {
  Rng& rng = world_->rng;
  const size_t count = cluster_->size();
  const size_t behind = rng.Below(count);
  const size_t damaged = (behind + 1) % count;
  const size_t sound = (behind + 2) % count;
  const int64_t cut_us = rng.Between(2'500'000, 4'000'000);
  world_->RunFor(rng.Between(0, 1'000'000));
  cluster_->Tell(behind, "is cut off");
  for (size_t other = 0; other < count; ++other) {
    cluster_->Cut(behind, other, cut_us);
    cluster_->Cut(other, behind, cut_us);
  }
  world_->RunFor(cut_us - 1);
  cluster_->Kill(sound, rng.Between(2'000'000, 6'000'000));
  cluster_->Kill(damaged, rng.Between(1, 500'000));
  torc::SimDisk& disk = *world_->machines[damaged].disk;
  std::vector<std::string> paths = disk.Paths();
  const bool is_log = rng.Chance(0.5);
  std::erase_if(paths, [=](const std::string& path) {
    return is_log != (path.find("/log.") != std::string::npos);
  });
  const std::string& path = paths[rng.Below(paths.size())];
  const std::string bytes = disk.Content(path);
  // What was written in the last moment may be cut off unnoticed, as by a loss of power.
  const size_t kept_bytes = rng.Below((bytes.find_last_not_of('\0') + 1) * 3 / 4 + 1);
  const bool is_deleted = rng.Chance(0.3);
  cluster_->Tell(damaged, is_deleted ? "loses " + path
                                     : "keeps " + std::to_string(kept_bytes) + " bytes of " + path);
  is_deleted ? (void)disk.Remove(path).ok() : disk.SetContent(path, bytes.substr(0, kept_bytes));
  world_->machines[damaged].has_lost_writes = true;
  world_->RunFor(8'000'000);
}

}  // namespace torc::cluster::sim
