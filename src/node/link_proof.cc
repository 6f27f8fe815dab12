#include "node/link_proof.h"

#include <optional>
#include <string>

#include "base/parse_hex.h"
#include "base/text.h"

namespace torc::cluster {
namespace {

std::string Draw(Entropy* entropy) {
  return Format("%016llx%016llx", static_cast<unsigned long long>(entropy->Seed()),
                static_cast<unsigned long long>(entropy->Seed()));
}

// No bus frame has this prefix, so a challenge cannot be used to obtain the tag of a frame.
std::string SignedText(std::string_view challenge) {
  return "torc link:" + std::string(challenge);
}

}  // namespace

LinkProof::LinkProof(std::string_view secret, std::string_view cluster_name, Entropy* entropy)
    : drawn_(Draw(entropy)) {
  if (!secret.empty()) authenticator_ = std::make_unique<SecretAuthenticator>(secret, cluster_name);
}

std::unique_ptr<SecretAuthenticator> LinkProof::NewAuthenticator() const {
  return authenticator_ == nullptr ? nullptr
                                   : std::make_unique<SecretAuthenticator>(*authenticator_);
}

Status LinkProof::SetSecrets(const ClusterSecrets& secrets) {
  if (authenticator_ != nullptr) return authenticator_->SetSecrets(secrets);
  if (secrets.signing.empty() && secrets.accepted.empty()) return Status::Ok();
  return Status::InvalidArgument(
      "this node has started without cluster-secret. To add one, restart all nodes at once with "
      "it");
}

void LinkProof::SetCluster(uint64_t cluster_id, bool all_have_passes) {
  cluster_id_ = cluster_id;
  all_have_passes_ = all_have_passes;
}

std::string LinkProof::IdSuffix() const {
  return Format("@%016llx", static_cast<unsigned long long>(cluster_id_.load()));
}

std::string LinkProof::Challenge(ClientId connection) const {
  return drawn_ + Format("-%llu", static_cast<unsigned long long>(connection.value())) + IdSuffix();
}

std::string LinkProof::Answer(std::string_view challenge) const {
  return Tag(challenge) + IdSuffix();
}

std::string LinkProof::Tag(std::string_view challenge) const {
  if (authenticator_ == nullptr) return Hex(passes_.Prove(SignedText(challenge)));
  std::string tag(authenticator_->tag_bytes(), '\0');
  const std::lock_guard lock(mutex_);
  authenticator_->Sign(SignedText(challenge), tag);
  return Hex(tag);
}

bool LinkProof::Admits(ClientId connection, std::string_view answer, bool is_local) const {
  const size_t at = answer.find('@');
  if (at == std::string_view::npos || answer.substr(at) != IdSuffix()) return false;
  const std::optional<std::string> tag = ParseHexBytes(answer.substr(0, at));
  if (authenticator_ == nullptr) {
    return is_local && (!all_have_passes_ ||
                        passes_.Admits(SignedText(Challenge(connection)), tag.value_or("")));
  }
  const std::lock_guard lock(mutex_);
  return tag.has_value() && authenticator_->Accepts(SignedText(Challenge(connection)), *tag);
}

}  // namespace torc::cluster
