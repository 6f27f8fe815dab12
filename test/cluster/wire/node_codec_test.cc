// What nodes say to one another beside batches, and that the second writer of the formats
// (corpus/make_corpus.py) agrees with the first.
#include "cluster/wire/node_codec.h"

#include <doctest/doctest.h>

#include <fstream>
#include <sstream>

#include "cluster/placement/placement_codec.h"
#include "cluster/topology/topology_codec.h"
#include "cluster/wire/address_text.h"

namespace torc::cluster {
namespace {

std::string Corpus(const std::string& name) {
  std::ifstream file(std::string(TORC_TEST_DIR) + "/cluster/corpus/topology_codec_fuzz/" + name +
                     ".bin");
  std::stringstream bytes;
  bytes << file.rdbuf();
  REQUIRE_FALSE(bytes.str().empty());
  return bytes.str();
}

TEST_CASE("bytes written from FORMAT.md alone are understood, and written the same") {
  for (const char* name : {"found", "join", "drain", "weight", "placement", "policy", "copies"}) {
    CAPTURE(name);
    const auto command = DecodeTopologyCommand(Corpus(name));
    REQUIRE(command.has_value());
    CHECK(EncodeTopologyCommand(*command) == Corpus(name));
  }
  const auto state = TopologyState::Decode(Corpus("state"));
  REQUIRE(state.has_value());
  CHECK(state->Encode() == Corpus("state"));
  CHECK(DecodePlacement(state->placement()).has_value());
  const auto founder = DecodeBootstrapState(Corpus("founder"));
  REQUIRE(founder.has_value());
  CHECK(EncodeBootstrapState(*founder) == Corpus("founder"));
  for (const char* name : {"ask", "promise", "refuse", "founding"}) {
    CAPTURE(name);
    const auto message = DecodeBootstrap(Corpus(name));
    REQUIRE(message.has_value());
    std::string again;
    EncodeBootstrap(*message, &again);
    CHECK(again == Corpus(name));
  }
  std::string proposal;
  EncodeProposal(*DecodeProposal(Corpus("wish")), &proposal);
  CHECK(proposal == Corpus("wish"));
  std::string transfer;
  EncodeTransfer(*DecodeTransfer(NodeId(1), NodeId(2), Corpus("transfer")), &transfer);
  CHECK(transfer == Corpus("transfer"));
  std::string doubts;
  const auto doubted =
      DecodeGroupMembers(PayloadContent::kMembershipCheck, NodeId(1), Corpus("doubts"));
  EncodeGroupMembers(PayloadContent::kMembershipCheck, *doubted, &doubts);
  CHECK(doubts == Corpus("doubts"));
}

TEST_CASE("what nodes say is refused when it is cut short, longer, or of another kind") {
  const auto is_read = [](const std::string& bytes) {
    return DecodeProposal(bytes).has_value() ||
           DecodeGroupMembers(PayloadContent::kMembershipCheck, NodeId(1), bytes).has_value() ||
           DecodeGroupMembers(PayloadContent::kFormerMembers, NodeId(1), bytes).has_value();
  };
  for (const char* name : {"wish", "doubts", "former_members"}) {
    const std::string bytes = Corpus(name);
    CHECK(is_read(bytes));
    CHECK_FALSE(is_read(bytes + "x"));
    for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(is_read(bytes.substr(0, size)));
  }
  std::string far = Corpus("wish");
  far[1] = 4;
  CHECK_FALSE(DecodeProposal(far).has_value());
  const std::string transfer = Corpus("transfer");
  const size_t head = transfer.size() - Corpus("state").size();
  for (size_t size = 0; size < transfer.size(); ++size) {
    const auto cut = DecodeTransfer(NodeId(1), NodeId(2), transfer.substr(0, size));
    CHECK(cut.has_value() == (size == head));  // a group without a state yet
  }
}

TEST_CASE("an address survives its text, and other texts are none") {
  const NodeAddress v6{.host = "fe80::1", .bus_port = 16379, .port = 6379, .tls_port = 6390};
  CHECK(AddressText(v6) == "fe80::1:6379@16379,6390");
  CHECK(ParseAddress(AddressText(v6)) == v6);
  CHECK(ParseAddress("a:0@1,0") == NodeAddress{.host = "a", .bus_port = 1});
  for (const char* text : {"", "a", "a:1", "a:1@2", ":1@2,3", "a:1@2,", "a:1@x,3", "a:70000@2,3",
                           "a:1@2,3 ", "a:-1@2,3"}) {
    CAPTURE(text);
    CHECK_FALSE(ParseAddress(text).has_value());
  }
}

}  // namespace
}  // namespace torc::cluster
