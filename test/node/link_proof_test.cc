#include "node/link_proof.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

class CountingEntropy final : public Entropy {
 public:
  uint64_t Seed() override { return ++seeds_; }

 private:
  uint64_t seeds_ = 0;
};

TEST_CASE("who knows the secret is let in, on the connection that was asked") {
  CountingEntropy entropy;
  const LinkProof node("secret", "torc", &entropy);
  const LinkProof other("secret", "torc", &entropy);
  const LinkProof stranger("another secret", "torc", &entropy);
  const std::string challenge = node.Challenge(ClientId(7));
  CHECK(node.Admits(ClientId(7), other.Answer(challenge), false));
  CHECK_FALSE(node.Admits(ClientId(8), other.Answer(challenge), false));
  CHECK_FALSE(other.Admits(ClientId(7), other.Answer(challenge), false));
  CHECK_FALSE(node.Admits(ClientId(7), stranger.Answer(challenge), true));
  CHECK_FALSE(node.Admits(ClientId(7), "", true));
}

TEST_CASE("a node of another cluster is not let in, nor one without an id") {
  CountingEntropy entropy;
  LinkProof node("secret", "torc", &entropy);
  LinkProof other("secret", "torc", &entropy);
  node.SetCluster(1, true);
  other.SetCluster(2, true);
  const std::string challenge = node.Challenge(ClientId(7));
  CHECK_FALSE(node.Admits(ClientId(7), other.Answer(challenge), true));
  other.SetCluster(1, true);
  const std::string answer = other.Answer(challenge);
  CHECK(node.Admits(ClientId(7), answer, false));
  CHECK_FALSE(node.Admits(ClientId(7), answer.substr(0, answer.find('@')), true));
}

TEST_CASE("without a secret only this machine's processes are let in") {
  CountingEntropy entropy;
  const LinkProof node("", "torc", &entropy);
  const std::string answer = node.Answer(node.Challenge(ClientId(7)));
  CHECK(node.Admits(ClientId(7), answer, true));
  CHECK_FALSE(node.Admits(ClientId(7), answer, false));
}

TEST_CASE("without a secret a password has to be known, or the members' key") {
  CountingEntropy entropy;
  const auto with_password = [&](std::string_view password) {
    auto proof = std::make_unique<LinkProof>("", "torc", &entropy);
    AclUsers users;
    users.SetDefaultPassword(password);
    proof->passes().SetUsers(users);
    return proof;
  };
  const auto node = with_password("right");
  const auto admits = [&](const LinkProof& caller) {
    return node->Admits(ClientId(7), caller.Answer(node->Challenge(ClientId(7))), true);
  };
  CHECK(admits(*with_password("right")));
  CHECK_FALSE(admits(*with_password("")));
  const auto member = with_password("former");
  CHECK_FALSE(admits(*member));
  node->passes().SetMemberKey("key");
  member->passes().SetMemberKey("key");
  CHECK(admits(*member));
}

TEST_CASE("nodes one step apart in a change of the secret admit each other, and then not the old") {
  CountingEntropy entropy;
  LinkProof ahead("old", "torc", &entropy);
  LinkProof behind("old", "torc", &entropy);
  const auto admits = [](const LinkProof& node, const LinkProof& caller) {
    return node.Admits(ClientId(1), caller.Answer(node.Challenge(ClientId(1))), false);
  };
  CHECK_FALSE(ahead.SetSecrets({"new", "old"}).ok());
  CHECK_FALSE(ahead.SetSecrets({"", "old"}).ok());
  for (const ClusterSecrets step : {ClusterSecrets{"old", "new"}, {"new", "old"}, {"new", ""}}) {
    CHECK(ahead.SetSecrets(step).ok());
    CHECK(admits(ahead, behind));
    CHECK(admits(behind, ahead));
    CHECK(behind.SetSecrets(step).ok());
  }
  CHECK_FALSE(admits(ahead, LinkProof("old", "torc", &entropy)));
  CHECK_FALSE(LinkProof("", "torc", &entropy).SetSecrets({"new"}).ok());
}

}  // namespace
}  // namespace torc::cluster
