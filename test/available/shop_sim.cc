#include "available/shop_sim.h"

#include <algorithm>
#include <utility>

#include "available/planted_bug.h"
#include "available/read_repair.h"
#include "base/hash.h"
#include "base/key_slot.h"

namespace torc::available::sim {
namespace {

constexpr int64_t kStartMs = 1'700'000'000'000;
constexpr int64_t kDeletedUs = 1'500'000;  // longer than a frame is on its way
constexpr size_t kCarts = 6;
constexpr size_t kPartitions = 8;

std::string CartKey(uint64_t n) {
  return "cart:" + std::to_string(n);
}

std::string CounterKey(uint64_t n) {
  return "count:" + std::to_string(n);
}

class NameReader final : public ItemLogReader {
 public:
  explicit NameReader(std::set<std::string>* names) : names_(names) {}
  void OnWriter(std::optional<PartitionId> /*partition*/, const Dot& /*last*/) override {}
  void OnItem(std::string_view name, const Item& /*item*/) override { names_->emplace(name); }
  void OnDrop(std::string_view /*name*/) override {}

 private:
  std::set<std::string>* names_;
};

}  // namespace

ShopSim::ShopSim(const ShopOptions& options)
    : options_(options),
      rng_(options.seed),
      nodes_(static_cast<size_t>(options.nodes)),
      cut_(nodes_.size(), std::vector<int>(nodes_.size())) {
  for (size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i].skew_ms = rng_.Between(-200, 200);
    // A clock that is years ahead, or behind.
    if (rng_.Chance(0.1)) nodes_[i].skew_ms = rng_.Between(-2, 2) * 86'400'000 * 365;
    Restart(i);
    At(rng_.Between(0, 10'000), {.kind = Event::Kind::kShop, .node = i});
  }
  for (int64_t at = 500'000; at < options_.faults_until_us;
       at += rng_.Between(100'000, 2'000'000)) {
    At(at, {.kind = Event::Kind::kFault});
  }
}

void ShopSim::At(int64_t delay_us, Event event) {
  events_.emplace(std::pair(now_us_ + delay_us, sequence_++), std::move(event));
}

Now ShopSim::NowAt(const Node& node) const {
  return {MonoUs(now_us_), UnixMs(kStartMs + now_us_ / 1000 + node.skew_ms)};
}

Layout ShopSim::LayoutOf(size_t node) const {
  Layout layout = {
      .self = NodeId(node + 1), .owners = {}, .copies = static_cast<size_t>(options_.copies)};
  for (size_t partition = 0; partition < kPartitions; ++partition) {
    std::vector<NodeId>& owners = layout.owners.emplace_back();
    for (size_t copy = 0; copy < static_cast<size_t>(options_.copies); ++copy) {
      owners.emplace_back((partition + copy + shift_) % nodes_.size() + 1);
    }
  }
  for (size_t other = 0; other < nodes_.size(); ++other) {
    layout.nodes.emplace_back(other + 1);
    const bool is_there =
        nodes_[other].coordinator != nullptr && cut_[node][other] == 0 && cut_[other][node] == 0;
    if (!is_there) layout.failed.emplace_back(other + 1);
  }
  layout.is_whole = layout.failed.empty();
  return layout;
}

// --- What clients do

void ShopSim::Visit(Keys* keys, const std::string& cart, Ack* ack) {
  if (rng_.Chance(0.3)) {
    const std::string counter = CounterKey(rng_.Below(kCarts));
    int64_t result = 0;
    keys->Increment(counter, 1, &result);
    ++tried_[counter];
    ack->what = "+" + counter;
    return;
  }
  std::vector<std::string> items;
  keys->ForEachField(cart, Kind::kSet,
                     [&](std::string_view item, const Item&) { items.emplace_back(item); });
  if (!items.empty() && rng_.Chance(0.3)) {
    const std::string item = items[rng_.Below(items.size())];
    keys->RemoveField(cart, Kind::kSet, item);
    touched_.insert(cart + " " + item);
    ack->what = "-" + cart + " " + item;
    return;
  }
  const std::string item = std::to_string(next_item_++);
  bool created = false;
  keys->SetField(cart, Kind::kSet, item, {}, &created);
  ack->what = "a" + cart + " " + item;
  ack->name = MakeName({cart}, Kind::kSet, item);
}

void ShopSim::Shop(size_t node) {
  Coordinator* const coordinator = nodes_[node].coordinator.get();
  if (now_us_ < options_.faults_until_us) {
    At(rng_.Between(1'000, 40'000), {.kind = Event::Kind::kShop, .node = node});
  }
  if (coordinator == nullptr) return;
  const std::string cart = CartKey(rng_.Below(kCarts));
  // Most clients ask an owner.
  if (!coordinator->layout().Owns(NodeId(node + 1), KeySlot(cart)) && rng_.Chance(0.6)) return;
  Keys keys(coordinator, NowAt(nodes_[node]));
  if (rng_.Chance(0.1)) coordinator->Fetch(ScopeOfKey({cart}));
  Ack ack = {.copies = static_cast<Copies>(rng_.Below(kCopiesKinds)),
             .missed = coordinator->quorums_missed()};
  coordinator->Want(ack.copies);
  Visit(&keys, cart, &ack);
  ack.batch = coordinator->batch();
  if (HasBug(AvailableBug::kSentBeforeLogged)) {
    Acknowledge(nodes_[node], ack);
  } else {
    nodes_[node].waiting.push_back(std::move(ack));
  }
  EndTurn(node);
}

void ShopSim::Acknowledge(const Node& node, const Ack& ack) {
  ++acknowledged_;
  const std::string what = ack.what.substr(1);
  if (ack.what[0] == 'a') added_.insert(what);
  if (ack.what[0] == '-') removed_.insert(what);
  if (ack.what[0] == '+') ++counted_[what];
  if (ack.name.empty() || node.coordinator->quorums_missed() != ack.missed) return;
  const int wanted[] = {1, options_.copies / 2 + 1, options_.copies};
  const auto logs =
      std::ranges::count_if(nodes_, [&](const Node& of) { return of.logged.contains(ack.name); });
  if (logs < wanted[static_cast<size_t>(ack.copies)]) wrong_ = "too few have " + what;
}

// --- What nodes do

void ShopSim::EndTurn(size_t node) {
  Coordinator::Output output = nodes_[node].coordinator->TakeOutput();
  Event event = {.kind = Event::Kind::kLogged,
                 .node = node,
                 .life = nodes_[node].life,
                 .bytes = std::move(output.log),
                 .frames = std::move(output.frames),
                 .batch = output.batch};
  for (const Frame& frame : event.frames) {
    if (frame.is_receipt && HasBug(AvailableBug::kStoredBeforeLogged)) Send(node, frame);
  }
  // One after the other, as a file is written.
  At(200, std::move(event));
}

void ShopSim::Logged(const Event& event) {
  Node& node = nodes_[event.node];
  node.log += event.bytes;
  NameReader names(&node.logged);
  ReadRecords(event.bytes, &names);
  for (const Frame& frame : event.frames) Send(event.node, frame);
  std::erase_if(node.waiting, [&](const Ack& ack) {
    if (ack.batch > std::min(event.batch, node.coordinator->stored(ack.copies))) return false;
    Acknowledge(node, ack);
    return true;
  });
}

void ShopSim::Send(size_t from, const Frame& frame) {
  const size_t to = static_cast<size_t>(frame.to.value()) - 1;
  const bool is_calm = now_us_ >= options_.faults_until_us;
  if (cut_[from][to] > 0 || (!is_calm && rng_.Chance(options_.loss))) return;
  const int copies = !is_calm && rng_.Chance(0.05) ? 2 : 1;
  for (int i = 0; i < copies; ++i) {
    const int64_t delay =
        rng_.Chance(0.02) ? rng_.Between(1'000, 500'000) : rng_.Between(50, 1'000);
    At(delay, {.kind = Event::Kind::kDeliver,
               .node = to,
               .life = nodes_[to].life,
               .from = from,
               .bytes = frame.payload});
  }
}

void ShopSim::Kill(size_t node) {
  if (nodes_[node].coordinator == nullptr) return;
  nodes_[node].coordinator.reset();
  nodes_[node].waiting.clear();
  ++nodes_[node].life;
  At(rng_.Between(10'000, 3'000'000), {.kind = Event::Kind::kRestart, .node = node});
}

void ShopSim::Restart(size_t index) {
  Node& node = nodes_[index];
  node.coordinator =
      std::make_unique<Coordinator>(NodeId(index + 1), Retention{.deleted_us = kDeletedUs});
  node.coordinator->Recover(node.log, NowAt(node));
  // Now and then it cannot be sure of its memory.
  node.coordinator->BeginWriting(WriterId(rng_.Next() | 1), !rng_.Chance(0.1));
  node.log += node.coordinator->WriterRecord();
  node.coordinator->SetLayout(LayoutOf(index));
  At(rng_.Between(0, Coordinator::kTickUs),
     {.kind = Event::Kind::kTick, .node = index, .life = node.life});
}

void ShopSim::Strike() {
  const size_t a = rng_.Below(nodes_.size());
  const size_t b = rng_.Below(nodes_.size());
  switch (rng_.Below(5)) {
    case 0:
      return Kill(a);
    case 1:
      for (size_t node = 0; node < nodes_.size(); ++node) Kill(node);
      return;
    case 2:  // one way
      if (a == b) return;
      ++cut_[a][b];
      return At(rng_.Between(100'000, 3'000'000),
                {.kind = Event::Kind::kMend, .node = a, .from = b});
    case 3:  // two sides
      for (size_t from = 0; from < nodes_.size(); ++from) {
        for (size_t to = 0; to < nodes_.size(); ++to) {
          if ((from <= a) == (to <= a)) continue;
          ++cut_[from][to];
          At(3'000'000, {.kind = Event::Kind::kMend, .node = from, .from = to});
        }
      }
      return;
    default:  // the slots move
      shift_ += rng_.Chance(0.3) ? 1 : 0;
      return;
  }
}

void ShopSim::Handle(const Event& event) {
  Node& node = nodes_[event.node];
  const bool is_of_life = event.life == node.life && node.coordinator != nullptr;
  switch (event.kind) {
    case Event::Kind::kShop:
      return Shop(event.node);
    case Event::Kind::kTick:
      if (!is_of_life) return;
      At(Coordinator::kTickUs,
         {.kind = Event::Kind::kTick, .node = event.node, .life = event.life});
      // Who is there and who owns what is found out with some delay, by each for itself.
      if (rng_.Chance(0.3)) node.coordinator->SetLayout(LayoutOf(event.node));
      node.coordinator->Tick(NowAt(node));
      return EndTurn(event.node);
    case Event::Kind::kDeliver:
      if (!is_of_life) return;
      trace_ = HashBytes(event.bytes, trace_ ^ static_cast<uint64_t>(now_us_));
      node.coordinator->Receive(NodeId(event.from + 1), event.bytes, NowAt(node));
      return EndTurn(event.node);
    case Event::Kind::kLogged:
      if (is_of_life) Logged(event);
      return;
    case Event::Kind::kFault:
      return Strike();
    case Event::Kind::kMend:
      --cut_[event.node][event.from];
      return;
    case Event::Kind::kRestart:
      return Restart(event.node);
  }
}

std::string ShopSim::Play() {
  // Faults end by themselves 3 s after the last one began.
  const int64_t end_us = options_.faults_until_us + 3'000'000 + options_.healed_us;
  while (!events_.empty() && events_.begin()->first.first < end_us) {
    auto first = events_.extract(events_.begin());
    now_us_ = first.key().first;
    Handle(first.mapped());
  }
  return Judge();
}

// --- What must hold

// What clients can see of a slot: deletions are forgotten by one owner after the other.
uint64_t ShopSim::Shown(size_t node, Slot slot) const {
  uint64_t digest = 0;
  nodes_[node].coordinator->table().ForEach(slot, [&](const ItemTable::Entry& entry) {
    if (entry.item.live(NowAt(nodes_[node]).wall)) digest ^= entry.digest;
    return true;
  });
  return digest;
}

std::string ShopSim::JudgeCopies() const {
  const Layout layout = LayoutOf(0);
  for (int i = 0; i < kSlotCount; ++i) {
    const Slot slot(static_cast<uint16_t>(i));
    const size_t first = static_cast<size_t>(layout.OwnersOf(slot)[0].value()) - 1;
    const uint64_t digest = Shown(first, slot);
    for (size_t node = 0; node < nodes_.size(); ++node) {
      const uint64_t own = Shown(node, slot);
      if (!layout.Owns(NodeId(node + 1), slot)) {
        if (own != 0) return "node " + std::to_string(node) + " keeps a guest";
      } else if (own != digest) {
        return "owners differ in slot " + std::to_string(i);
      }
    }
  }
  return {};
}

std::string ShopSim::Judge() const {
  if (!wrong_.empty()) return wrong_;
  if (std::ranges::any_of(nodes_, [](const Node& node) { return !node.waiting.empty(); })) {
    return "a client waits for ever";
  }
  std::string copies = JudgeCopies();
  if (!copies.empty()) return copies;
  std::map<std::string, std::set<std::string>> carts;
  const Layout layout = LayoutOf(0);
  const auto keys_of = [&](const std::string& key) {
    const size_t owner = static_cast<size_t>(layout.OwnersOf(KeySlot(key))[0].value()) - 1;
    return Keys(nodes_[owner].coordinator.get(), NowAt(nodes_[owner]));
  };
  for (size_t i = 0; i < kCarts; ++i) {
    const std::string cart = CartKey(i);
    keys_of(cart).ForEachField(cart, Kind::kSet, [&](std::string_view item, const Item&) {
      carts[cart].insert(cart + " " + std::string(item));
    });
    const std::string counter = CounterKey(i);
    const int64_t shown = std::stoll(keys_of(counter).Get(counter).value_or("0"));
    const auto counted = counted_.find(counter);
    const auto tried = tried_.find(counter);
    if (counted != counted_.end() && shown < counted->second) return counter + " lost increments";
    if (shown > (tried == tried_.end() ? 0 : tried->second)) return counter + " counted too much";
  }
  for (const std::string& item : added_) {
    const std::string cart = item.substr(0, item.find(' '));
    if (!touched_.contains(item) && !carts[cart].contains(item)) return "lost " + item;
  }
  for (const std::string& item : removed_) {
    const std::string cart = item.substr(0, item.find(' '));
    if (carts[cart].contains(item)) return "came back: " + item;
  }
  return {};
}

}  // namespace torc::available::sim
