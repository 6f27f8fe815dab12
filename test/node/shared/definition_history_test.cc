#include "node/shared/definition_history.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "base/bytes.h"
#include "cluster/topology/metadata_record.h"
#include "node/shared/change_history.h"

namespace torc::cluster {
namespace {

struct DefiningCluster {
  DefiningCluster() {
    TopologyCommand found{.kind = TopologyCommand::Kind::kFound, .cluster_id = 7, .copies = 1};
    found.nodes.push_back({.id = NodeId(1)});
    topology.Apply(found);
  }
  void Set(const std::string& name, std::optional<std::string> text) {
    topology.Apply(ProposalForRecord("text/" + name, {++version, std::move(text)}));
  }
  void SetDictionary(const std::string& word) {
    std::string saved = "\2";
    ByteWriter writer(&saved);
    writer.U32(3);
    writer.Blob("d");
    writer.Varint(1);
    writer.Blob(word);
    Set("index/dictionary/3/d", saved);
  }

  TopologyState topology;
  uint64_t version = 0;
};

struct DefiningNode {
  explicit DefiningNode(const DefiningCluster* of) : cluster(of) { kept.Configure(7, 1000); }
  void Follow() { kept.FollowDefinitions(cluster->topology); }
  // Each change as its database and its words. It wants one at most.
  std::string Read(std::string* place) const {
    std::string told;
    const ChangesRead result = kept.Read(place, [&](DbIndex db, Argv words) {
      told += std::to_string(db.value());
      for (const std::string_view word : words) told.append(" ").append(word);
      told += ";";
      return false;
    });
    return result == ChangesRead::kOk ? told : "(refused)";
  }
  std::string FollowAndRead(std::string* place) {
    Follow();
    return Read(place);
  }

  const DefiningCluster* cluster;
  ChangeHistory kept{2};
};

}  // namespace

TEST_CASE("a definition comes once, whichever node is asked and however far behind it is") {
  DefiningCluster cluster;
  DefiningNode ahead(&cluster);
  DefiningNode behind(&cluster);
  std::string place = "$";
  cluster.Set("library/a", "first");
  behind.Follow();
  CHECK(ahead.FollowAndRead(&place).empty());
  cluster.Set("library/a", "second");
  cluster.Set("user/ann", "on");
  CHECK(ahead.FollowAndRead(&place) == "0 FUNCTION LOAD REPLACE second;");
  CHECK(behind.Read(&place).empty());
  cluster.Set("library/a", std::nullopt);
  cluster.Set("library/unseen", std::nullopt);
  CHECK(behind.FollowAndRead(&place) == "0 FUNCTION DELETE a;");
  CHECK(ahead.FollowAndRead(&place).empty());
}

TEST_CASE("libraries that may have exchanged functions are deleted before they are loaded") {
  DefiningCluster cluster;
  DefiningNode node(&cluster);
  std::string place = "$";
  cluster.Set("library/a", "f");
  CHECK(node.FollowAndRead(&place).empty());
  cluster.Set("library/a", "g");
  cluster.Set("library/b", "f");
  CHECK(node.FollowAndRead(&place).starts_with("0 FUNCTION DELETE a;0 FUNCTION LOAD"));
}

TEST_CASE("a definition whose former text is not kept is replaced as a whole") {
  DefiningCluster cluster;
  DefiningNode node(&cluster);
  std::string first = "$";
  cluster.SetDictionary("old");
  CHECK(node.FollowAndRead(&first).empty());
  for (size_t i = 0; i < DefinitionHistory::kFormerMax; ++i) {
    cluster.SetDictionary(i + 1 < DefinitionHistory::kFormerMax ? std::to_string(i) : "new");
    node.Follow();
  }
  std::string place = first;
  CHECK(node.Read(&place) == "3 FT.DICTDEL d old;3 FT.DICTADD d new;");
  cluster.SetDictionary("last");
  place = first;
  CHECK(node.FollowAndRead(&place) == "3 FT.DICTDROP d;3 FT.DICTADD d last;");
}

TEST_CASE("former texts take bounded memory, and none while CHANGES is off") {
  DefiningCluster cluster;
  DefiningNode node(&cluster);
  for (char letter = 'a'; letter < 'h'; ++letter) {
    cluster.Set("library/a", std::string(MetadataRecord::kBytesMax, letter));
    node.Follow();
  }
  CHECK(node.kept.size_bytes() == DefinitionHistory::kFormerBytesMax + MetadataRecord::kBytesMax);
  node.kept.Configure(7, 0);
  node.Follow();
  CHECK(node.kept.size_bytes() == 0);
}

TEST_CASE("a place that knows no definitions follows them from its first use") {
  DefiningCluster cluster;
  DefiningNode node(&cluster);
  // Of cluster 7 with two partitions and no marks, as a release without definitions writes it.
  std::string place = "0700000000000000000000aceab040";
  cluster.Set("library/a", "first");
  CHECK(node.FollowAndRead(&place).empty());
  cluster.Set("library/a", "second");
  CHECK(node.FollowAndRead(&place) == "0 FUNCTION LOAD REPLACE second;");
}

}  // namespace torc::cluster
