#include "types/search/vectors/graph_backlog.h"

#include "store/keyspace.h"
#include "types/search/indexes.h"

namespace torc {

GraphBacklog& GraphBacklog::Of(const Services& services, const Keyspace& owner) {
  return Indexes::Of(services).backlog(owner.shard_index());
}

void GraphBacklog::Add(DbIndex db, std::string_view key, Slice slice) {
  if (keys_.size() < kKeysMax) keys_.try_emplace({db, std::string(key)}, slice);
}

bool GraphBacklog::Work(Keyspace& keyspace) {
  if (keys_.empty()) return false;
  auto next = keys_.upper_bound(last_);
  if (next == keys_.end()) next = keys_.begin();
  last_ = next->first;
  const KeyRef key = keyspace.Ref(last_.second);
  // A search that has yielded is in the middle of the graph.
  if (keyspace.locks().IsLocked(key.hash)) return ++locked_in_a_row_ < keys_.size();
  locked_in_a_row_ = 0;
  Entry* const entry = PeekInMemory(keyspace, last_.first, key).entry;
  if (entry == nullptr || !next->second(*entry)) keys_.erase(next);
  return !keys_.empty();
}

}  // namespace torc
