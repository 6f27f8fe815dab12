#include "sim/driver/clients/job_clients.h"

#include <algorithm>
#include <memory>

namespace torc::cluster::sim {
namespace {

constexpr int64_t kBetweenJobStepsUsMax = 30'000;

std::string NameOfQueue(size_t queue) {
  return "queue" + std::to_string(queue);
}

}  // namespace

void JobClients::Start() {
  GoOn();
}

void JobClients::GoOn() {
  world_->After(world_->rng.Between(1, kBetweenJobStepsUsMax), [this] {
    if (is_stopped_) return;
    if (pushes_ && world_->rng.Chance(0.15)) Push();
    for (size_t queue = 0; queue < kQueues; ++queue) {
      const Worker& worker = workers_[queue];
      // A machine that has lost power closes no connection.
      const bool is_orphan =
          worker.is_blocked && world_->machines[worker.machine].life != worker.life;
      broken_count_ += is_orphan ? 1 : 0;
      if (!worker.is_blocked || is_orphan) Block(queue);
    }
    GoOn();
  });
}

void JobClients::Push() {
  Rng& rng = world_->rng;
  const size_t number = jobs_.size();
  jobs_.emplace_back();
  const auto answer = [this, number](const Replies& replies) {
    jobs_[number].is_pushed = !replies.empty() && !replies[0].IsError();
  };
  Call(world_, rng.Below(world_->machines.size()),
       {.commands = {{"RPUSH", NameOfQueue(rng.Below(kQueues)), std::to_string(number)}},
        .answer = answer,
        .is_standalone = true});
}

void JobClients::Block(size_t queue) {
  Rng& rng = world_->rng;
  const std::string name = NameOfQueue(queue);
  const std::string timeout = rng.Chance(0.6) ? "0" : "0.3";
  const std::array<std::vector<std::string>, 3> calls = {
      {{"BLPOP", name, timeout},
       {"BLPOP", "unused", name, timeout},
       {"BLMOVE", name, "done", "LEFT", "LEFT", timeout}}};
  const size_t kind = rng.Below(calls.size());
  const bool is_standalone = kind > 0 || rng.Chance(0.5);
  Worker& worker = workers_[queue];
  worker.machine = rng.Below(world_->machines.size());
  worker.life = world_->machines[worker.machine].life;
  const auto answer = [this, &worker, is_standalone,
                       number = ++worker.call_count](const Replies& replies) {
    const bool is_latest = worker.call_count == number;
    if (is_latest) worker.is_blocked = false;
    if (is_latest || !replies.empty()) Take(replies, is_standalone);
  };
  worker.is_blocked = Call(world_, worker.machine,
                           {.commands = {calls[kind]},
                            .answer = answer,
                            .is_standalone = is_standalone,
                            .patience_us = 3'600'000'000});
}

void JobClients::Take(const Replies& replies, bool is_standalone) {
  if (replies.empty()) {
    ++broken_count_;
    return;
  }
  const testing::RespValue& reply = replies[0];
  if (reply.IsError()) {
    const bool has_moved = reply.text.starts_with("MOVED ") || reply.text.starts_with("UNBLOCKED ");
    const bool is_passing = IsPassingRefusal(reply.text) || (has_moved && !is_standalone);
    return world_->Violate(is_passing ? "" : "a worker got " + reply.text);
  }
  const std::string& text = reply.items.empty() ? reply.text : reply.items.back().text;
  if (text.empty()) return;
  if (std::exchange(jobs_.at(std::stoul(text)).is_delivered, true))
    world_->Violate("a job is delivered twice: " + text);
  ++delivered_count_;
}

bool JobClients::AreQueuesEmpty() {
  const auto is_empty = std::make_shared<bool>(false);
  const auto answer = [is_empty](const Replies& replies) {
    *is_empty = !replies.empty() && !replies[0].IsError() && replies[0].integer == 0;
  };
  Call(world_, world_->rng.Below(world_->machines.size()),
       {.commands = {{"EXISTS", NameOfQueue(0), NameOfQueue(1)}},
        .answer = answer,
        .is_standalone = true});
  world_->RunFor(500'000);
  return *is_empty;
}

void JobClients::Finish() {
  pushes_ = false;
  world_->Await("a job stays in its queue while a worker waits",
                [this] { return AreQueuesEmpty(); });
  const auto is_lost = [](const Job& job) { return job.is_pushed && !job.is_delivered; };
  world_->Await("a job is lost", [&] {
    return static_cast<uint64_t>(std::ranges::count_if(jobs_, is_lost)) <= broken_count_;
  });
  is_stopped_ = true;
}

}  // namespace torc::cluster::sim
