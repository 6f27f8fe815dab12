// A process that writes, takes checkpoints and receives states while its disk lags behind, and ends
// at any moment: by a clean stop, a kill or a loss of power. What the next one finds must be what
// ApplyWrite makes of a first part of the history, and hold all that was said to be kept.

#include <doctest/doctest.h>

#include <algorithm>

#include "sim/seed_count.h"
#include "wal/lagging_queue.h"
#include "wal/log_bench.h"

namespace torc::cluster {
namespace {

class CrashBench {
 public:
  CrashBench(uint64_t seed, Durability durability) : rng_(seed), history_(&rng_) {
    options_ = {.directory = "dir", .durability = durability, .boot_id = "boot 0"};
    Start();
  }

  void Live() {
    for (uint64_t steps = rng_.Below(120); steps > 0; --steps) Step();
  }

  void End() {
    const uint64_t draw = rng_.Below(5);
    const bool is_clean = draw == 0;
    const bool is_power_loss = draw >= 3;
    if (is_clean) REQUIRE(log_->Close().ok());
    // What is under way may get somewhere, and may meet a call that fails.
    if (rng_.Below(2) == 0) disk_.FailCall(rng_.Below(12), Status::IoError("broken"));
    for (uint64_t jobs = rng_.Below(4); jobs > 0; --jobs) log_queue_.Work();
    disk_.FailCall(UINT64_MAX / 2, Status::Ok());
    log_queue_.is_dead = vote_queue_.is_dead = true;
    log_.reset();
    log_queue_.is_dead = vote_queue_.is_dead = false;
    if (is_power_loss) LosePower();
    everything_survives_ = is_clean || !is_power_loss;
    const bool is_repeated = rng_.Below(3) == 0;
    end_max_ = UINT64_MAX;
    if (is_repeated) StartInVain(is_clean);
    Start();
    const bool is_covered = everything_survives_ || options_.durability == Durability::kDisk;
    // A start that failed may have taken the mark of a clean stop away.
    if (is_repeated) {
      CHECK((!found_.is_whole || (is_covered && was_whole_)));
    } else {
      CHECK(found_.is_whole == (is_covered && was_whole_));
    }
    was_whole_ = found_.is_whole;
    if (!was_whole_ && rng_.Below(2) == 0) {
      log_->EndLostTail();
      while (log_->synced_position() < log_->position()) log_queue_.Wait();
      was_whole_ = true;
    }
  }

 private:
  // What the history amounts to at a place of the log. `based` is the same if the base that is
  // being made becomes the truth.
  struct Snapshot {
    uint64_t position;
    Model model;
    std::optional<Model> based;
  };
  struct Appended {
    Write write;
    uint64_t position;
  };

  void LosePower() {
    disk_.LosePower(rng_);
    options_.boot_id += "'";
  }

  // A start that may meet a call that fails, and maybe another loss of power.
  void StartInVain(bool was_clean) {
    disk_.FailCall(rng_.Below(30), Status::IoError("broken"));
    MakeLog();
    StoreSink sink;
    if (log_->Open().ok()) {
      const auto found = log_->Recover(&sink);
      if (found.ok()) end_max_ = found->end;
    }
    log_.reset();
    disk_.FailCall(UINT64_MAX / 2, Status::Ok());
    if (rng_.Below(2) == 0) {
      LosePower();
      everything_survives_ = was_clean;
    }
  }

  void MakeLog() {
    options_.log_id += 1;
    log_ = std::make_unique<WriteAheadLog>(
        &disk_, &log_queue_, &vote_queue_, options_,
        [this](std::span<const KeptWrite> writes, Durability level) {
          CHECK(level == Durability::kDisk);
          for (const KeptWrite& write : writes) {
            WriteSeq& seq = kept_[write.group];
            seq = std::max(seq, write.seq);
          }
        });
  }

  void Start() {
    MakeLog();
    const Status opened = log_->Open();
    REQUIRE_MESSAGE(opened.ok(), opened.message());
    StoreSink sink(log_->base().has_value() ? bases_.at(log_->base()->name) : Stores());
    auto found = log_->Recover(&sink);
    REQUIRE_MESSAGE(found.ok(), found.status().message());
    found_ = std::move(found).value();
    if (!snapshots_.empty()) Compare(sink.stores);
    base_name_ = log_->base().has_value() ? log_->base()->name : "";
    history_.model.receiving.clear();
    based_.reset();
    adopting_ = false;
    appended_.clear();
    kept_.clear();
    snapshots_.clear();
    snapshots_.push_back({found_.end, history_.model, std::nullopt});
    Remember();
  }

  void Compare(const Stores& stores) {
    const uint64_t end = std::min(found_.end, end_max_);
    const auto behind = std::ranges::upper_bound(snapshots_, end, {}, &Snapshot::position);
    REQUIRE(behind != snapshots_.begin());
    const Snapshot& snapshot = *(behind - 1);
    if (everything_survives_) CHECK(snapshot.position == snapshots_.back().position);
    const bool has_next_base = log_->base().has_value() && log_->base()->name != base_name_;
    if (has_next_base) REQUIRE(snapshot.based.has_value());
    Model expected = has_next_base ? *snapshot.based : snapshot.model;
    CheckKept();
    // Votes may be newer than the log; a group whose birth was lost is remembered as retired.
    for (const GroupState& group : found_.groups) {
      Recovered& state = expected.groups[group.group];
      if (group.state.retired && group.state.self != state.self) {
        CHECK(!everything_survives_);
        CHECK(group.state.self.birth > state.self.birth);
        state = group.state;
        expected.stores[group.group].clear();
      }
      CHECK(group.state.term >= state.term);
      if (everything_survives_) CHECK(group.state.term == state.term);
      if (group.state.term == state.term && state.vote) CHECK(group.state.vote == state.vote);
      state.term = group.state.term;
      state.vote = group.state.vote;
    }
    CheckSame(expected, found_, stores);
    history_.model = std::move(expected);
    for (auto& [group, committed] : history_.committed) {
      const auto state = history_.model.groups.find(group);
      const bool is_there = state != history_.model.groups.end();
      committed = is_there ? std::min(committed, state->second.last_index()) : LogIndex(0);
    }
  }

