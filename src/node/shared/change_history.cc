#include "node/shared/change_history.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/key_slot.h"
#include "base/parse_hex.h"
#include "base/text.h"
#include "node/wire/call_keys.h"
#include "node/wire/record_keys.h"

namespace torc::cluster {
namespace {

// Memory overhead per unit, in addition to its bytes.
constexpr size_t kKeptUnitBytes = 64;
// Units per partition and call, so that other partitions get their turn and the lock is held
// briefly.
constexpr size_t kUnitsAtOnce = 1000;
constexpr size_t kAvailableUnitsAtOnce = 10'000;
// A call ends after examining this many bytes, whether or not the client wanted them.
constexpr size_t kReadBytesMax = size_t{8} << 20;
// In an encoded place, tells a mark of definitions from that of a node.
constexpr uint64_t kDefinitionMarkBit = uint64_t{1} << 63;

}  // namespace

// --- Recording

void ChangeHistory::Configure(uint64_t cluster_id, size_t bytes_max) {
  if (cluster_id == cluster_id_ && bytes_max == bytes_max_) return;
  const std::lock_guard lock(mutex_);
  cluster_id_ = cluster_id;
  bytes_max_ = bytes_max;
  Trim();
  if (is_on() == partitions_.empty()) {
    partitions_ = std::vector<Partition>(is_on() ? partition_count_ + 1 : 0);
    order_.clear();
    ++life_;
  }
}

void ChangeHistory::NameProcess(NodeId node, uint64_t life) {
  const std::lock_guard lock(mutex_);
  node_ = node;
  life_ = Term(life >> 1);
}

void ChangeHistory::AddAvailable(std::span<const SharedBytes> units) {
  const std::lock_guard lock(mutex_);
  if (!is_on()) return;
  Partition& own = partitions_.back();
  for (const SharedBytes& unit : units) {
    size_bytes_ += unit.size() + kKeptUnitBytes;
    own.units.push_back({{++own.seen, life_}, unit});
    order_.emplace_back(static_cast<uint16_t>(partition_count_));
  }
  Trim();
}

void ChangeHistory::Restart(Partition* partition, Mark from) {
  for (const Unit& unit : partition->units) size_bytes_ -= unit.bytes.size();
  partition->forgotten += partition->units.size();
  partition->units.clear();
  partition->from = from;
  partition->seen = from.index;
  partition->is_in_unit = false;
}

void ChangeHistory::Add(PartitionId id, LogIndex index, const LogEntry& entry) {
  Partition& partition = partitions_[id.value()];
  partition.seen = index;
  SharedBytes bytes;
  if (entry.kind == LogEntry::Kind::kEffects) {
    const bool goes_on = IsLaterPart(entry.payload);
    if (goes_on && !partition.is_in_unit) return Restart(&partition, {index, entry.term});
    const std::optional<std::string_view> unit = partition.parts.Add(entry.payload);
    partition.is_in_unit = !unit.has_value();
    if (unit) bytes = goes_on ? SharedBytes(*unit) : entry.payload;
    if (unit) partition.parts.Clear();
  }
  if (bytes.empty() && entry.term == partition.last().term) return;
  size_bytes_ += bytes.size() + kKeptUnitBytes;
  partition.units.push_back({{index, entry.term}, std::move(bytes)});
  order_.push_back(id);
  Trim();
}

void ChangeHistory::Trim() {
  for (; size_bytes_ > bytes_max_; order_.pop_front()) {
    Partition& partition = partitions_[order_.front().value()];
    size_bytes_ -= kKeptUnitBytes;
    if (partition.forgotten > 0) {
      --partition.forgotten;
      continue;
    }
    size_bytes_ -= partition.units.front().bytes.size();
    partition.from = partition.units.front().mark;
    partition.units.pop_front();
  }
}

void ChangeHistory::Follow(PartitionId id, const Replica* replica) {
  if (!is_on()) return;
  Partition& partition = partitions_[id.value()];
  const bool has_copy = replica != nullptr && !IsWitness(*replica);
  Hold(id, has_copy && replica->membership().IsVoter(replica->self()));
  if (!has_copy) return;
  const std::lock_guard lock(mutex_);
  const ReplicatedLog& log = replica->log();
  if (!partition.from || log.base_index() > partition.seen) {
    Restart(&partition, {log.base_index(), log.TermAt(log.base_index())});
  }
  for (LogIndex i = partition.seen + 1; i <= replica->committed(); ++i) Add(id, i, log.At(i));
}

void ChangeHistory::Hold(PartitionId id, bool is_held) {
  Partition& partition = partitions_[id.value()];
  if (is_held == partition.is_held) return;
  const std::lock_guard lock(mutex_);
  partition.is_held = is_held;
}

void ChangeHistory::Recover(PartitionId id, LogIndex index, const LogEntry& entry) {
  if (!is_on()) return;
  const std::lock_guard lock(mutex_);
  Partition& partition = partitions_[id.value()];
  // The term of the preceding entry is unknown.
  if (!partition.from || index != partition.seen + 1) Restart(&partition, {index - 1, Term()});
  Add(id, index, entry);
}

size_t ChangeHistory::size_bytes() const {
  const std::lock_guard lock(mutex_);
  return size_bytes_ + definitions_.size_bytes();
}

// --- Reading

bool ChangeHistory::Collect(const Partition& partition, std::optional<Mark>* mark,
                            std::vector<Unit>* units) {
  if (!partition.from) return true;
  if (!mark->has_value()) {
    if (partition.is_held) *mark = partition.end();
    return true;
  }
  const auto [index, term] = **mark;
  // If the partition has moved away, its current owners report any gap.
  if (index < partition.from->index) return !partition.is_held;
  const auto next = std::ranges::upper_bound(partition.units, index, {},
                                             [](const Unit& unit) { return unit.mark.index; });
  // After --unsafe-recover the same indexes hold different entries.
  const Term own = next == partition.units.begin() ? partition.from->term : (next - 1)->mark.term;
  const bool is_other = index <= partition.seen ? own != term : own > term;
  if (is_other && own != Term() && term != Term()) return !partition.is_held;
  const auto count = std::min<ptrdiff_t>(partition.units.end() - next, kUnitsAtOnce);
  units->insert(units->end(), next, next + count);
  const bool has_all = next + count == partition.units.end();
  if (has_all && partition.end().index > std::max(index, partition.last().index)) {
    units->push_back({partition.end(), {}});
  }
  return true;
}

bool ChangeHistory::CollectAvailable(Place* place, std::vector<Unit>* units) const {
  const Partition& own = partitions_.back();
  const Mark mark = place->nodes.try_emplace(node_, Mark{own.seen, life_}).first->second;
  if (mark.term != life_ || mark.index > own.seen || own.seen - mark.index > own.units.size())
    return false;
  size_t bytes = 0;
  for (auto at = own.units.end() - static_cast<ptrdiff_t>(own.seen - mark.index);
       at != own.units.end() && units->size() < kAvailableUnitsAtOnce && bytes < kReadBytesMax;
       ++at) {
    bytes += units->emplace_back(*at).bytes.size();
  }
  return true;
}

// One Read call's pass over the collected units.
class ChangeHistory::Reading {
 public:
  Reading(Place* place, const ChangeVisitor* visit) : place_(place), visit_(visit) {}

