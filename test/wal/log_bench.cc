#include "wal/log_bench.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace torc::cluster {

Status StoreSink::OnClear(GroupId group) {
  stores[group].clear();
  return Status::Ok();
}
Status StoreSink::OnState(GroupId group, std::string_view bytes) {
  stores[group].push_back("state " + std::string(bytes));
  return Status::Ok();
}
Status StoreSink::OnInstall(GroupId group, const Checkpoint& checkpoint) {
  stores[group].push_back("at " + std::to_string(checkpoint.index.value()));
  return Status::Ok();
}
Status StoreSink::OnEntry(GroupId group, LogIndex index, const LogEntry& entry) {
  stores[group].push_back(std::to_string(index.value()) + " " + std::string(entry.payload));
  return Status::Ok();
}

void Model::Apply(const Write& write) {
  Recovered& state = groups[write.group];
  std::vector<std::string>& store = stores[write.group];
  StoreSink sink;
  if (write.kind == Write::Kind::kCheckpoint) {
    for (const LogEntry& entry : state.entries) {
      const LogIndex index = state.checkpoint.index + 1 + sink.stores[write.group].size();
      if (index > write.checkpoint.index) break;
      (void)sink.OnEntry(write.group, index, entry);
    }
    std::ranges::copy(sink.stores[write.group], std::back_inserter(store));
  } else if (write.kind == Write::Kind::kInstall) {
    for (const std::string& bytes : receiving[write.group]) (void)sink.OnState(write.group, bytes);
    (void)sink.OnInstall(write.group, write.checkpoint);
    store = sink.stores[write.group];
  }
  const bool begins = write.kind == Write::Kind::kBirth || write.kind == Write::Kind::kRetire;
  if (begins) store.clear();
  if (begins || write.kind == Write::Kind::kInstall) receiving.erase(write.group);
  ApplyWrite(write, &state);
}

void CheckSame(const Model& model, const RecoveredLog& recovered, const Stores& stores) {
  REQUIRE(recovered.groups.size() == model.groups.size());
  auto expected = model.groups.begin();
  for (const GroupState& group : recovered.groups) {
    CAPTURE(group.group.value());
    REQUIRE(group.group == expected->first);
    const Recovered& state = expected->second;
    CHECK(group.state.self == state.self);
    CHECK(group.state.term == state.term);
    CHECK(group.state.vote == state.vote);
    CHECK(group.state.checkpoint == state.checkpoint);
    CHECK(group.state.entries == state.entries);
    CHECK(group.state.retired == state.retired);
    const auto store = stores.find(group.group);
    const auto& found = store == stores.end() ? std::vector<std::string>() : store->second;
    const auto wanted = model.stores.find(group.group);
    CHECK(found == (wanted == model.stores.end() ? std::vector<std::string>() : wanted->second));
    ++expected;
  }
}

LogEntry RandomHistory::RandomEntry(Term term) {
  LogEntry entry;
  entry.term = term;
  entry.epoch = Epoch(rng_->Below(300));
  if (rng_->Below(10) == 0) {
    entry.kind = LogEntry::Kind::kMembership;
    entry.payload = EncodeMembership(RandomCheckpoint({}, {}).membership);
  } else {
    entry.payload = std::string(rng_->Below(30), static_cast<char>('a' + rng_->Below(26)));
  }
  return entry;
}

Checkpoint RandomHistory::RandomCheckpoint(LogIndex index, Term term) {
  Checkpoint checkpoint{index, term, {}};
  checkpoint.membership.version = rng_->Below(1000);
  for (uint64_t i = rng_->Below(3); i > 0; --i) {
    checkpoint.membership.voters.push_back({NodeId(i), Incarnation(rng_->Next()), i});
  }
  return checkpoint;
}

Write RandomHistory::Next(GroupId group) {
  Recovered& state = model.groups[group];
  Write write;
  write.group = group;
  write.seq = ++seqs_[group];
  write.self = state.self;
  write.term = state.term;
  write.vote = state.vote;
  const bool begins = state.retired || state.self.node == NodeId();
  const uint64_t draw = begins ? 99 : rng_->Below(100);
  const LogIndex floor = std::max(committed[group], state.checkpoint.index);
  if (draw < 15) {
    write.kind = Write::Kind::kVote;
    write.term += 1;
    write.vote.reset();
    if (rng_->Below(2) == 0) write.vote = Member{NodeId(rng_->Below(5)), Incarnation(1), 0};
  } else if (draw < 75) {
    write.kind = Write::Kind::kEntries;
    write.first = floor + 1 + rng_->Below(state.last_index() - floor + 1);
    // Some of what a checkpoint covers already may come again.
    if (rng_->Below(8) == 0 && write.first > LogIndex(1))
      write.first = LogIndex(write.first - LogIndex(1));
    for (uint64_t i = rng_->Below(4) + 1; i > 0; --i) {
      write.entries.push_back(RandomEntry(state.term));
    }
    if (write.first <= floor) write.first = floor + 1;
  } else if (draw < 90) {
    write.kind = Write::Kind::kCheckpoint;
    const LogIndex index = state.checkpoint.index + rng_->Below(state.entries.size() + 1);
    write.checkpoint = RandomCheckpoint(index, state.term);
  } else if (draw < 95) {
    write.kind = Write::Kind::kInstall;
    write.checkpoint = RandomCheckpoint(state.last_index() + rng_->Below(10), state.term);
  } else if (draw < 97) {
    write.kind = Write::Kind::kRetire;
  } else {
    write.kind = Write::Kind::kBirth;
    write.self = {NodeId(7), Incarnation(3), state.self.birth + 1};
  }
  if (write.kind >= Write::Kind::kInstall) committed[group] = LogIndex(0);
  return write;
}

std::vector<Write> RandomHistory::Turn() {
  std::vector<Write> writes;
  for (uint64_t i = rng_->Below(5) + 1; i > 0; --i) {
    writes.push_back(Next(GroupId(static_cast<uint32_t>(rng_->Below(group_count_)))));
    model.Apply(writes.back());
  }
  return writes;
}

RecoveredLog LogBench::Start(const Model* expected) {
  options.log_id += 1;
  log = std::make_unique<WriteAheadLog>(
      &disk, &queue, &queue, options, [this](std::span<const KeptWrite> writes, Durability level) {
        for (const KeptWrite& write : writes) kept.emplace_back(write, level);
      });
  const Status opened = log->Open();
  REQUIRE_MESSAGE(opened.ok(), opened.message());
  StoreSink sink(log->base().has_value() ? bases.at(log->base()->name) : Stores());
  auto recovered = log->Recover(&sink);
  REQUIRE_MESSAGE(recovered.ok(), recovered.status().message());
  if (expected != nullptr) CheckSame(*expected, *recovered, sink.stores);
  return std::move(recovered).value();
}

}  // namespace torc::cluster
