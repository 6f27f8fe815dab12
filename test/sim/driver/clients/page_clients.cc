#include "sim/driver/clients/page_clients.h"

#include <algorithm>

namespace torc::cluster::sim {
namespace {

constexpr int64_t kBetweenPageCallsUsMax = 20'000;
// The nodes' clocks differ by less.
constexpr int64_t kClocksDifferUs = 1'000'000;

std::string NameOfPage(size_t number) {
  return "page" + std::to_string(number);
}

}  // namespace

std::string PageClients::TextOf(size_t number) const {
  std::string text = std::to_string(number);
  text.resize(page_bytes_, ' ');
  return text;
}

std::vector<std::string> PageClients::Keys() const {
  std::vector<std::string> keys(pages_.size());
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = NameOfPage(i);
  return keys;
}

void PageClients::Start(size_t page_count) {
  first_count_ = page_count;
  GoOn();
  world_->Await("the pages are not written", [&] { return pages_.size() >= page_count; });
}

void PageClients::GoOn() {
  const bool fills = pages_.size() < first_count_;
  world_->After(world_->rng.Between(1, kBetweenPageCallsUsMax / (fills ? 5 : 1)), [this, fills] {
    if (is_stopped_) return;
    fills || world_->rng.Chance(0.3) ? Write() : Read();
    GoOn();
  });
}

void PageClients::Write() {
  Rng& rng = world_->rng;
  const size_t first = pages_.size();
  const size_t count = rng.Chance(0.2) ? 2 : 1;
  ClientCall call{.is_standalone = true};
  if (count > 1) call.commands.push_back({"MULTI"});
  for (size_t number = first; number < first + count; ++number) {
    const int64_t ttl_ms = rng.Chance(0.1) ? rng.Between(1, 3000) : 3'600'000;
    pages_.push_back({world_->now() + (ttl_ms * 1000 - kClocksDifferUs), ttl_ms * 1000});
    call.commands.push_back(
        {"SET", NameOfPage(number), TextOf(number), "PX", std::to_string(ttl_ms)});
  }
  if (count > 1) call.commands.push_back({"EXEC"});
  call.answer = [this, first, count, reply_count = call.commands.size()](const Replies& replies) {
    for (const testing::RespValue& reply : replies) CheckRefusal(reply);
    if (replies.size() < reply_count || replies.back().IsError()) return;
    for (const testing::RespValue& reply : replies.back().items) CheckRefusal(reply);
    for (Page& page : std::span(pages_).subspan(first, count)) {
      page.is_written = true;
      page.gone_from = world_->now() + (page.ttl_us + kClocksDifferUs);
    }
  };
  Call(world_, rng.Below(world_->machines.size()), std::move(call));
}

// Most of all the pages that are about to be evicted, or have just been.
void PageClients::Read() {
  Rng& rng = world_->rng;
  const size_t newest = pages_.size() - 1;
  const size_t first = newest - std::min<size_t>(newest, rng.Below(first_count_));
  std::vector<std::pair<size_t, Page>> read = {{first, pages_[first]}};
  std::vector<std::string> words = {"GET", NameOfPage(first)};
  for (size_t number = first + 1; number <= newest && rng.Chance(0.5); ++number) {
    read.emplace_back(number, pages_[number]);
    words[0] = "MGET";
    words.push_back(NameOfPage(number));
  }
  const auto answer = [this, read, began = world_->now()](const Replies& replies) {
    if (replies.empty()) return;
    if (replies[0].IsError()) return CheckRefusal(replies[0]);
    for (size_t i = 0; i < read.size(); ++i)
      Check(read[i].first, read[i].second, began,
            read.size() == 1 ? replies[0] : replies[0].items.at(i));
  };
  Call(world_, rng.Below(world_->machines.size()),
       {.commands = {words}, .answer = answer, .is_standalone = true, .patience_us = 2'000'000});
}

void PageClients::Check(size_t number, const Page& before, SimTime began,
                        const testing::RespValue& reply) {
  if (!reply.text.empty()) {
    if (reply.text != TextOf(number)) world_->Violate(NameOfPage(number) + " has another text");
    if (began > before.gone_from)
      world_->Violate("a page is read that was gone: " + NameOfPage(number));
    return;
  }
  Page& page = pages_[number];
  if (!before.is_written || page.gone_from <= world_->now()) return;
  page.gone_from = world_->now();
  evicted_count_ += world_->now() < page.lives_until ? 1 : 0;
}

void PageClients::CheckRefusal(const testing::RespValue& reply) {
  if (reply.IsError() && !IsPassingRefusal(reply.text) && !reply.text.starts_with("EXECABORT "))
    world_->Violate("a page got " + reply.text);
}

}  // namespace torc::cluster::sim
