#include "store/workload/prefix_tree.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/hash.h"

namespace torc {
namespace {

// Words that several keys have shown still find room after all others, and stars after those.
constexpr size_t kFirstWordsOfTreeMax = 256;
constexpr size_t kWordsOfTreeMax = 640;
constexpr size_t kPrefixNodesMax = 1024;

// Seeds that differ in few bits would cancel the difference between two short words.
uint64_t BranchOf(uint64_t node, std::string_view word) {
  return HashBytes(word, 0) + node * 0x9e3779b97f4a7c15ULL;
}

}  // namespace

PrefixTree::NodeId PrefixTree::Add(uint64_t branch, PrefixRow row) {
  if (nodes_.size() == kPrefixNodesMax) return kNoNode;
  nodes_.push_back({std::move(row)});
  return branches_[branch] = static_cast<NodeId>(nodes_.size() - 1);
}

PrefixTree::NodeId PrefixTree::RootOf(DbIndex db) {
  const auto known = branches_.find(db.value());
  return known != branches_.end() ? known->second : Add(db.value(), {.db = db});
}

// Words that share a place wear each other down, so only one that is common gets through.
bool PrefixTree::IsFrequent(uint64_t branch, std::string_view key) {
  constexpr size_t kShownCount = 1024;
  constexpr uint16_t kKeysMin = 4;
  shown_.resize(kShownCount);
  Shown& shown = shown_[branch % kShownCount];
  const auto word = static_cast<uint16_t>(branch >> 48);
  const auto key_hash = static_cast<uint16_t>(HashBytes(key, 0));
  if (shown.word != word && shown.key_count > 1) {
    --shown.key_count;
  } else if (shown.word != word) {
    shown = {word, key_hash, 1};
  } else if (std::exchange(shown.last_key, key_hash) != key_hash) {
    return ++shown.key_count >= kKeysMin;
  }
  return false;
}

PrefixTree::NodeId PrefixTree::FollowWord(NodeId from, std::string_view word,
                                          std::string_view key) {
  constexpr size_t kFirstWordsMax = 32;
  const uint64_t branch = BranchOf(from, word);
  if (const auto known = branches_.find(branch); known != branches_.end()) return known->second;
  Node& node = nodes_[from];
  const bool is_first = node.word_count < kFirstWordsMax && word_count_ < kFirstWordsOfTreeMax;
  // Among random bytes each separator is common by itself.
  const bool may_be_noise = word.size() == 1 && node.word_count > 0;
  if (!is_first && (may_be_noise || word_count_ >= kWordsOfTreeMax || !IsFrequent(branch, key)))
    return kNoNode;
  ++word_count_;
  ++node.word_count;
  return Add(branch, {node.row.db, node.row.pattern + std::string(word)});
}

PrefixTree::NodeId PrefixTree::FollowStar(NodeId from, std::string_view star) {
  const uint64_t branch = BranchOf(from, star);
  if (const auto known = branches_.find(branch); known != branches_.end()) return known->second;
  const PrefixRow& row = nodes_[from].row;
  return Add(branch, {row.db, row.pattern + std::string(star)});
}

PrefixFigures& PrefixTree::Of(DbIndex db, std::string_view key) {
  NodeId at = RootOf(db);
  std::string_view rest = key;
  for (size_t depth = 0; at != kNoNode && !rest.empty(); ++depth) {
    const bool is_last = depth == kPatternWordsMax;
    const std::string_view word = is_last ? "" : FirstWordOfKey(rest);
    if (const NodeId next = word.empty() ? kNoNode : FollowWord(at, word, key); next != kNoNode) {
      at = next;
      rest.remove_prefix(word.size());
      continue;
    }
    const StarredText starred = is_last ? StarredText{rest.size(), "*"} : StarFor(rest);
    at = FollowStar(at, starred.star);
    rest.remove_prefix(starred.size);
  }
  return at == kNoNode ? rest_ : nodes_[at].row.figures;
}

void PrefixTree::AddRowsTo(std::vector<PrefixRow>* rows) const {
  const auto is_used = [](const PrefixFigures& of) { return of.keys + of.hits + of.misses > 0; };
  for (const Node& node : nodes_) {
    if (is_used(node.row.figures)) rows->push_back(node.row);
  }
  if (is_used(rest_)) rows->push_back({.pattern = "*", .figures = rest_});
}

}  // namespace torc
