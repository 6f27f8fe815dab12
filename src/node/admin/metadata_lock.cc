#include "node/admin/metadata_lock.h"

#include <algorithm>
#include <string>

#include "base/bytes.h"

namespace torc::cluster {
namespace {

constexpr const char* kMetadataLockName = "record/metadata-lock";
// A proposal is repeated for some seconds by itself, but may have been dropped.
constexpr int64_t kLockProposalUs = 2'000'000;

MetadataRecord MetadataLockIn(const TopologyState& topology) {
  return FindSharedText(topology, kMetadataLockName).value_or(MetadataRecord());
}

}  // namespace

MetadataLock::Queue MetadataLock::QueueOf(const MetadataRecord& record) {
  Queue queue;
  if (!record.text.has_value()) return queue;
  for (ByteReader reader(*record.text); reader.ok() && !reader.done();) {
    const Place place{NodeId(reader.U64()), reader.U64()};
    if (reader.ok()) queue.push_back(place);
  }
  return queue;
}

MetadataRecord MetadataLock::RecordOf(uint64_t version, const Queue& queue) {
  std::string text;
  ByteWriter writer(&text);
  for (const Place& place : queue) {
    writer.U64(place.node.value());
    writer.U64(place.ticket);
  }
  return {version, std::move(text)};
}

uint64_t MetadataLock::TicketIn(const TopologyState& topology, NodeId self) const {
  const Queue queue = QueueOf(MetadataLockIn(topology));
  return !queue.empty() && queue[0] == Place{self, ticket_} ? ticket_ : 0;
}

MetadataLock::Output MetadataLock::Look(const Seen& seen) {
  const MetadataRecord record = MetadataLockIn(*seen.topology);
  const Queue queue = QueueOf(record);
  const bool is_queued = std::ranges::count(queue, Place{seen.self, ticket_}) > 0;
  if (stay_.is_queued && !is_queued) {
    ticket_ = 0;
    stay_ = {};
  }
  stay_.is_queued = is_queued;
  // By the time, so that no place of an earlier process passes for this one's.
  if (ticket_ == 0 && !asking_.empty())
    ticket_ = last_ticket_ = std::max(last_ticket_ + 1, static_cast<uint64_t>(seen.now.value()));
  const Place own{seen.self, ticket_};
  Queue next = queue;
  std::erase_if(next, [&](const Place& one) { return one.node == own.node && one != own; });
  Output output;
  if (!is_queued) {
    if (ticket_ != 0) next.push_back(own);
  } else if (queue[0] == own ? LookAsFirst(seen, queue.size() > 1, &output)
                             : LookAtFirst(seen, queue[0])) {
    std::erase(next, queue[0]);
  }
  const bool is_proposed =
      proposed_version_ == record.version + 1 && seen.now < proposed_at_ + kLockProposalUs;
  if (next == queue || is_proposed || !seen.topology->founded()) return output;
  proposed_version_ = record.version + 1;
  proposed_at_ = seen.now;
  output.proposal = ProposalForRecord(kMetadataLockName, RecordOf(proposed_version_, next));
  return output;
}

// While others wait, only one shard gets the lock.
bool MetadataLock::LookAsFirst(const Seen& seen, bool others_wait, Output* output) {
  if (stay_.is_leaving) return true;
  if (!is_granted_ && !asking_.empty() && !(stay_.has_granted && others_wait)) {
    output->granted = asking_.front();
    asking_.pop_front();
    is_granted_ = stay_.has_granted = true;
  }
  if (is_granted_ || seen.has_changes) {
    stay_.idle_since.reset();
    return false;
  }
  if (!stay_.idle_since.has_value()) stay_.idle_since = seen.now;
  stay_.is_leaving = others_wait || seen.now >= *stay_.idle_since + kLingerUs;
  return stay_.is_leaving;
}

bool MetadataLock::LookAtFirst(const Seen& seen, const Place& first) {
  if (stay_.awaited != first) {
    stay_.awaited = first;
    stay_.awaited_since = seen.now;
  }
  return seen.now >= stay_.awaited_since + (seen.is_alive(first.node) ? kStuckUs : kDeadUs);
}

}  // namespace torc::cluster
