#include "node/integrity/digest_vote.h"

#include <algorithm>
#include <optional>

namespace torc::cluster {

bool HasAllDigests(const Membership& members, const CopyDigests& digests) {
  const auto has_answered = [&](const Member& member) {
    return members.IsWitness(member) || digests.contains(member);
  };
  return std::ranges::all_of(members.voters, has_answered) &&
         std::ranges::all_of(members.learners, has_answered);
}

std::vector<Member> OddCopies(const Membership& members, const Member& leader,
                              const CopyDigests& digests) {
  size_t voter_count = 0;
  size_t answer_count = 0;
  std::map<uint64_t, size_t> votes;
  for (const Member& voter : members.voters) {
    if (members.IsWitness(voter)) continue;
    ++voter_count;
    if (!digests.contains(voter)) continue;
    ++answer_count;
    ++votes[digests.at(voter)];
  }
  std::optional<uint64_t> right;
  if (answer_count == voter_count && digests.contains(leader)) right = digests.at(leader);
  for (const auto& [digest, count] : votes) {
    if (count >= MajorityOf(voter_count)) right = digest;
  }
  std::vector<Member> odd;
  for (const auto& [member, digest] : digests) {
    if (right && digest != *right && members.Contains(member)) odd.push_back(member);
  }
  return odd;
}

}  // namespace torc::cluster
