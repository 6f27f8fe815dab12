#include "cluster/placement/placement_codec.h"

#include <algorithm>
#include <unordered_map>

#include "base/bytes.h"

namespace torc::cluster {
namespace {

using Numbers = std::unordered_map<NodeId, uint64_t>;

// Every node named in the table, ascending.
std::vector<NodeId> NamedNodes(const PlacementTable& table) {
  std::vector<NodeId> nodes;
  for (int p = 0; p < table.partition_count(); ++p) {
    for (const NodeId owner : table.owners(PartitionId(static_cast<uint16_t>(p)))) {
      nodes.push_back(owner);
    }
  }
  nodes.insert(nodes.end(), table.witnesses().begin(), table.witnesses().end());
  std::sort(nodes.begin(), nodes.end());
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

void WriteRuns(const PlacementTable& table, const Numbers& numbers, ByteWriter* writer) {
  const auto owners = [&](int partition) {
    return table.owners(PartitionId(static_cast<uint16_t>(partition)));
  };
  for (int first = 0; first < table.partition_count();) {
    int end = first + 1;
    while (end < table.partition_count() && std::ranges::equal(owners(first), owners(end))) ++end;
    writer->Varint(static_cast<uint64_t>(end - first));
    for (const NodeId owner : owners(first)) writer->Varint(numbers.at(owner));
    first = end;
  }
}

void WriteWitnesses(const std::vector<NodeId>& witnesses, const Numbers& numbers,
                    ByteWriter* writer) {
  for (size_t first = 0; first < witnesses.size();) {
    size_t end = first + 1;
    while (end < witnesses.size() && witnesses[end] == witnesses[first]) ++end;
    writer->Varint(end - first);
    writer->Varint(numbers.at(witnesses[first]));
    first = end;
  }
}

std::vector<NodeId> ReadNodes(ByteReader* reader) {
  const uint64_t count = reader->Varint();
  std::vector<NodeId> nodes;
  if (count > kPlacementNodesMax) reader->Invalidate();
  for (uint64_t i = 0; i < count && reader->ok(); ++i) {
    const NodeId node(reader->U64());
    if (node == NodeId() || (!nodes.empty() && node <= nodes.back())) reader->Invalidate();
    nodes.push_back(node);
  }
  return nodes;
}

// Reads one node, encoded as its index in `nodes`.
NodeId ReadOwner(const std::vector<NodeId>& nodes, ByteReader* reader) {
  const uint64_t number = reader->Varint();
  if (number < nodes.size()) return nodes[number];
  reader->Invalidate();
  return {};
}

// The owners of all partitions, one after another.
std::vector<NodeId> ReadRuns(uint64_t partitions, uint64_t copies, const std::vector<NodeId>& nodes,
                             ByteReader* reader) {
  std::vector<NodeId> owners;
  for (uint64_t read = 0; read < partitions && reader->ok();) {
    const uint64_t run = reader->Varint();
    std::vector<NodeId> group;
    for (uint64_t i = 0; i < copies && reader->ok(); ++i) {
      const NodeId owner = ReadOwner(nodes, reader);
      if (std::find(group.begin(), group.end(), owner) != group.end()) reader->Invalidate();
      group.push_back(owner);
    }
    if (run == 0 || run > partitions - read || !reader->ok()) {
      reader->Invalidate();
      break;
    }
    for (uint64_t i = 0; i < run; ++i) owners.insert(owners.end(), group.begin(), group.end());
    read += run;
  }
  return owners;
}

// Reads one witness per partition. A witness must not be an owner of its partition.
std::vector<NodeId> ReadWitnesses(const PlacementTable& table, const std::vector<NodeId>& nodes,
                                  ByteReader* reader) {
  std::vector<NodeId> witnesses;
  const auto partitions = static_cast<size_t>(table.partition_count());
  while (witnesses.size() < partitions && reader->ok()) {
    const uint64_t run = reader->Varint();
    const NodeId witness = ReadOwner(nodes, reader);
    if (run == 0 || run > partitions - witnesses.size()) reader->Invalidate();
    for (uint64_t i = 0; i < run && reader->ok(); ++i) {
      const PartitionId partition(static_cast<uint16_t>(witnesses.size()));
      if (Contains(table.owners(partition), witness)) reader->Invalidate();
      witnesses.push_back(witness);
    }
  }
  return witnesses;
}

}  // namespace

std::string EncodePlacement(const PlacementTable& table) {
  std::string bytes;
  ByteWriter writer(&bytes);
  const std::vector<NodeId> nodes = NamedNodes(table);
  Numbers numbers;
  writer.Varint(static_cast<uint64_t>(table.partition_count()));
  writer.Varint(static_cast<uint64_t>(table.copies()));
  writer.Varint(nodes.size());
  for (const NodeId node : nodes) {
    numbers.emplace(node, numbers.size());
    writer.U64(node.value());
  }
  WriteRuns(table, numbers, &writer);
  writer.Varint(0);  // unused
  // Witnesses come last, so servers without witness support can read tables that have none.
  WriteWitnesses(table.witnesses(), numbers, &writer);
  return bytes;
}

std::optional<PlacementTable> DecodePlacement(std::string_view bytes) {
  ByteReader reader(bytes);
  const uint64_t partitions = reader.Varint();
  const uint64_t copies = reader.Varint();
  if (partitions > kSlotCount || copies > kCopiesMax || (copies == 0) != (partitions == 0)) {
    return std::nullopt;
  }
  const std::vector<NodeId> nodes = ReadNodes(&reader);
  std::vector<NodeId> owners = ReadRuns(partitions, copies, nodes, &reader);
  if (reader.Varint() != 0 || !reader.ok()) return std::nullopt;
  PlacementTable table(static_cast<int>(partitions), static_cast<int>(copies), std::move(owners));
  if (reader.remaining() > 0) table.set_witnesses(ReadWitnesses(table, nodes, &reader));
  if (!reader.done()) return std::nullopt;
  return table;
}

}  // namespace torc::cluster