  // All that was reported at kDisk is there.
  void CheckKept() {
    for (const Appended& appended : appended_) {
      const Write& write = appended.write;
      if (write.seq > kept_[write.group]) continue;
      const auto group = std::ranges::find(found_.groups, write.group, &GroupState::group);
      REQUIRE(group != found_.groups.end());
      if (write.kind == Write::Kind::kVote) {
        CHECK(group->state.term >= write.term);
      } else if (options_.durability == Durability::kDisk) {
        CHECK(appended.position <= found_.end);
      }
    }
  }

  void Remember() { snapshots_.push_back({log_->position(), history_.model, based_}); }

  void Step() {
    const uint64_t draw = rng_.Below(100);
    if (draw < 40) {
      const std::vector<Write> writes = history_.Turn();
      CHECK(log_->Append(writes));
      for (const Write& write : writes) {
        appended_.push_back({write, log_->position()});
        if (based_) based_->Apply(write);
      }
    } else if (draw < 55) {
      Receive(GroupId(static_cast<uint32_t>(rng_.Below(4))));
    } else if (draw < 65) {
      now_ += 300'000;
      log_->Tick(now_);
    } else if (draw < 74) {
      log_queue_.Work();
    } else if (draw < 83) {
      log_queue_.Tell();
    } else if (draw < 88) {
      vote_queue_.Work();
    } else if (draw < 93) {
      vote_queue_.Tell();
    } else {
      Checkpoint();
    }
    Remember();
  }

  void Receive(GroupId group) {
    if (rng_.Below(4) == 0) {
      log_->DropState(group);
      history_.model.receiving.erase(group);
      if (based_) based_->receiving.erase(group);
      return;
    }
    const std::string bytes(rng_.Below(2000), 'x');
    CHECK(log_->AppendState(group, bytes));
    history_.model.receiving[group].push_back(bytes);
    if (based_) based_->receiving[group].push_back(bytes);
  }

  void Checkpoint() {
    if (adopting_) return;
    if (!based_) return BeginBase();
    if (rng_.Below(4) == 0) {
      log_->DropBase();
      based_.reset();
      return;
    }
    adopting_ = true;
    log_->AdoptBase(4, 1, [this](const Status& status) {
      adopting_ = false;
      if (!status.ok()) return;
      history_.model = *based_;
      based_.reset();
      base_name_ = log_->base()->name;
      std::erase_if(snapshots_, [](const Snapshot& snapshot) { return !snapshot.based; });
      for (Snapshot& snapshot : snapshots_) {
        snapshot.model = *std::exchange(snapshot.based, std::nullopt);
      }
    });
  }

  // Of each group some entries that are not in a checkpoint yet are in its store.
  void BeginBase() {
    based_ = history_.model;
    std::vector<GroupState> groups;
    for (const auto& [group, state] : history_.model.groups) {
      if (state.retired) continue;
      Write write;
      write.kind = Write::Kind::kCheckpoint;
      write.group = group;
      write.checkpoint = state.checkpoint;
      write.checkpoint.index += rng_.Below(state.entries.size() + 1);
      based_->Apply(write);
      history_.committed[group] = std::max(history_.committed[group], write.checkpoint.index);
      groups.push_back({group, based_->groups[group]});
    }
    REQUIRE(log_->Rotate(groups).ok());
    const std::string path = log_->NextBasePath();
    disk_.SetContent(path, "base");
    bases_[path.substr(path.rfind('/') + 1)] = based_->stores;
  }

  Rng rng_;
  RandomHistory history_;
  WriteAheadLog::Options options_;
  SimDisk disk_;
  LaggingQueue log_queue_;
  LaggingQueue vote_queue_;
  MonoUs now_;
  std::unique_ptr<WriteAheadLog> log_;
  RecoveredLog found_;
  bool everything_survives_ = true;
  bool was_whole_ = true;
  uint64_t end_max_ = UINT64_MAX;  // what a start that was in vain had found
  std::map<std::string, Stores> bases_;
  std::string base_name_;
  std::optional<Model> based_;
  bool adopting_ = false;
  std::vector<Snapshot> snapshots_;
  std::vector<Appended> appended_;
  std::map<GroupId, WriteSeq> kept_;
};

TEST_CASE("Whenever a process ends, the next one finds a first part of its history") {
  const QuietLog quiet;
  for (const Durability durability : {Durability::kOs, Durability::kDisk}) {
    for (uint64_t seed = 1; seed <= cluster::sim::SeedCount(400); ++seed) {
      CAPTURE(seed);
      CAPTURE(static_cast<int>(durability));
      CrashBench bench(seed, durability);
      for (int life = 0; life < 5; ++life) {
        CAPTURE(life);
        bench.Live();
        bench.End();
      }
    }
  }
}

}  // namespace
}  // namespace torc::cluster
