#include "loop/shard/shard_threads.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "host/usable_cores.h"
#include "net/thread_start.h"

namespace torc {
namespace {

constexpr int kPartitionsPerShard = 16;

}  // namespace

int PartitionCountFor(int64_t threads) {
  return threads <= 1 ? 1 : static_cast<int>(threads) * kPartitionsPerShard;
}

std::vector<std::unique_ptr<AllClients>> ShareClients(std::span<ShardLoop* const> loops) {
  std::vector<ClientTable*> tables;
  for (ShardLoop* loop : loops) tables.push_back(&loop->clients());
  std::vector<std::unique_ptr<AllClients>> directories;
  for (ShardLoop* loop : loops) {
    directories.push_back(std::make_unique<AllClients>(tables, loop->shard().index()));
    loop->shard().services().clients = directories.back().get();
  }
  return directories;
}

ShardThreads::ShardThreads(const Parts& parts)
    : pool_(parts.count, parts.spins),
      first_loop_(parts.first_loop),
      pins_(parts.options->pin_threads) {}

StatusOr<std::unique_ptr<ShardThreads>> ShardThreads::Create(const Parts& parts) {
  std::unique_ptr<ShardThreads> out(new ShardThreads(parts));
  ShardPool& group = out->pool_;
  group.exchanges.resize(parts.count);
  group.shards.push_back(parts.first_shard);
  group.loops.push_back(parts.first_loop);
  for (size_t i = 1; i < parts.count; ++i) {
    auto loop = parts.new_loop(i);
    if (!loop.ok()) return loop.status();
    Member& member = out->members_.emplace_back();
    member.loop = std::move(loop).value();
    member.shard = std::make_unique<Shard>(parts.engine_options, parts.commands, parts.types,
                                           parts.config, parts.clock, parts.first_shard);
    member.shard_loop =
        std::make_unique<ShardLoop>(member.loop.get(), member.shard.get(), parts.options);
    group.shards.push_back(member.shard.get());
    group.loops.push_back(member.shard_loop.get());
  }
  parts.first_shard->DealPartitions();
  for (ShardLoop* loop : group.loops) loop->Join(&group);
  return out;
}

ShardThreads::~ShardThreads() {
  Stop();
  first_loop_->Part();
  while (!members_.empty()) members_.pop_back();
}

void ShardThreads::Start() {
  pool_.shards[0]->SetExclusive(false);
  for (size_t i = 0; i < members_.size(); ++i) {
    members_[i].thread = std::thread([this, i] {
      BeginThread(Format("torc-shard-%zu", i + 1).c_str());
      if (pins_) PinToCore(i + 1);
      members_[i].shard_loop->Run();
    });
  }
}

void ShardThreads::Stop() {
  for (Member& member : members_) {
    if (member.thread.joinable()) member.loop->RequestStop();
  }
  for (Member& member : members_) {
    if (member.thread.joinable()) member.thread.join();
  }
  pool_.shards[0]->SetExclusive(true);
}

void ShardThreads::Hand(size_t shard, Stream stream, ClientId id, const TlsContext* tls,
                        ClientProtocol protocol) {
  ShardLoop* const to = pool_.loops[shard];
  stream.MoveTo(&to->loop(), [to, id, tls, protocol](Stream moved) {
    if (tls != nullptr) moved.StartTls(*tls);
    to->Serve(std::move(moved), id, protocol);
  });
}

}  // namespace torc
