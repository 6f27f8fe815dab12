#include <doctest/doctest.h>

#include <string>

#include "base/key_slot.h"
#include "node/wire/messages.h"

namespace torc::cluster {
namespace {

TEST_CASE("a node's load survives its bytes, and is refused beyond its limits") {
  const LoadDetail::Partition last{PartitionId(kSlotCount - 1), LoadDetail::kCpuUsMax,
                                   LoadDetail::kBytesMax};
  const LoadDetail most{true, LoadDetail::kCpuUsMax, {{PartitionId(0), 1, 2}, last}};
  const std::string bytes = EncodeLoadDetail(most);
  CHECK(DecodeLoadDetail(bytes) == most);
  CHECK(!DecodeLoadDetail(bytes.substr(0, bytes.size() - 1)).has_value());
  CHECK(!IsLoadQuestion(bytes));
  CHECK(IsLoadQuestion(EncodeLoadQuestion()));
  for (const LoadDetail& wrong :
       {LoadDetail{.other_cpu_us = LoadDetail::kCpuUsMax + 1},
        LoadDetail{.partitions = {last, last}},
        LoadDetail{.partitions = {{.id = PartitionId(kSlotCount)}}},
        LoadDetail{.partitions = {{.cpu_us = LoadDetail::kCpuUsMax + 1}}},
        LoadDetail{.partitions = {{.bytes = LoadDetail::kBytesMax + 1}}}}) {
    CHECK(!DecodeLoadDetail(EncodeLoadDetail(wrong)).has_value());
  }
}

}  // namespace
}  // namespace torc::cluster
