#pragma once

// AvailableWaits: the replies that wait until writes of available keys are on enough nodes' disks. A run
// notes what it awaits at its client's shard, and then waits at the shards of its keys.

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "node/available/vnode.h"
#include "node/shard/group_tail.h"
#include "node/shared/write_window.h"

namespace torc::cluster {

class ShardState;

class AvailableWaits {
 public:
  // What a reply waits for at one shard.
  struct Awaited {
    AvailableWaits* at = nullptr;
    available::Copies copies = available::Copies::kOne;
    uint64_t job = 0;  // of its ItemCopier, which comes first; 0: none
    uint64_t batch = 0;
  };

  // `state` must outlive it.
  explicit AvailableWaits(ShardState* state);
  // Before anything waits here.
  void set_vnode(Vnode* vnode) { vnode_ = vnode; }

  // --- The replies of the commands since the last Hold
  void Await(Awaited awaited);
  // Makes the reply to a read wait for this shard's earlier writes.
  void AwaitOwn() {
    if (awaited_.empty() || awaited_[0].at != this) Await({this});
  }
  bool awaits() const { return !awaited_.empty(); }
  // At how many shards they have to wait.
  size_t CountAwaited();
  void Hold(GroupWait wait);
  // A command that yields saves and restores what it awaits.
  const std::vector<Awaited>& awaited() const { return awaited_; }
  void set_awaited(std::vector<Awaited> awaited) { awaited_ = std::move(awaited); }
  void EndBorrow();

  // --- Those that wait at this shard
  bool empty() const { return waits_.empty() && unkept_.empty(); }
  WriteWindow& window() { return window_; }
  // A write has just run on this shard's vnode. It is in the window until so many copies have it.
  void AddToWindow(size_t bytes, available::Copies copies);
  // Whether the disk has taken a batch since the last Release.
  bool HasKeptMore() const { return vnode_->Kept(available::Copies::kOne) != kept_[0]; }
  void Release();

 private:
  struct Unkept {
    uint64_t batch = 0;
    size_t bytes = 0;
    available::Copies copies = available::Copies::kOne;
  };

  ShardState& state_;
  WriteWindow window_;
  std::vector<Unkept> unkept_;  // the writes in the window
  Vnode* vnode_ = nullptr;
  std::vector<Awaited> awaited_;
  std::vector<std::pair<Awaited, GroupWait>> waits_;
  std::array<uint64_t, available::kCopiesKinds> kept_{};  // when they were last looked at
};

}  // namespace torc::cluster
