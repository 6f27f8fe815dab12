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

void LinkProof::SetCluster(uint64_t cluster_id, bool all_tell_id) {
  cluster_id_ = cluster_id;
  all_tell_id_ = all_tell_id;
}

std::string LinkProof::IdSuffix() const {
  return Format("@%016llx", static_cast<unsigned long long>(cluster_id_.load()));
}

std::string LinkProof::Challenge(ClientId connection) const {
  return drawn_ + Format("-%llu", static_cast<unsigned long long>(connection.value())) + IdSuffix();
}

std::string LinkProof::Answer(std::string_view challenge) const {
  const bool has_id = challenge.find('@') != std::string_view::npos;
  // If all our nodes send an id, one that sends none belongs to another cluster, and rejects this
  // response.
  return has_id || all_tell_id_ ? Tag(challenge) + IdSuffix() : Tag(challenge);
}

std::string LinkProof::Tag(std::string_view challenge) const {
  if (authenticator_ == nullptr) return {};
  std::string tag(authenticator_->tag_bytes(), '\0');
  const std::lock_guard lock(mutex_);
  authenticator_->Sign(SignedText(challenge), tag);
  return Hex(tag);
}

bool LinkProof::Admits(ClientId connection, std::string_view answer, bool is_local) const {
  const size_t at = answer.find('@');
  if (at == std::string_view::npos ? all_tell_id_.load() : answer.substr(at) != IdSuffix()) {
    return false;
  }
  if (authenticator_ == nullptr) return is_local;
  const std::optional<std::string> tag = ParseHexBytes(answer.substr(0, at));
  const std::lock_guard lock(mutex_);
  return tag.has_value() && authenticator_->Accepts(SignedText(Challenge(connection)), *tag);
}

}  // namespace torc::cluster
