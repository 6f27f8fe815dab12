#include "engine/exchange.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace torc {

Exchange::Exchange(size_t self, World* world, const std::vector<Exchange*>* all)
    : self_(self), world_(world), all_(all) {
  for (size_t i = 0; i < world->shard_count(); ++i) lanes_.push_back(std::make_unique<Lane>());
}

Exchange::~Exchange() {
  for (const auto& lane : lanes_) {
    for (RemoteBatch* batch : lane->unsent) delete batch;
    for (RemoteBatch* batch : lane->to_serve) delete batch;
    RemoteBatch* batch = nullptr;
    while (lane->in.Take(&batch)) delete batch;
  }
  for (RemoteBatch* batch : served_) delete batch;
}

size_t Exchange::Room(size_t shard) const {
  if (unsent_notices_ > 0) return 0;
  const Lane& lane = *lanes_[shard];
  const size_t batches = kUnderWayMax - std::min(lane.under_way, kUnderWayMax);
  const bool open_has_room = lane.open == nullptr || !lane.open->full();
  const size_t open_count = lane.open == nullptr ? 0 : lane.open->size();
  return batches * RemoteBatch::kRequestsMax +
         (open_has_room
              ? RemoteBatch::kRequestsMax - std::min(open_count, RemoteBatch::kRequestsMax)
              : 0);
}

[[gnu::noinline]] bool Exchange::OpenNext(Lane& lane, size_t shard) {
  if (lane.open != nullptr) {
    if (lane.under_way >= kUnderWayMax || !SendNotices()) return false;
    ++lane.under_way;
    Send(shard, lane.open.release());
  }
  if (lane.spare.empty()) {
    lane.open = std::make_unique<RemoteBatch>();
  } else {
    lane.open = std::move(lane.spare.back());
    lane.spare.pop_back();
  }
  lane.open->sender = self_;
  filled_ = filled_ | ShardSet::One(shard);
  return true;
}

[[gnu::noinline]] RemoteBatch::Request* Exchange::AddWhole(size_t shard, Argv argv, Buffer* block) {
  Lane& lane = *lanes_[shard];
  if ((lane.open == nullptr || lane.open->full()) && !OpenNext(lane, shard)) return nullptr;
  ++figures_.requests_sent;
  return &lane.open->AddWhole(argv, std::move(*block));
}

void Exchange::Notify(size_t shard, std::function<void()> notice) {
  Lane& lane = *lanes_[shard];
  if (lane.notices == nullptr) {
    lane.notices = std::make_unique<RemoteBatch>();
    lane.notices->kind = RemoteBatch::Kind::kNotices;
    lane.notices->sender = self_;
    noticed_ = noticed_ | ShardSet::One(shard);
  }
  lane.notices->notices.push_back(std::move(notice));
}

void Exchange::Send(size_t shard, RemoteBatch* batch) {
  Lane& lane = *lanes_[shard];
  ++figures_.batches_sent;
  if (lane.unsent.empty() && RingTo(shard).Put(batch)) return world_->Rouse(shard);
  lane.unsent.push_back(batch);
  unsent_ = unsent_ | ShardSet::One(shard);
  if (batch->kind == RemoteBatch::Kind::kNotices) ++unsent_notices_;
}

void Exchange::SendUnsent() {
  std::exchange(unsent_, {}).ForEach([this](size_t shard) {
    std::deque<RemoteBatch*>& unsent = lanes_[shard]->unsent;
    while (!unsent.empty()) {
      // Once it is put it is the other's.
      const bool notices = unsent.front()->kind == RemoteBatch::Kind::kNotices;
      if (!RingTo(shard).Put(unsent.front())) {
        unsent_ = unsent_ | ShardSet::One(shard);
        return;
      }
      unsent.pop_front();
      if (notices) --unsent_notices_;
      world_->Rouse(shard);
    }
  });
}

namespace {

// Whether the groups of a cluster have agreed on what the batch's requests did, or never will.
bool IsSettled(RemoteBatch* batch, CommitWaits* commits) {
  for (const uint64_t ticket : batch->tickets) {
    if (commits->Failed(ticket)) {
      commits->Forget(ticket);
      batch->in_doubt = true;
    } else if (!commits->Done(ticket)) {
      return false;
    }
  }
  return true;
}

}  // namespace

void Exchange::SendServed(uint64_t durable_position, CommitWaits* commits) {
  while (!served_.empty() && served_.front()->log_position <= durable_position) {
    RemoteBatch* const batch = served_.front();
    if (!batch->tickets.empty() && !IsSettled(batch, commits)) return;
    served_.pop_front();
    batch->kind = RemoteBatch::Kind::kReplies;
    Send(batch->sender, batch);
  }
  // Only on a full or broken disk does a batch wait for less than one before it. Reads go on then,
  // past the writes that wait for room.
  if (served_.empty() || served_.back()->log_position > durable_position) return;
  const auto free = std::stable_partition(served_.begin(), served_.end(), [&](RemoteBatch* batch) {
    return batch->log_position > durable_position || !batch->tickets.empty();
  });
  for (auto next = free; next != served_.end(); ++next) {
    (*next)->kind = RemoteBatch::Kind::kReplies;
    Send((*next)->sender, *next);
  }
  served_.erase(free, served_.end());
}

bool Exchange::SendNotices() {
  if (!unsent_.empty()) [[unlikely]]
    SendUnsent();
  std::exchange(noticed_, {}).ForEach([this](size_t shard) {
    Lane& lane = *lanes_[shard];
    lane.notices->stamp = world_->NextStamp();
    Send(shard, lane.notices.release());
  });
  return unsent_notices_ == 0;
}

