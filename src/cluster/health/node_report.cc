#include "cluster/health/node_report.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/key_slot.h"
#include "cluster/raft/generation.h"
#include "cluster/topology/topology_state.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {
namespace {

constexpr size_t kReportedGroupsMax = kSlotCount + 1;
constexpr uint8_t kReportIsWhole = 1;
constexpr uint8_t kReportIsDamaged = 2;
constexpr uint8_t kReportIsDiskless = 4;
constexpr uint8_t kReportHealsEmpty = 8;
constexpr uint8_t kReportHealsFromCopy = 16;
constexpr uint8_t kReportStoreTroubles = kTierTakesNoKeys | kIndexBuildStalls;
constexpr uint8_t kReportIsFenced = 128;
constexpr uint8_t kLoadEvicts = 1;
constexpr uint8_t kLoadBalances = 2;
constexpr uint8_t kLoadIsMoving = 4;

template <typename Item, typename WriteItem>
void WriteList(const std::vector<Item>& items, ByteWriter* writer, const WriteItem& write) {
  writer->Varint(items.size());
  for (const Item& item : items) write(item, writer);
}

template <typename ReadItem>
auto ReadList(ByteReader* reader, size_t count_max, const ReadItem& read) {
  std::vector<decltype(read(reader))> items;
  const uint64_t count = reader->Varint();
  if (count > count_max) reader->Invalidate();
  for (uint64_t i = 0; i < count && reader->ok(); ++i) items.push_back(read(reader));
  return items;
}

void WriteReportedGroup(GroupId group, ByteWriter* writer) {
  writer->Varint(group == kTopologyGroup ? kSlotCount : group.value());
}

GroupId ReadReportedGroup(ByteReader* reader) {
  const uint64_t number = reader->VarintUpTo(kSlotCount);
  return number == kSlotCount ? kTopologyGroup : GroupId(static_cast<uint32_t>(number));
}

void WriteReportedNode(NodeId node, ByteWriter* writer) {
  writer->U64(node.value());
}

NodeId ReadReportedNode(ByteReader* reader) {
  return NodeId(reader->U64());
}

void WriteUnserved(const UnservedGroup& unserved, ByteWriter* writer) {
  WriteReportedGroup(unserved.group, writer);
  writer->Varint(unserved.generation);
  writer->Varint(static_cast<uint64_t>(unserved.copy));
  writer->Varint(unserved.last_term.value());
  writer->Varint(unserved.last_index.value());
}

UnservedGroup ReadUnserved(ByteReader* reader) {
  UnservedGroup unserved{.group = ReadReportedGroup(reader)};
  unserved.generation = reader->VarintUpTo(kGenerationMax);
  unserved.copy = static_cast<UnservedGroup::Copy>(
      reader->VarintUpTo(static_cast<uint64_t>(UnservedGroup::Copy::kDamaged)));
  unserved.last_term = Term(reader->Varint());
  unserved.last_index = LogIndex(reader->Varint());
  return unserved;
}

void WriteNodeLoad(const ReportedLoad& load, ByteWriter* writer) {
  writer->U8(static_cast<uint8_t>((load.evicts ? kLoadEvicts : 0) |
                                  (load.balances ? kLoadBalances : 0) |
                                  (load.is_moving ? kLoadIsMoving : 0)));
  writer->Varint(load.threads);
  writer->Varint(load.cpu_percent);
  writer->Varint(load.evictions_per_s);
  writer->Varint(load.limit_bytes);
  writer->Varint(load.used_bytes);
  writer->Varint(load.data_bytes);
}

ReportedLoad ReadNodeLoad(ByteReader* reader) {
  ReportedLoad load;
  const uint8_t flags = reader->U8();
  load.evicts = (flags & kLoadEvicts) != 0;
  load.balances = (flags & kLoadBalances) != 0;
  load.is_moving = (flags & kLoadIsMoving) != 0;
  load.threads = static_cast<uint32_t>(reader->VarintUpTo(ReportedLoad::kThreadsMax));
  if (load.threads == 0) reader->Invalidate();
  load.cpu_percent = static_cast<uint32_t>(reader->VarintUpTo(uint64_t{100} * load.threads));
  load.evictions_per_s = static_cast<uint32_t>(reader->VarintUpTo(UINT32_MAX));
  load.limit_bytes = reader->VarintUpTo(ReportedLoad::kBytesMax);
  load.used_bytes = reader->VarintUpTo(ReportedLoad::kBytesMax);
  load.data_bytes = reader->VarintUpTo(ReportedLoad::kBytesMax);
  return load;
}

NodeReport ReadNodeReport(ByteReader* reader) {
  NodeReport report;
  report.ailment =
      static_cast<Ailment>(reader->VarintUpTo(static_cast<uint64_t>(Ailment::kFailedDisk)));
  const uint8_t flags = reader->U8();
  report.is_whole = (flags & kReportIsWhole) != 0;
  report.is_damaged = (flags & kReportIsDamaged) != 0;
  report.is_diskless = (flags & kReportIsDiskless) != 0;
  report.is_fenced = (flags & kReportIsFenced) != 0;
  if ((flags & kReportHealsFromCopy) != 0) report.on_quorum_loss = OnQuorumLoss::kBestCopy;
  if ((flags & kReportHealsEmpty) != 0) report.on_quorum_loss = OnQuorumLoss::kEmpty;
  report.store_troubles = flags & kReportStoreTroubles;
  report.safe = ReadList(reader, kReportedGroupsMax, ReadReportedGroup);
  report.at_risk = ReadList(reader, kReportedGroupsMax, ReadReportedGroup);
  report.voters = ReadList(reader, TopologyState::kNodesMax, ReadReportedNode);
  report.needed = ReadList(reader, TopologyState::kNodesMax, ReadReportedNode);
  report.unserved = ReadList(reader, kReportedGroupsMax, ReadUnserved);
  if (!std::ranges::is_sorted(report.unserved, {}, &UnservedGroup::group)) reader->Invalidate();
  if (reader->remaining() > 0) report.epoch = Epoch(reader->Varint());
  if (reader->remaining() > 0) report.load = ReadNodeLoad(reader);
  if (reader->remaining() == 0) return report;
  report.faulty = ReadList(reader, kReportedGroupsMax, [](ByteReader* from) {
    return FaultyCopy{ReadReportedGroup(from), from->Varint()};
  });
  if (!std::ranges::is_sorted(report.faulty)) reader->Invalidate();
  return report;
}

}  // namespace

