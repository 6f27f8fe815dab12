#include "features/keys/match_deletion.h"

#include <algorithm>
#include <array>
#include <utility>

#include "command/acl/access.h"
#include "resp/reply_parts.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

constexpr size_t kPageKeysGoal = 256;
// Of one UNLINK: a page, which has some more than its goal. Others wait for it, in a cluster also while it
// commits.
constexpr size_t kUnlinkedKeysMax = 2 * kPageKeysGoal;
constexpr size_t kUnlinkedBytesGoal = size_t{256} << 10;

std::string RemovedText(int64_t count) {
  return " DELMATCH has removed " + std::to_string(count) + (count == 1 ? " key" : " keys");
}

}  // namespace

MatchDeletion::MatchDeletion(const CommandRegistry& commands, std::string_view pattern)
    : scan_(commands.FindOwn("scan")),
      unlink_(commands.FindOwn("unlink")),
      del_(commands.FindOwn("del")),
      pattern_(pattern) {
  ChooseNext(Session());
}

void MatchDeletion::Take(std::string_view reply, const Session& client) {
  if (IsError(reply)) {
    // Clients go by the first word.
    const std::string_view text = reply.substr(1, reply.find('\r') - 1);
    const size_t word_end = std::min(text.find(' '), text.size());
    reply_ = EncodedError(std::string(text.substr(0, word_end)) + RemovedText(removed_count_) +
                          ", and its next step failed:" + std::string(text.substr(word_end)));
    return;
  }
  if (command_ == scan_) {
    TakePage(reply);
  } else {
    removed_count_ += IntegerOf(reply);
  }
  ChooseNext(client);
}

void MatchDeletion::TakePage(std::string_view reply) {
  const std::vector<std::string_view> page = ElementsOf(reply);
  cursor_ = TextOf(page[0]);
  if (cursor_ == "0") cursor_.reset();
  for (const std::string_view key : ElementsOf(page[1])) found_.emplace_back(TextOf(key));
}

void MatchDeletion::ChooseNext(const Session& client) {
  command_ = unlink_;
  args_ = {"UNLINK"};
  size_t bytes = 0;
  while (!found_.empty() && args_.size() <= kUnlinkedKeysMax && bytes < kUnlinkedBytesGoal) {
    if (MayDelete(client, found_.back())) {
      bytes += args_.emplace_back(std::move(found_.back())).size();
    } else {
      has_left_keys_ = true;
    }
    found_.pop_back();
  }
  if (args_.size() > 1) return;
  if (cursor_.has_value()) {
    command_ = scan_;
    args_ = {"SCAN", *cursor_, "MATCH", pattern_, "COUNT", std::to_string(kPageKeysGoal)};
  } else if (has_left_keys_) {
    reply_ = EncodedError("NOPERM" + RemovedText(removed_count_) +
                          ". Others match that this user may not delete");
  } else {
    reply_ = EncodedInteger(removed_count_);
  }
}

bool MatchDeletion::MayDelete(const Session& client, std::string_view key) const {
  const auto allows = [&](const Command* command) {
    const std::array<std::string_view, 2> argv = {command->own_name(), key};
    return CheckAccess(client, *command, argv).allowed();
  };
  return MayDoEverything(client) || allows(unlink_) || allows(del_);
}

}  // namespace torc
