#include "types/search/index/scoring.h"

#include <algorithm>
#include <cmath>

namespace torc {
namespace {

constexpr double kBm25Saturation = 1.2;    // k1
constexpr double kBm25LengthShare = 0.75;  // b
// Redis's scorer BM25 has k1 in single precision.
constexpr double kLegacyBm25Saturation = static_cast<float>(kBm25Saturation);
constexpr double kTanhDivisor = 4;
constexpr uint64_t kUnitsOfTermStats = 5;

bool QueryHasWords(const QueryNode& node) {
  return node.kind == QueryNode::Kind::kWord || std::ranges::any_of(node.children, QueryHasWords);
}

bool IsStandardBm25(Scorer scorer) {
  return scorer == Scorer::kBm25Std || scorer == Scorer::kBm25StdNorm ||
         scorer == Scorer::kBm25StdTanh;
}

// For TFIDF, `*` is a word that every document has once.
double ScoreOfStar(Scorer scorer, const Document& document) {
  if (scorer == Scorer::kTfIdf) return 1.0 / std::max(document.frequency_max, 1.0F);
  return scorer == Scorer::kTfIdfDocNorm ? 1.0 / std::max(document.length, 1.0F) : 1;
}

template <typename Visit>
void ForEachScoredTerm(const BoundNode& node, const Visit& visit) {
  if (node.query->kind == QueryNode::Kind::kNot) return;
  if (node.query->kind == QueryNode::Kind::kWord) std::ranges::for_each(node.terms, visit);
  for (const BoundNode& child : node.children) ForEachScoredTerm(child, visit);
}

uint32_t LeastGapBetween(const std::vector<uint32_t>& one, const std::vector<uint32_t>& other) {
  uint32_t gap = UINT32_MAX;
  for (size_t i = 0, j = 0; i < one.size() && j < other.size(); one[i] < other[j] ? ++i : ++j)
    gap = std::min(gap, std::max(one[i], other[j]) - std::min(one[i], other[j]));
  return gap;
}

}  // namespace

void TermStats::Add(TermStats other, Pace& pace) {
  document_count += other.document_count;
  length += other.length;
  if (documents_by_term.empty()) return documents_by_term.swap(other.documents_by_term);
  for (const auto& [key, count] : other.documents_by_term) {
    documents_by_term[key] += count;
    pace.Step(4 * kUnitsOfTermStats);
  }
}

bool NeedsTermStats(const Selection& selection) {
  return selection.scorer != Scorer::kNone && selection.scorer != Scorer::kDocScore &&
         selection.scorer != Scorer::kDisMax && QueryHasWords(selection.query.filter);
}

TermStats TermStatsOf(IndexView& view, const Matcher& matcher, Pace& pace) {
  TermStats stats{view.totals().document_count, view.totals().length};
  const TermDictionary& terms = view.index().terms();
  ForEachScoredTerm(matcher.root(), [&](TermId id) {
    pace.Step(kUnitsOfTermStats);
    const auto [counted, is_new] = stats.documents_by_term.try_emplace(terms[id].key, 0);
    if (!is_new) return;
    uint64_t& count = counted->second;
    if (view.HasAll()) {
      count = terms[id].documents.size();
      return;
    }
    terms.ForEachDocument(id, [&](DocumentId holder) {
      count += view.Has(holder) ? 1U : 0U;
      pace.Step(kUnitsOfTermStats);
      return !pace.is_stopped();
    });
  });
  return stats;
}

Scoring::Scoring(const ShardIndex* index, const Matcher* matcher, Scorer scorer,
                 const TermStats& stats, Pace& pace)
    : index_(index),
      matcher_(matcher),
      scorer_(scorer),
      average_length_(stats.length > 0 && stats.document_count > 0
                          ? stats.length / static_cast<double>(stats.document_count)
                          : 1) {
  if (scorer == Scorer::kNone) return;
  ForEachScoredTerm(matcher->root(), [&](TermId id) {
    pace.Step(4 * kUnitsOfTermStats);
    // In a cluster a term may have come since the statistics were taken.
    const auto counted = stats.documents_by_term.find(index->terms()[id].key);
    const double with = counted == stats.documents_by_term.end()
                            ? 1
                            : std::max(static_cast<double>(counted->second), 1.0);
    const double all = std::max(static_cast<double>(stats.document_count), with);
    rarities_[id] = IsStandardBm25(scorer) ? std::log(1 + (all - with + 0.5) / (with + 0.5))
                                           : std::logb(1 + all / with);
  });
}

double Scoring::ScoreOfTerm(TermId term, double frequency, const Document& document) const {
  if (scorer_ == Scorer::kDisMax || frequency == 0) return frequency;
  const double weighted = rarities_.at(term) * frequency;
  if (scorer_ == Scorer::kTfIdf) return weighted / std::max(document.frequency_max, 1e-9F);
  if (scorer_ == Scorer::kTfIdfDocNorm) return weighted / std::max(document.length, 1e-9F);
  if (scorer_ == Scorer::kBm25)
    return weighted / (frequency + kLegacyBm25Saturation * (1 + average_length_) / 2);
  const double stretch =
      1 - kBm25LengthShare + kBm25LengthShare * document.length / average_length_;
  return weighted * (kBm25Saturation + 1) / (frequency + kBm25Saturation * stretch);
}

double Scoring::ScoreOf(const BoundNode& node, DocumentId id) const {
  using Kind = QueryNode::Kind;
  const Kind kind = node.query->kind;
  double score = kind == Kind::kAll ? ScoreOfStar(scorer_, index_->documents()[id]) : 0;
  const auto join = [&](double part) {
    score = scorer_ == Scorer::kDisMax && kind != Kind::kAnd ? std::max(score, part) : score + part;
  };
  if (kind == Kind::kWord && !node.terms.empty()) {
    const Document& document = index_->documents()[id];
    size_t term = 0;
    double frequency = 0;
    node.ForEachOccurrence(document, [&](size_t next, const Occurrence& occurrence) {
      if (next != term) join(ScoreOfTerm(node.terms[term], std::exchange(frequency, 0), document));
      term = next;
      frequency += index_->spec().definition.fields[occurrence.field()].weight;
      return true;
    });
    join(ScoreOfTerm(node.terms[term], frequency, document));
  } else if (kind != Kind::kNot) {
    for (const BoundNode& child : node.children) {
      if (kind == Kind::kAnd || matcher_->Meets(child, id)) join(ScoreOf(child, id));
    }
  }
  return score * node.query->weight;
}

double Scoring::SpreadOf(DocumentId id) const {
  constexpr uint32_t kGapMax = 100;
  if (matcher_->root().query->kind != QueryNode::Kind::kAnd) return 1;
  double squares = 0;
  std::vector<uint32_t> before;
  for (const BoundNode& child : matcher_->root().children) {
    std::vector<uint32_t> places = matcher_->PlacesOf(child, id);
    if (places.empty()) continue;
    if (!before.empty()) squares += std::pow(std::min(LeastGapBetween(before, places), kGapMax), 2);
    before = std::move(places);
  }
  return std::max(std::floor(std::sqrt(squares)), 1.0);
}

double Scoring::ScoreOf(DocumentId id) const {
  if (scorer_ == Scorer::kNone) return 0;
  const double own = index_->documents()[id].score;
  if (scorer_ == Scorer::kDocScore) return own;
  double score = ScoreOf(matcher_->root(), id);
  if (scorer_ != Scorer::kDisMax) score *= own;
  if (scorer_ != Scorer::kDisMax && !IsStandardBm25(scorer_)) score /= SpreadOf(id);
  // Weights are the client's, and their product may be beyond all numbers.
  if (!std::isfinite(score)) return 0;
  return scorer_ == Scorer::kBm25StdTanh ? std::tanh(score / kTanhDivisor) : score;
}

}  // namespace torc
