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
    for (Parcel* parcel : lane->unsent) delete parcel;
    for (Parcel* parcel : lane->to_serve) delete parcel;
    Parcel* parcel = nullptr;
    while (lane->in.Take(&parcel)) delete parcel;
  }
  for (Parcel* parcel : served_) delete parcel;
}

size_t Exchange::Room(size_t shard) const {
  if (unsent_notices_ > 0) return 0;
  const Lane& lane = *lanes_[shard];
  const size_t parcels = kUnderWayMax - std::min(lane.under_way, kUnderWayMax);
  const bool open_has_room = lane.open == nullptr || !lane.open->full();
  const size_t open_count = lane.open == nullptr ? 0 : lane.open->size();
  return parcels * Parcel::kRequestsMax +
         (open_has_room ? Parcel::kRequestsMax - std::min(open_count, Parcel::kRequestsMax) : 0);
}

[[gnu::noinline]] bool Exchange::OpenNext(Lane& lane, size_t shard) {
  if (lane.open != nullptr) {
    if (lane.under_way >= kUnderWayMax || !SendNotices()) return false;
    ++lane.under_way;
    Send(shard, lane.open.release());
  }
  if (lane.spare.empty()) {
    lane.open = std::make_unique<Parcel>();
  } else {
    lane.open = std::move(lane.spare.back());
    lane.spare.pop_back();
  }
  lane.open->sender = self_;
  filled_ = filled_ | ShardSet::One(shard);
  return true;
}

[[gnu::noinline]] Parcel::Request* Exchange::AddWhole(size_t shard, Argv argv, Buffer* block) {
  Lane& lane = *lanes_[shard];
  if ((lane.open == nullptr || lane.open->full()) && !OpenNext(lane, shard)) return nullptr;
  ++figures_.requests_sent;
  return &lane.open->AddWhole(argv, std::move(*block));
}

void Exchange::Notify(size_t shard, std::function<void()> notice) {
  Lane& lane = *lanes_[shard];
  if (lane.notices == nullptr) {
    lane.notices = std::make_unique<Parcel>();
    lane.notices->kind = Parcel::Kind::kNotices;
    lane.notices->sender = self_;
    noticed_ = noticed_ | ShardSet::One(shard);
  }
  lane.notices->notices.push_back(std::move(notice));
  ++figures_.notices_sent;
}

void Exchange::Send(size_t shard, Parcel* parcel) {
  Lane& lane = *lanes_[shard];
  ++figures_.parcels_sent;
  if (lane.unsent.empty() && RingTo(shard).Put(parcel)) return world_->Rouse(shard);
  lane.unsent.push_back(parcel);
  unsent_ = unsent_ | ShardSet::One(shard);
  if (parcel->kind == Parcel::Kind::kNotices) ++unsent_notices_;
}

void Exchange::SendUnsent() {
  std::exchange(unsent_, {}).ForEach([this](size_t shard) {
    std::deque<Parcel*>& unsent = lanes_[shard]->unsent;
    while (!unsent.empty()) {
      // Once it is put it is the other's.
      const bool notices = unsent.front()->kind == Parcel::Kind::kNotices;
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

// Whether the groups of a cluster have agreed on what the parcel's requests did, or never will.
bool IsSettled(Parcel* parcel, CommitWaits* commits) {
  for (const uint64_t ticket : parcel->tickets) {
    if (commits->Failed(ticket)) {
      commits->Forget(ticket);
      parcel->in_doubt = true;
    } else if (!commits->Done(ticket)) {
      return false;
    }
  }
  return true;
}

}  // namespace

void Exchange::SendServed(uint64_t durable_position, CommitWaits* commits) {
  while (!served_.empty() && served_.front()->log_position <= durable_position) {
    Parcel* const parcel = served_.front();
    if (!parcel->tickets.empty() && !IsSettled(parcel, commits)) return;
    served_.pop_front();
    parcel->kind = Parcel::Kind::kReplies;
    Send(parcel->sender, parcel);
  }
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
  Parcel* const parcel = lane.to_serve.front();
  const size_t before = parcel->served;
  const bool all = handler.Serve(*parcel);
  figures_.requests_served += parcel->served - before;
  if (!all) {
    if (parcel->replies.size() < Parcel::kRepliesMax) return false;
    behind_ = true;
    SendBack(parcel->TakePart().release());
    return false;
  }
  lane.to_serve.pop_front();
  figures_.bytes_served += parcel->size_bytes();
  SendBack(parcel);
  return true;
}

void Exchange::SendBack(Parcel* parcel) {
  parcel->log_position = log_position_;
  served_.push_back(parcel);
}

void Exchange::ServeWaiting(Handler& handler) {
  const uint64_t served_before = figures_.requests_served;
  behind_ = false;
  // One parcel of each, again and again; the next Receive goes on with the next shard.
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

std::unique_ptr<Parcel> Exchange::TakeOut(const Parcel& parcel, Parcel::Request& request) {
  auto one = std::make_unique<Parcel>();
  one->sender = parcel.sender;
  one->late = true;
  one->AddCopy(request);
  request.late = true;
  return one;
}

void Exchange::SendLate(std::unique_ptr<Parcel> parcel) {
  ++figures_.requests_served;
  parcel->served = 1;
  SendBack(parcel.release());
}

void Exchange::TakeBack(size_t shard, Parcel* parcel, Handler& handler) {
  handler.Deliver(*parcel);
  if (parcel->late || parcel->whole != nullptr) return delete parcel;
  // When more are under way each is large: then one that is made anew costs little.
  constexpr size_t kSparesMax = 2;
  Lane& lane = *lanes_[shard];
  --lane.under_way;
  if (lane.spare.size() >= kSparesMax) return delete parcel;
  parcel->Clear();
  lane.spare.emplace_back(parcel);
}

bool Exchange::TakeArrived() {
  bool any = false;
  for (size_t shard = 0; shard < lanes_.size(); ++shard) {
    Lane& lane = *lanes_[shard];
    for (Parcel* parcel = nullptr; lane.in.Take(&parcel); any = true) {
      switch (parcel->kind) {
        case Parcel::Kind::kRequests:
          lane.to_serve.push_back(parcel);
          asking_ = asking_ | ShardSet::One(shard);
          break;
        case Parcel::Kind::kReplies:
          returned_.emplace_back(shard, parcel);
          break;
        case Parcel::Kind::kNotices:
          told_.emplace_back(parcel);
          break;
      }
    }
  }
  return any;
}

void Exchange::RunNotices() {
  if (told_.empty()) [[likely]]
    return;
  std::vector<std::unique_ptr<Parcel>> told;
  told.swap(told_);
  std::sort(told.begin(), told.end(),
            [](const auto& a, const auto& b) { return a->stamp < b->stamp; });
  for (const auto& parcel : told) {
    for (const auto& notice : parcel->notices) notice();
  }
}

bool Exchange::Receive(Handler& handler) {
  // Others go on sending; who sends that much must not keep this shard from its work.
  constexpr int kLooksMax = 64;
  // What a shard sent before it caused a parcel that is here is in its ring by now, though it may
  // not have been when that ring was looked at. Once a look finds nothing, all of it is here.
  int looks = 0;
  while (looks < kLooksMax && TakeArrived()) ++looks;
  const bool any = looks > 0 || behind_;
  if (!any && asking_.empty()) return false;
  figures_.waiting_max = std::max(figures_.waiting_max, returned_.size() + waiting());
  RunNotices();
  for (const auto& [shard, parcel] : returned_) TakeBack(shard, parcel, handler);
  returned_.clear();
  ServeWaiting(handler);
  return any;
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
