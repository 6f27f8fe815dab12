#include "node/txn/scratch.h"

#include "base/check.h"
#include "base/log.h"

namespace torc::cluster {
namespace {

constexpr size_t kKeptReplyBytesMax = size_t{64} << 10;

void ClearReplies(Session* session) {
  Buffer& replies = session->replies.bytes();
  replies.size() > kKeptReplyBytesMax ? replies.Release() : replies.Clear();
}

}  // namespace

EffectReplayer::EffectReplayer(Shard* shard) : shard_(shard) {
  session_.internal = true;
  session_.standalone = true;
  session_.cluster = std::make_unique<ClusterSession>(0, 0);  // commands tell a copy by it
}

std::string_view EffectReplayer::Apply(DbIndex db, Argv argv) {
  const Services& services = shard_->services();
  const Command* const command = CommandOf(*services.process->commands, argv);
  TORC_CHECK(command != nullptr, "an effect is a command");
  ClearReplies(&session_);
  session_.db = db;
  // The events are those of the command that had the effect.
  const bool announced = services.feed->announce_new_keys();
  services.feed->set_announce_new_keys(false);
  const uint64_t changes = RunHandler(services, session_, *command, argv, UnixMs(1));
  services.feed->set_announce_new_keys(announced);
  if (db != kSystemDb) services.keyspace->stats().changes += changes;
  const std::string_view reply = session_.replies.bytes().view();
  if (reply.starts_with('-')) {
    Log(LogLevel::kWarning, "A transaction's effect failed here: %.*s",
        static_cast<int>(std::min<size_t>(reply.size(), 200)), reply.data());
    TORC_CHECK(false, "what was done to a copy of a locked key can be done to the key");
  }
  return reply;
}

Scratch::Scratch(const ShardGroupsParts& parts)
    : options_(parts.options),
      served_(parts.shard),
      shard_(parts.options, parts.commands, parts.types, parts.config, parts.clock) {
  shard_.eviction().Suspend(true);
  shard_.services().stats->track_latency = false;
  shard_.services().slowlog = shard_.services().large_requests = shard_.services().large_replies =
      &no_log_;
  shard_.keyspace().pools().StandInFor(&parts.shard->keyspace().pools());
  shard_.keyspace().pools().ForgoFills();
  shard_.keyspace().packing().Forgo();
  shard_.keyspace().pools().workload().ReportTo(&parts.shard->keyspace().pools().workload(),
                                                Workload::Reads::kAlsoByKey);
  shard_.services().cluster_version = parts.shard->services().cluster_version;
  shard_.feed().Add(this);
  session_.standalone = true;
  session_.transaction = std::make_unique<Transaction>();  // nothing waits
  shard_.services().process->latency = nullptr;  // the node's monitor belongs to its first shard
  // All shards of a node begin with one seed, but SPOP must not repeat itself on each.
  keyspace().rng() = Rng(parts.shard->keyspace().rng().Next() + parts.shard->index());
}

Scratch::~Scratch() {
  shard_.feed().Remove(this);
}

void Scratch::Begin(UnixMs now) {
  now_ = now;
  shard_.eviction().budget().set_limit_bytes(served_->eviction().budget().limit_bytes());
  keyspace().SetNow(now, ClockKindOf(options_->eviction.policy));
}

void Scratch::Remove(const Key& key) {
  const KeyRef ref = keyspace().Ref(key.second);
  if (const auto found = keyspace().Peek(key.first, ref)) keyspace().Remove(key.first, ref, found);
  keyspace().usage().EndWrites();
}

void Scratch::Swap(DbIndex a, DbIndex b, PartitionId partition) {
  keyspace().partitions().Swap(a, b, partition);
  for (const auto& [db, key] : std::exchange(keys_, {})) {
    keys_.emplace(db == a ? b : db == b ? a : db, key);
  }
}

void Scratch::End() {
  for (const Key& key : keys_) Remove(key);
  keys_.clear();
  keyspace().graveyard().Reclaim(SIZE_MAX);
}

Scratch::Result Scratch::Run(const Command& command, const Step& step, const AclUser* user) {
  session_.user = user;
  session_.db = step.db;
  session_.protocol = step.protocol;
  session_.no_touch = step.no_touch;
  session_.reply_limit = {.bytes_max = kTxnBytesMax};
  session_.in_script = step.is_nested;
  session_.script_caller = step.is_nested ? &session_ : nullptr;
  const std::vector<std::string_view> argv = ViewsOf(step.args);
  ChangeRecord none;
  ReplyWriter reply(&session_.replies.bytes(), session_.protocol);
  CommandContext outer(command, argv, session_, reply, now_, shard_.services(), &none);
  result_ = {};
  shard_.BeginBatch();
  shard_.dispatcher().RunForScript(outer, session_, command, argv);
  result_.reply = session_.replies.bytes().view();
  result_.is_reply_too_large = session_.reply_limit.is_exceeded;
  ClearReplies(&session_);
  return std::move(result_);
}

std::string_view Scratch::Replay(DbIndex db, Argv argv) {
  return replayer_.Apply(db, argv);
}

void Scratch::OnEffect(const Effect& effect) {
  KeptEffect& kept = result_.effects.emplace_back();
  kept.db = effect.db;
  kept.args.assign(effect.args.begin(), effect.args.end());
  for (const KeyEvent& event : effect.events) {
    kept.events.push_back({event.event_class, std::string(event.name), std::string(event.key),
                           event.db, Words(event.parts.begin(), event.parts.end())});
  }
  result_.causes.push_back(effect.cause);
}

}  // namespace torc::cluster
