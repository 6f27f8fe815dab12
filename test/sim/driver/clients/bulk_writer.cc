#include "sim/driver/clients/bulk_writer.h"

#include "node/wire/unit_codec.h"
#include "sim/driver/clients/client_call.h"

namespace torc::cluster::sim {
namespace {

constexpr size_t kBulkTags = 4;
constexpr size_t kBurstCommands = 60;
constexpr int64_t kBetweenCallsUsMax = 100'000;

}  // namespace

// Of each tag a counter, a large value and a stream.
std::vector<std::string> BulkWriter::Keys() {
  std::vector<std::string> keys;
  for (size_t tag = 0; tag < kBulkTags; ++tag) {
    for (const char* name : {"}count", "}large", "}stream"})
      keys.push_back("{" + std::to_string(tag) + name);
  }
  return keys;
}

void BulkWriter::Start(double large_share) {
  world_->After(world_->rng.Between(1, kBetweenCallsUsMax), [this, large_share] {
    if (is_stopped_) return;
    Write(large_share);
    Start(large_share);
  });
}

// It asks every node, and those that do not lead refuse.
void BulkWriter::Write(double large_share) {
  Rng& rng = world_->rng;
  const bool is_large = rng.Chance(large_share);
  const size_t first_key = 3 * rng.Below(kBulkTags);
  const std::string key = Keys()[first_key + (is_large ? 1 : 0)];
  ClientCall call;
  if (is_large) {
    const std::string value(kWholeUnitBytesMax + 1, static_cast<char>('a' + rng.Below(26)));
    call.commands.push_back({"SETRANGE", key, std::to_string(rng.Below(1000)), value});
  } else {
    call.commands.assign(kBurstCommands, {"INCR", key});
    const std::string stream = Keys()[first_key + 2];
    call.commands.push_back({"XADD", stream, "*", "field", "value"});
    call.commands.push_back({"XGROUP", "CREATE", stream, "group", "0"});
    call.commands.push_back(
        {"XREADGROUP", "GROUP", "group", "reader", "NOACK", "STREAMS", stream, ">"});
  }
  for (size_t i = 0; i < world_->machines.size(); ++i) Call(world_, i, call);
}

}  // namespace torc::cluster::sim
