#include "node/node_passes.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace torc::cluster {
namespace {

constexpr size_t kPassProofBytes = 16;
constexpr size_t kOfferedPassesMax = 16;

std::string ProofBy(std::string_view pass, std::string_view text) {
  unsigned char tag[EVP_MAX_MD_SIZE] = {};
  HMAC(EVP_sha256(), pass.data(), static_cast<int>(pass.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), tag, nullptr);
  return {reinterpret_cast<const char*>(tag), kPassProofBytes};
}

// Where no user may do everything, all passwords together are the pass.
std::vector<std::string> PassesOf(const AclUsers& users) {
  std::vector<std::string> passes;
  std::string all;
  for (const auto& [name, user] : users.all()) {
    if (!user->enabled()) continue;
    if (user->unrestricted()) passes.append_range(user->password_hashes());
    for (const std::string& hash : user->password_hashes()) all += hash;
  }
  if (passes.empty() && !users.open()) passes.push_back("users:" + all);
  return passes;
}

}  // namespace

void NodePasses::SetUsers(const AclUsers& users) {
  const std::lock_guard lock(mutex_);
  is_open_ = users.open();
  passes_ = PassesOf(users);
  if (!std::exchange(has_users_, true)) first_passes_ = passes_;
}

void NodePasses::SetMemberKey(std::string_view key) {
  const std::lock_guard lock(mutex_);
  if (!key.empty()) member_key_ = key;
}

std::string NodePasses::Prove(std::string_view text) const {
  const std::lock_guard lock(mutex_);
  std::string proofs = member_key_.empty() ? "" : ProofBy(member_key_, text);
  for (const std::string& pass : passes_ | std::views::take(kOfferedPassesMax))
    proofs += ProofBy(pass, text);
  for (const std::string& pass : first_passes_ | std::views::take(kOfferedPassesMax)) {
    if (!std::ranges::contains(passes_, pass)) proofs += ProofBy(pass, text);
  }
  return proofs;
}

bool NodePasses::Admits(std::string_view text, std::string_view proofs) const {
  const auto is_proven = [&](const std::string& pass) {
    const std::string wanted = ProofBy(pass, text);
    for (size_t at = 0; at + kPassProofBytes <= proofs.size(); at += kPassProofBytes) {
      if (CRYPTO_memcmp(proofs.data() + at, wanted.data(), kPassProofBytes) == 0) return true;
    }
    return false;
  };
  const std::lock_guard lock(mutex_);
  return is_open_ || (!member_key_.empty() && is_proven(member_key_)) ||
         std::ranges::any_of(passes_, is_proven);
}

}  // namespace torc::cluster