const UnservedGroup* FindUnserved(const NodeReport& report, GroupId group) {
  const auto found = std::ranges::lower_bound(report.unserved, group, {}, &UnservedGroup::group);
  return found == report.unserved.end() || found->group != group ? nullptr : &*found;
}

void EncodeReport(const ReportMessage& message, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(PayloadContent::kReport));
  for (const ReportStamp& stamp : {message.own, message.held}) {
    writer.U64(stamp.run);
    writer.Varint(stamp.number);
  }
  if (!message.report.has_value()) return;
  const NodeReport& report = *message.report;
  writer.Varint(static_cast<uint64_t>(report.ailment));
  writer.U8(static_cast<uint8_t>(
      (report.is_whole ? kReportIsWhole : 0) | (report.is_damaged ? kReportIsDamaged : 0) |
      (report.is_diskless ? kReportIsDiskless : 0) | report.store_troubles |
      (report.is_fenced ? kReportIsFenced : 0) |
      (report.on_quorum_loss == OnQuorumLoss::kEmpty ? kReportHealsEmpty : 0) |
      (report.on_quorum_loss == OnQuorumLoss::kBestCopy ? kReportHealsFromCopy : 0)));
  WriteList(report.safe, &writer, WriteReportedGroup);
  WriteList(report.at_risk, &writer, WriteReportedGroup);
  WriteList(report.voters, &writer, WriteReportedNode);
  WriteList(report.needed, &writer, WriteReportedNode);
  WriteList(report.unserved, &writer, WriteUnserved);
  const bool has_load = report.load.has_value() || !report.faulty.empty();
  if (report.epoch > Epoch(0) || has_load) writer.Varint(report.epoch.value());
  if (has_load) WriteNodeLoad(report.load.value_or(ReportedLoad()), &writer);
  if (report.faulty.empty()) return;
  WriteList(report.faulty, &writer, [](const FaultyCopy& copy, ByteWriter* to) {
    WriteReportedGroup(copy.group, to);
    to->Varint(copy.birth);
  });
}

std::optional<ReportMessage> DecodeReport(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != static_cast<uint8_t>(PayloadContent::kReport)) return std::nullopt;
  ReportMessage message;
  for (ReportStamp* stamp : {&message.own, &message.held}) {
    stamp->run = reader.U64();
    stamp->number = reader.Varint();
  }
  if (reader.remaining() > 0) message.report = ReadNodeReport(&reader);
  // Trailing bytes are ignored: later releases may add fields.
  if (!reader.ok() || message.own.run == 0) return std::nullopt;
  return message;
}

void EncodeRecoveryOrders(const std::vector<RecoveryOrder>& orders, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(PayloadContent::kRecoveryOrders));
  WriteList(orders, &writer, [](const RecoveryOrder& order, ByteWriter* to) {
    WriteUnserved(order.from, to);
    to->Varint(order.generation);
  });
  if (std::ranges::none_of(orders, &RecoveryOrder::drops_copy)) return;
  for (const RecoveryOrder& order : orders) writer.U8(order.drops_copy ? 1 : 0);
}

std::optional<std::vector<RecoveryOrder>> DecodeRecoveryOrders(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != static_cast<uint8_t>(PayloadContent::kRecoveryOrders)) return std::nullopt;
  auto orders = ReadList(&reader, kReportedGroupsMax, [](ByteReader* from) {
    const RecoveryOrder order{ReadUnserved(from), from->VarintUpTo(kGenerationMax)};
    if (order.generation <= order.from.generation) from->Invalidate();
    return order;
  });
  if (reader.remaining() > 0) {
    for (RecoveryOrder& order : orders) order.drops_copy = reader.VarintUpTo(1) == 1;
  }
  if (!reader.done()) return std::nullopt;
  return orders;
}

}  // namespace torc::cluster
