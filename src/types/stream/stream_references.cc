#include "types/stream/stream_references.h"

#include <algorithm>
#include <utility>

namespace torc {

bool ReferencesArg::Take(ArgCursor& args) {
  if (given_) return false;
  if (args.Take("KEEPREF")) {
    value_ = References::kKeep;
  } else if (args.Take("DELREF")) {
    value_ = References::kDelete;
  } else if (args.Take("ACKED")) {
    value_ = References::kAcked;
  } else {
    return false;
  }
  given_ = true;
  return true;
}

namespace {

template <class Fn>
void ForEachGroup(const StreamValue& stream, Fn&& fn) {
  for (size_t i = 0; i < stream.group_count(); ++i) fn((*stream.groups())[i]);
}

bool IsPending(const StreamValue& stream, StreamId id) {
  bool pending = false;
  ForEachGroup(stream, [&](const ConsumerGroup& group) {
    pending = pending || group.FindPending(id).has_value();
  });
  return pending;
}

// Up to here every group has read.
StreamId ReadByAll(const StreamValue& stream) {
  StreamId last = kStreamIdMax;
  ForEachGroup(stream, [&](const ConsumerGroup& group) { last = std::min(last, group.last_id); });
  return last;
}

// From here on there may be entries that are not done with; nothing if all are.
std::optional<StreamId> FirstReferenced(const StreamValue& stream) {
  std::optional<StreamId> first = NextStreamId(ReadByAll(stream));
  ForEachGroup(stream, [&](const ConsumerGroup& group) {
    if (group.pending_count() == 0) return;
    const StreamId pending = group.pending().Begin().item().id;
    first = std::min(first.value_or(pending), pending);
  });
  return first;
}

// Entries between those that have to stay, read and acknowledged by all groups.
void DeleteBehind(StreamValue* stream, const StreamTrim& trim, Pace& pace, Trimmed* trimmed) {
  constexpr uint64_t kUnitsOfLook = 24;
  const bool by_length = trim.by == StreamTrim::By::kLength;
  uint64_t count_max =
      trim.limit == 0 ? UINT64_MAX : trim.limit - std::min(trim.limit, trimmed->count);
  if (by_length) {
    const uint64_t excess = stream->length() - std::min(stream->length(), trim.length_max);
    count_max = std::min(count_max, excess);
  }
  StreamId high = ReadByAll(*stream);
  if (!by_length) {
    const auto before = PreviousStreamId(trim.id_min);
    if (!before) return;
    high = std::min(high, *before);
  }
  for (StreamWalk walk(*stream, kStreamIdMin, high);
       !walk.AtEnd() && trimmed->behind.size() < count_max; walk.Next()) {
    pace.Step(kUnitsOfLook);
    if (!IsPending(*stream, walk.entry().id())) trimmed->behind.push_back(walk.entry().id());
  }
  for (const StreamId id : trimmed->behind) stream->Delete(id);
  trimmed->count += trimmed->behind.size();
}

// What is pending of the entries from `first` to `last` that are no longer there.
void ReleaseTrimmed(StreamValue* stream, StreamId first, StreamId last, Pace& pace,
                    Trimmed* trimmed) {
  constexpr uint64_t kUnitsOfRemoval = 24;
  if (stream->length() > 0) last = *PreviousStreamId(stream->first_id());
  for (size_t i = 0; i < stream->group_count(); ++i) {
    const ConsumerGroup& group = (*stream->groups())[i];
    std::vector<StreamId> ids;
    for (auto at = group.SeekPending(first); !at.at_end() && at.item().id <= last;
         group.pending().Next(at)) {
      ids.push_back(at.item().id);
    }
    if (ids.empty()) continue;
    ConsumerGroup& written = stream->WriteGroups().Write(i);
    for (const StreamId id : ids) {
      pace.Step(kUnitsOfRemoval);
      written.RemovePending(id);
    }
    trimmed->released.push_back({written.name(), std::move(ids)});
  }
}

}  // namespace

bool IsReferenced(const StreamValue& stream, StreamId id) {
  return (stream.group_count() > 0 && ReadByAll(stream) < id) || IsPending(stream, id);
}

std::vector<std::string> DropReferences(StreamValue* stream, StreamId id) {
  std::vector<std::string> names;
  for (size_t i = 0; i < stream->group_count(); ++i) {
    if (!(*stream->groups())[i].FindPending(id)) continue;
    ConsumerGroup& group = stream->WriteGroups().Write(i);
    group.RemovePending(id);
    names.push_back(group.name());
  }
  return names;
}

Trimmed TrimStream(StreamValue* stream, const StreamTrim& trim, References references, Pace& pace) {
  Trimmed trimmed;
  const bool any_groups = stream->group_count() > 0;
  StreamTrim front = trim;
  // As in Redis, only KEEPREF stops at the border of a block; the limit holds for all.
  if (references != References::kKeep) front.approximate = false;
  if (any_groups && references == References::kAcked) front.id_end = FirstReferenced(*stream);
  const StreamId first = stream->first_id();
  const StreamId last = stream->top_id();
  trimmed.count = stream->Trim(front, pace);
  trimmed.length = stream->length();
  if (!any_groups || trim.by == StreamTrim::By::kNothing) return trimmed;
  if (references == References::kAcked) {
    DeleteBehind(stream, trim, pace, &trimmed);
  } else if (references == References::kDelete && trimmed.count > 0) {
    ReleaseTrimmed(stream, first, last, pace, &trimmed);
  }
  return trimmed;
}

namespace {

void ReplayIds(CommandContext& context, const ReplayForm& begin, const std::vector<StreamId>& ids) {
  constexpr size_t kIdsMax = 512;
  for (size_t i = 0; i < ids.size(); i += kIdsMax) {
    ReplayForm form = begin;
    for (size_t j = i; j < ids.size() && j < i + kIdsMax; ++j) form.push_back(StreamIdText(ids[j]));
    context.Replay(std::move(form));
  }
}

}  // namespace

void ReplayReferences(CommandContext& context, std::string_view key, const Trimmed& trimmed) {
  if (!context.recording()) return;
  for (const Trimmed::Released& released : trimmed.released) {
    ReplayIds(context, {"XACK", std::string(key), released.group}, released.ids);
  }
  ReplayIds(context, {"XDEL", std::string(key)}, trimmed.behind);
}

}  // namespace torc