void Exchange::Flush(uint64_t durable_position, CommitWaits* commits) {
  // What a notice tells of must not cause anything elsewhere before it is on its way.
  if (!SendNotices()) return;
  SendServed(durable_position, commits);
  std::exchange(filled_, {}).ForEach([this](size_t shard) {
    Lane& lane = *lanes_[shard];
    if (lane.under_way >= kUnderWayMax) {
      filled_ = filled_ | ShardSet::One(shard);
      return;
    }
    ++lane.under_way;
    Send(shard, lane.open.release());
  });
}

bool Exchange::ServeNext(Lane& lane, Handler& handler) {
  RemoteBatch* const batch = lane.to_serve.front();
  const size_t before = batch->served;
  const bool all = handler.Serve(*batch);
  figures_.requests_served += batch->served - before;
  batch->log_position = std::max(batch->log_position, log_position_);
  if (!all) {
    if (batch->replies.size() < RemoteBatch::kRepliesMax) return false;
    behind_ = true;
    SendBack(batch->TakePart().release());
    return false;
  }
  lane.to_serve.pop_front();
  figures_.bytes_served += batch->size_bytes();
  SendBack(batch);
  return true;
}

void Exchange::SendBack(RemoteBatch* batch) {
  batch->log_position = std::max(batch->log_position, log_position_);
  served_.push_back(batch);
}

void Exchange::ServeWaiting(Handler& handler) {
  const uint64_t served_before = figures_.requests_served;
  behind_ = false;
  // One batch of each, again and again; the next Receive goes on with the next shard.
  for (ShardSet left = asking_; !left.empty();) {
    if (figures_.requests_served - served_before >= kServedMax) {
      behind_ = true;
      return;
    }
    const ShardSet following = left - ShardSet::First(serve_first_);
    const size_t shard = (following.empty() ? left : following).front();
    serve_first_ = shard + 1;
    Lane& lane = *lanes_[shard];
    const bool stopped = !ServeNext(lane, handler);
    if (lane.to_serve.empty()) asking_ = asking_ - ShardSet::One(shard);
    if (stopped || lane.to_serve.empty()) left = left - ShardSet::One(shard);
  }
}

std::unique_ptr<RemoteBatch> Exchange::TakeOut(const RemoteBatch& batch,
                                               RemoteBatch::Request& request) {
  auto one = std::make_unique<RemoteBatch>();
  one->sender = batch.sender;
  one->late = true;
  one->AddCopy(request);
  request.late = true;
  return one;
}

void Exchange::SendLate(std::unique_ptr<RemoteBatch> batch) {
  ++figures_.requests_served;
  batch->served = 1;
  SendBack(batch.release());
}

void Exchange::TakeBack(size_t shard, RemoteBatch* batch, Handler& handler) {
  handler.Deliver(*batch);
  if (batch->late || batch->whole != nullptr) return delete batch;
  // When more are under way each is large: then one that is made anew costs little.
  constexpr size_t kSparesMax = 2;
  Lane& lane = *lanes_[shard];
  --lane.under_way;
  if (lane.spare.size() >= kSparesMax) return delete batch;
  batch->Clear();
  lane.spare.emplace_back(batch);
}

bool Exchange::TakeArrived() {
  bool any = false;
  for (size_t shard = 0; shard < lanes_.size(); ++shard) {
    Lane& lane = *lanes_[shard];
    for (RemoteBatch* batch = nullptr; lane.in.Take(&batch); any = true) {
      switch (batch->kind) {
        case RemoteBatch::Kind::kRequests:
          lane.to_serve.push_back(batch);
          asking_ = asking_ | ShardSet::One(shard);
          break;
        case RemoteBatch::Kind::kReplies:
          returned_.emplace_back(shard, batch);
          break;
        case RemoteBatch::Kind::kNotices:
          told_.emplace_back(batch);
          break;
      }
    }
  }
  return any;
}

void Exchange::RunNotices() {
  if (told_.empty()) [[likely]]
    return;
  std::vector<std::unique_ptr<RemoteBatch>> told;
  told.swap(told_);
  std::sort(told.begin(), told.end(),
            [](const auto& a, const auto& b) { return a->stamp < b->stamp; });
  for (const auto& batch : told) {
    for (const auto& notice : batch->notices) notice();
  }
}

bool Exchange::Receive(Handler& handler) {
  // Others go on sending; who sends that much must not keep this shard from its work.
  constexpr int kLooksMax = 64;
  // What a shard sent before it caused a batch that is here is in its ring by now, though it may
  // not have been when that ring was looked at. Once a look finds nothing, all of it is here.
  int looks = 0;
  while (looks < kLooksMax && TakeArrived()) ++looks;
  const bool any = looks > 0 || behind_;
  if (!any && asking_.empty()) return false;
  figures_.waiting_max = std::max(figures_.waiting_max, returned_.size() + waiting());
  RunNotices();
  for (const auto& [shard, batch] : returned_) TakeBack(shard, batch, handler);
  returned_.clear();
  ServeWaiting(handler);
  return any;
}

bool Exchange::ReceiveAll(Handler& handler) {
  for (size_t round = 0; round < kUnderWayMax && Receive(handler);) ++round;
  return asking_.empty() && std::ranges::all_of(*all_, [this](const Exchange* other) {
           const Lane& lane = *other->lanes_[self_];
           return lane.unsent.empty() && (lane.open == nullptr || lane.open->size() == 0);
         });
}

bool Exchange::idle() const {
  return !behind_ && unsent_.empty() &&
         std::all_of(lanes_.begin(), lanes_.end(),
                     [](const auto& lane) { return lane->in.empty(); });
}

size_t Exchange::waiting() const {
  size_t count = 0;
  for (const auto& lane : lanes_) count += lane->in.size() + lane->to_serve.size();
  return count;
}

}  // namespace torc
