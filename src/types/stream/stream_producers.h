#pragma once

// What a stream remembers of those that add to it, so that an entry which is sent again is not added
// again (XADD with IDMP): for each producer the ids that it gave to its last entries, and which
// entries of the stream those became.
//
// An id is forgotten when its entry's time is older than the duration, or when its producer has given
// as many later ones. Nothing runs by a clock: whoever adds also lets go of what is over, of its own
// producer and of a few others, so that producers which never come back leave no memory behind.
//
// A copy is O(1), and a write to one of two copies O(log n) (SharedVector).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "types/stream/stream_id.h"
#include "types/stream/stream_shared.h"
#include "types/stream/stream_shared_vector.h"

namespace torc {

// The ids of one producer.
class ProducerIds {
 public:
  std::optional<StreamId> Find(std::string_view id) const;
  // False if the id is there.
  bool Add(std::string_view id, StreamId entry);
  void Remove(std::string_view id);
  // Lets go of the oldest ones: those of entries up to this time, and what is more than so many.
  void Forget(uint64_t ms, size_t count_max);
  size_t size() const { return by_id_.size(); }
  // How many are of entries behind this time.
  size_t CountBehind(uint64_t ms) const;
  size_t size_bytes() const;
  // fn(std::string_view id, StreamId entry), the oldest first.
  template <class Fn>
  void ForEach(Fn&& fn) const {
    for (const Shared<Known>& known : by_age_) fn(std::string_view(known->id), known->entry);
  }

 private:
  struct Known {
    std::string id;
    StreamId entry;
  };
  size_t PlaceOf(std::string_view id) const;  // in by_id_
  void RemoveAt(size_t age_index);

  SharedVector<Shared<Known>> by_id_;
  SharedVector<Shared<Known>> by_age_;  // in the order in which they came
  size_t text_bytes_ = 0;
};

class StreamProducers {
 public:
  struct Settings {
    uint64_t duration_s = 100;
    uint64_t ids_max = 100;  // of each producer
    bool operator==(const Settings&) const = default;
  };
  static constexpr uint64_t kDurationMaxS = 86400;
  static constexpr uint64_t kIdsMax = 10000;
  static bool AreValid(const Settings& settings) {
    return settings.duration_s >= 1 && settings.duration_s <= kDurationMaxS &&
           settings.ids_max >= 1 && settings.ids_max <= kIdsMax;
  }

  explicit StreamProducers(const Settings& settings) : settings_(settings) {}

  const Settings& settings() const { return settings_; }
  // Others than before forget all ids.
  void Configure(const Settings& settings);

  // The entry that this producer's id stands for, if it is remembered.
  std::optional<StreamId> Find(std::string_view producer, std::string_view id,
                               int64_t now_ms) const;
  // An id that is remembered then stands for the new entry.
  void Remember(std::string_view producer, std::string_view id, StreamId entry, int64_t now_ms);
  // From a file: counts nothing and forgets nothing. False if the id is there.
  bool Restore(std::string_view producer, std::string_view id, StreamId entry);

  struct Tracked {
    size_t producers = 0;
    size_t ids = 0;
  };
  Tracked CountTracked(int64_t now_ms) const;
  uint64_t ids_added = 0;   // ever
  uint64_t duplicates = 0;  // entries that were not added again

  struct Producer {
    std::string name;
    Shared<ProducerIds> ids;
  };
  using Producers = SharedVector<Producer>;
  const Producers& by_name() const { return producers_; }
  size_t size_bytes() const { return size_bytes_ + producers_.size_bytes(); }
  // Lets go of about `budget` ids; whether any are left.
  bool FreeSome(size_t budget);

 private:
  // Entries up to this time are older than the duration.
  uint64_t OverMs(int64_t now_ms) const;
  size_t PlaceOf(std::string_view producer) const;
  Shared<ProducerIds>& Of(std::string_view producer);
  void Drop(size_t index);
  // Looks at the next few producers, whoever they are.
  void Sweep(uint64_t over_ms);

  Settings settings_;
  Producers producers_;
  std::string swept_;      // the last one that a sweep looked at
  size_t size_bytes_ = 0;  // of what the producers hold
};

}  // namespace torc