  bool wants_more() const { return wants_more_ && read_bytes_ < kReadBytesMax; }
  void Take(PartitionId id, std::vector<Unit> units) {
    Queue queue{.id = id, .units = std::move(units)};
    Advance(&queue);
    if (queue.next < queue.units.size()) waiting_.push_back(std::move(queue));
  }
  // Resumes the queues that wait for other partitions, until none can advance.
  void Finish() {
    for (bool has_moved = true; has_moved;) {
      has_moved = false;
      for (Queue& queue : waiting_) has_moved |= Advance(&queue);
    }
  }

 private:
  struct Queue {
    PartitionId id;
    std::vector<Unit> units;
    size_t next = 0;
    std::optional<TxnRecord> record{};  // of the next unit, while it waits
  };

  // A partition that the client does not follow blocks nothing.
  bool IsFollowed(const TxnPart& part) const {
    return part.partition.value() < place_->marks.size() &&
           place_->marks[part.partition.value()].has_value();
  }
  bool MustWait(const std::optional<TxnRecord>& record) const {
    return record.has_value() && std::ranges::any_of(record->parts, [this](const TxnPart& part) {
             if (!IsFollowed(part)) return false;
             const Mark& mark = *place_->marks[part.partition.value()];
             return std::pair(mark.term, mark.index) < std::pair(part.term, part.index);
           });
  }

  bool Advance(Queue* queue) {
    const size_t first = queue->next;
    while (queue->next < queue->units.size() && wants_more() && !MustWait(queue->record)) {
      const Unit& unit = queue->units[queue->next];
      if (!view_.Decode(unit.bytes)) view_.effects.clear();
      for (const UnitEffect& effect : view_.effects) {
        if (effect.db != kSystemDb || queue->record.has_value()) continue;
        queue->record = RecordWrittenBy(view_.Args(effect));
      }
      if (MustWait(queue->record)) break;
      TellUnit(queue->id, std::exchange(queue->record, {}).value_or(TxnRecord()));
      read_bytes_ += unit.bytes.size();
      place_->marks[queue->id.value()] = unit.mark;
      ++queue->next;
    }
    return queue->next > first;
  }

  void TellUnit(PartitionId id, const TxnRecord& record) {
    const bool was_told =
        record.primary.has_value() && !record.parts.empty() && IsFollowed(record.parts[0]);
    for (const UnitEffect& effect : view_.effects) {
      if (effect.db != kSystemDb && !was_told) Tell(id, effect.db, view_.Args(effect));
    }
    for (const TxnPart& part : record.parts) {
      if (!IsFollowed(part)) continue;
      for (const KeptEffect& effect : part.effects)
        Tell(part.partition, effect.db, ViewsOf(effect.args));
    }
  }

