#include "wal/votes_file.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/crc.h"
#include "base/small_file.h"
#include "base/text.h"
#include "wal/batch.h"

namespace torc::cluster {
namespace {

constexpr uint64_t kVotesBytesMax = uint64_t{64} << 20;
// A file is written anew when it is larger than this and than four times what it says.
constexpr uint64_t kVotesBytesKept = uint64_t{256} << 10;
constexpr uint64_t kVoteBytes = 64;  // about what a record takes

}  // namespace

Status VotesFile::Read() {
  const std::string path = folder_->Path(Name());
  const auto bytes = ReadSmallFile(folder_->disk(), path, kVotesBytesMax);
  if (bytes.status().code() == StatusCode::kNotFound) {
    return Status::Corruption(path + " is missing");
  }
  if (!bytes.ok()) return bytes.status();
  const auto head = ParseFileHead(*bytes, FileHead::Kind::kVotes);
  if (head.status().code() == StatusCode::kCorruption) {
    return Status::Corruption(path + ": " + head.status().message());
  }
  if (!head.ok()) return Status(head.status()).WithContext(path);
  uint64_t position = FileHead::kBytes;
  while (position < bytes->size()) {
    const std::string_view rest = std::string_view(*bytes).substr(static_cast<size_t>(position));
    const auto batch = ParseBatchHead(rest, log_id_, position);
    const bool is_whole =
        batch.has_value() && batch->payload_bytes <= rest.size() - BatchHead::kBytes &&
        Crc32c(0, rest.substr(BatchHead::kBytes, batch->payload_bytes)) == batch->payload_crc;
    if (!is_whole) {
      if (!SaysSyncedBeyond(position, rest, log_id_, position)) break;
      return Status::Corruption(
          Format("%s is damaged at offset %llu: without its votes a node could vote twice",
                 path.c_str(), static_cast<unsigned long long>(position)));
    }
    ByteReader reader(rest.substr(BatchHead::kBytes, batch->payload_bytes));
    while (reader.remaining() > 0) {
      const VoteRecord vote = ReadVoteRecord(&reader);
      if (!reader.ok()) return Status::Corruption(path + ": a record cannot be read");
      latest_[vote.group] = vote;
    }
    position += BatchHead::kBytes + batch->payload_bytes;
  }
  return Status::Ok();
}

Status VotesFile::Rewrite() {
  Buffer bytes;
  AppendFileHead({FileHead::Kind::kVotes, log_id_, 0}, &bytes);
  BatchWriter batch(log_id_, FileHead::kBytes);
  batch.Begin(&bytes);
  for (const auto& [group, vote] : latest_) AppendVoteRecord(vote, &bytes);
  batch.End(0, &bytes);
  file_.reset();
  TORC_RETURN_IF_ERROR(
      ReplaceWholeFile(folder_->disk(), folder_->directory(), Name(), bytes.view()));
  auto file = folder_->disk()->Open(folder_->Path(Name()), Disk::Mode::kAppend);
  if (!file.ok()) return file.status();
  file_ = std::move(file).value();
  size_bytes_ = bytes.size();
  return Status::Ok();
}

Status VotesFile::Save(std::span<const VoteRecord> votes) {
  for (const VoteRecord& vote : votes) latest_[vote.group] = vote;
  const bool is_stale =
      size_bytes_ > kVotesBytesKept && size_bytes_ > 4 * kVoteBytes * latest_.size();
  if (file_ == nullptr || is_stale) return Rewrite();
  Buffer bytes;
  BatchWriter batch(log_id_, size_bytes_);
  batch.Begin(&bytes);
  for (const VoteRecord& vote : votes) AppendVoteRecord(vote, &bytes);
  batch.End(size_bytes_, &bytes);
  while (!bytes.empty()) {
    const auto count = file_->Write(bytes.view());
    if (!count.ok() || *count == 0) {
      // A part of the batch may stand there: the next file begins anew.
      file_.reset();
      return count.ok() ? Status::ResourceExhausted(folder_->Path(Name()) + ": no room")
                        : count.status();
    }
    bytes.Consume(*count);
  }
  if (Status synced = file_->Sync(); !synced.ok()) {
    // Nobody knows what the disk has of the batch, so nothing may be appended behind it.
    file_.reset();
    return synced;
  }
  size_bytes_ = batch.position();
  return Status::Ok();
}

// Terms never fall and a vote is never taken back, so of two records of a group the newer is known.
std::vector<GroupId> VotesFile::CompleteGroups(std::vector<GroupState>* groups) const {
  std::vector<GroupId> lost;
  std::vector<GroupState> missing;
  for (const auto& [group, vote] : latest_) {
    const auto found = std::ranges::lower_bound(*groups, group, {}, &GroupState::group);
    const bool is_known = found != groups->end() && found->group == group;
    if (!is_known || vote.self.birth > found->state.self.birth) {
      // This member is remembered so that it does not live again.
      Recovered state;
      state.self = vote.self;
      state.term = vote.term;
      state.vote = vote.vote;
      state.retired = true;
      lost.push_back(group);
      if (is_known) {
        found->state = std::move(state);
      } else {
        missing.push_back({group, std::move(state)});
      }
      continue;
    }
    Recovered& state = found->state;
    const bool is_newer =
        vote.term > state.term || (vote.term == state.term && vote.vote.has_value());
    if (!is_newer) continue;
    state.term = vote.term;
    state.vote = vote.vote;
  }
  std::ranges::move(missing, std::back_inserter(*groups));
  std::ranges::sort(*groups, {}, &GroupState::group);
  return lost;
}

}  // namespace torc::cluster
