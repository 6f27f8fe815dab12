#pragma once

// PackingSweep: walks over a keyspace in laps, and packs the values that are cold. It knows no clock
// but the keyspace's: who calls Step decides how much time it gets.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "store/keyspace.h"
#include "store/packing/packing_job.h"

namespace torc {

struct PackingUrge {
  bool packs_plain = false;  // memory is wanted. Otherwise only retired dictionaries are replaced
  bool is_pressed = false;   // fresh values are packed too, with whatever dictionary there is
  bool is_thorough = false;  // also those that were packed quickly are packed thoroughly
  bool takes_hot = false;
};

class PackingSweep {
 public:
  // The keyspace must outlive it.
  explicit PackingSweep(Keyspace* keyspace);

  // Begins a lap if one is due by the clock. Some times a second.
  void Tick(PackingUrge urge);
  // Looks at some hundred keys, or packs one value or a piece of it. When pressed, it begins a lap as
  // soon as enough plain bytes have come. Only between writes.
  PackingProgress Step(PackingUrge urge);
  // Some steps, until one has freed memory.
  PackingProgress FreeSome(KeyspacePacking::Instead instead);

  bool is_in_lap() const { return lap_.has_value(); }
  // Whether a lap is under way or will free more, without further commands.
  bool has_work() const;
  // While a file is loaded a dictionary is worth waiting for.
  void set_trains_here(bool trains_here) { trains_here_ = trains_here; }

 private:
  // What a lap has passed over, and a later one may take.
  struct Leftovers {
    bool cooling = false;  // plain values that are fresh, or wait for a dictionary
    bool hot = false;
    bool quick = false;
    bool retired = false;
    bool unshrunk = false;
  };
  struct Lap {
    KeyspacePartitions::WalkPlace place{};
    bool has_walked_all = false;
    bool is_last_resort = false;
    bool retries = false;  // values that did not shrink
    bool skims = false;    // it leaves packed values as they are, which saves a cache miss for each
    Leftovers leftovers{};
  };
  // Differs after any write, and after a partition has come.
  struct Changes {
    uint64_t count = 0;
    size_t key_count = 0;
    bool operator==(const Changes&) const = default;
  };

  size_t PlainBytes() const;
  Changes ChangesNow() const;
  bool HasNewRetirements() const;
  bool MayRetry() const {
    return leftovers_.unshrunk && shelf_->trained_count() != trained_at_lap_;
  }
  bool IsLapWanted(PackingUrge urge);
  void BeginLap(PackingUrge urge);
  void EndLap(PackingUrge urge);
  void WalkOn(PackingUrge urge);
  bool Chooses(DbIndex db, Entry* entry, PackingUrge urge);
  void BeginJob(PackingPlace place, PackingUrge urge);
  bool HasOrOrdersTables(DictionaryId dictionary, PackingEffort effort);
  void Run(DictionaryShelf::Training training);

  Keyspace* keyspace_;
  DictionaryShelf* shelf_;
  std::optional<Lap> lap_;
  Leftovers leftovers_;  // of the last lap
  PackingUrge urge_;     // of the last Tick
  // Plain bytes that the last lap could not pack. What is above has come since.
  size_t settled_bytes_ = 0;
  Changes changes_at_lap_;
  uint64_t reads_at_lap_ = 0;
  uint64_t retirements_at_lap_ = 0;
  uint64_t trained_at_lap_ = 0;
  uint64_t lap_count_ = 0;
  UnixMs lap_ended_at_;
  bool trains_here_ = false;
  std::vector<Entry*> seen_;          // in the segment at hand
  std::vector<PackingPlace> chosen_;  // of those
  std::optional<PackingJob> job_;
  TextPacker packer_;
};

}  // namespace torc