  void Tell(PartitionId id, DbIndex db, Argv args) {
    if (args.empty()) return;
    if (!IsOfWholePartition(args[0])) {
      wants_more_ = (*visit_)(db, args);
      return;
    }
    const SlotRun slots = SlotsOf(id, static_cast<int>(place_->marks.size()));
    const std::string first = std::to_string(slots.first);
    const std::string last = std::to_string(slots.end - 1);
    std::vector<std::string_view> words(args.begin(), args.end());
    words.insert(words.end(), {"SLOTS", first, last});
    wants_more_ = (*visit_)(db, words);
  }

  Place* place_;
  const ChangeVisitor* visit_;
  std::vector<Queue> waiting_;
  UnitView view_;
  size_t read_bytes_ = 0;
  bool wants_more_ = true;
};

ChangesRead ChangeHistory::Read(std::string* text, const ChangeVisitor& visit,
                                bool with_available) const {
  std::unique_lock lock(mutex_);
  if (!is_on()) return ChangesRead::kNotKept;
  if (cluster_id_ == 0) return ChangesRead::kNoCluster;
  std::optional<Place> place = Decode(*text);
  if (!place) return ChangesRead::kNoPlace;
  std::vector<Unit> available;
  if (with_available && !CollectAvailable(&*place, &available)) return ChangesRead::kGap;
  const NodeId node = node_;
  Reading reading(&*place, &visit);
  for (size_t i = 0; i < partition_count_ && reading.wants_more() && is_on(); ++i) {
    const PartitionId id(static_cast<uint16_t>(place->first));
    place->first = (place->first + 1) % partition_count_;
    std::vector<Unit> units;
    if (!Collect(partitions_[id.value()], &place->marks[id.value()], &units))
      return ChangesRead::kGap;
    if (units.empty()) continue;
    lock.unlock();
    reading.Take(id, std::move(units));
    lock.lock();
  }
  lock.unlock();
  reading.Finish();
  definitions_.Read(&place->definitions, visit);
  // At least one, so that busy strong keys do not keep them out.
  UnitView view;
  bool wants_more = reading.wants_more();
  for (const Unit& unit : available) {
    if (view.Decode(unit.bytes))
      wants_more &= visit(view.effects[0].db, view.Args(view.effects[0]));
    place->nodes[node] = unit.mark;
    if (!wants_more) break;
  }
  lock.lock();
  *text = Encode(*place);
  return ChangesRead::kOk;
}

// In hexadecimal: u64 cluster · varint first · for each partition varint index + 1, or 0 if it has
// no mark, and then varint term · for each node u64 id, u64 term, varint index · u32 CRC32C.
//
// Definitions stand among the nodes, with kDefinitionMarkBit in the term, so that a release which does
// not know them passes them on. Id 0 has the epoch as its index; the others are a name's and a text's hash.
std::string ChangeHistory::Encode(const Place& place) const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(cluster_id_);
  out.Varint(place.first);
  for (const std::optional<Mark>& mark : place.marks) {
    out.Varint(mark ? mark->index.value() + 1 : 0);
    if (mark) out.Varint(mark->term.value());
  }
  const auto write = [&out](uint64_t id, uint64_t term, uint64_t index) {
    out.U64(id);
    out.U64(term);
    out.Varint(index);
  };
  for (const auto& [node, mark] : place.nodes)
    write(node.value(), mark.term.value(), mark.index.value());
  if (place.definitions) {
    write(0, kDefinitionMarkBit, place.definitions->epoch.value());
    for (const auto& [name, text] : place.definitions->hashes)
      write(name, text | kDefinitionMarkBit, 0);
  }
  out.U32(Crc32c(0, bytes));
  return Hex(bytes);
}

std::optional<ChangeHistory::Place> ChangeHistory::Decode(std::string_view text) const {
  Place place{.marks = std::vector<std::optional<Mark>>(partition_count_)};
  if (text == "$") return place;
  const std::string bytes = ParseHexBytes(text).value_or("");
  ByteReader in(bytes);
  if (in.U64() != cluster_id_) return std::nullopt;
  place.first = in.Varint() % partition_count_;
  for (std::optional<Mark>& mark : place.marks) {
    if (const uint64_t behind = in.Varint()) mark = Mark{LogIndex(behind - 1), Term(in.Varint())};
  }
  while (in.ok() && in.remaining() > sizeof(uint32_t)) {
    const uint64_t id = in.U64();
    const uint64_t term = in.U64();
    const uint64_t index = in.Varint();
    if ((term & kDefinitionMarkBit) == 0) {
      place.nodes[NodeId(id)] = {LogIndex(index), Term(term)};
      continue;
    }
    if (!place.definitions) place.definitions = DefinitionHistory::Seen();
    if (id == 0) place.definitions->epoch = Epoch(index);
    if (id != 0) place.definitions->hashes[id] = term & ~kDefinitionMarkBit;
  }
  const uint32_t crc = Crc32c(0, std::string_view(bytes).substr(0, bytes.size() - in.remaining()));
  return in.U32() == crc && in.done() ? std::optional(std::move(place)) : std::nullopt;
}

}  // namespace torc::cluster
