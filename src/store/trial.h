#pragma once

// Trial: changes to one keyspace that may yet be taken back, as if they had never been made. It records
// undo images, and keeps the effects from the feed's sinks until the changes are kept.

#include <cstddef>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "store/effects.h"
#include "store/keyspace_figures.h"
#include "store/undo_log.h"

namespace torc {

class Keyspace;

class Trial final : private EffectSink {
 public:
  // Within a unit of the feed that has changed nothing so far. Keep or TakeBack must follow in that unit.
  void Begin(Keyspace* keyspace, EffectFeed* feed);
  void Keep();
  void TakeBack();

 private:
  // Its arguments and events are the next so many of texts_ and events_.
  struct HeldEffect {
    Effect effect;
    size_t arg_count = 0;
    size_t event_count = 0;
  };
  // Its key and parts are the next of texts_.
  struct HeldEvent {
    KeyEvent event;
    size_t part_count = 0;
  };
  void OnEffect(const Effect& effect) override;
  void OnUnitEnd(uint64_t /*unit*/) override {}
  void Hold(std::string_view text);
  void EmitHeld();
  void End();

  Keyspace* keyspace_ = nullptr;
  EffectFeed* feed_ = nullptr;
  UndoLog own_undo_;  // unless the keyspace has a log already, as in a cluster
  KeyspaceStats stats_before_;
  std::vector<HeldEffect> effects_;
  std::vector<HeldEvent> events_;
  std::vector<std::string_view> texts_;  // only their sizes count, until EmitHeld
  Buffer bytes_;                         // of texts_, one after the other
  std::vector<KeyEvent> emitted_events_;
};

}  // namespace torc
