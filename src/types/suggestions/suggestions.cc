#include "types/suggestions/suggestions.h"

#include <algorithm>
#include <cmath>
#include <new>
#include <string>
#include <tuple>

#include "base/share_count.h"
#include "types/search/search.h"

namespace torc {
namespace {

// The bytes of the first character, as its first byte tells them; 1 of an empty text.
size_t FirstCharacterBytes(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.empty() ? 0 : text[0]);
  return first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}

std::string_view AfterBytes(std::string_view text, size_t count) {
  return text.substr(std::min(count, text.size()));
}

double CharacterCount(std::string_view text) {
  return static_cast<double>(
      std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

// Whether a text begins with something that is one edit away from a prefix which it does not begin
// with. If not, `*telling_bytes` of it were enough to tell: no text that shares them matches.
bool BeginsWithOneEdit(std::string_view text, std::string_view prefix, size_t* telling_bytes) {
  // One edit is enough only if it is enough at the first character that differs.
  size_t same = 0;
  size_t width = FirstCharacterBytes(prefix);
  while (text.substr(same, width) == prefix.substr(same, width)) {
    same += width;
    width = FirstCharacterBytes(prefix.substr(same));
  }
  const size_t next = same + FirstCharacterBytes(text.substr(same));
  *telling_bytes = 0;
  const auto continues = [&](size_t at, std::string_view rest) {
    const auto differing = std::ranges::mismatch(rest, AfterBytes(text, at)).in1;
    const auto equal_bytes = static_cast<size_t>(differing - rest.begin());
    *telling_bytes = std::max(*telling_bytes, at + equal_bytes + 1);
    return differing == rest.end();
  };
  const std::string_view later = AfterBytes(prefix, same + width);
  return continues(same, later) || continues(next, later) || continues(next, prefix.substr(same));
}

// The less there is to complete, the higher the rank, by the formula that Redis's replies follow.
float CompletionRank(const Suggestion& suggestion, std::string_view prefix) {
  constexpr float kRankOfEqual = 2147483648.0F;
  constexpr double kFactorOfEdit = 0.125;
  const std::string_view folded = suggestion.folded();
  if (folded == prefix) return kRankOfEqual;
  const double missing = std::abs(CharacterCount(folded) - CharacterCount(prefix));
  const double factor = folded.starts_with(prefix) ? 1 : kFactorOfEdit;
  return static_cast<float>(suggestion.score() * factor / std::sqrt(1 + missing));
}

// Equal ranks are in the tree's order.
bool IsBetterCompletion(const Completion& a, const Completion& b) {
  if (a.rank != b.rank) return a.rank > b.rank;
  return std::tuple(a.suggestion->folded(), a.suggestion->text()) <
         std::tuple(b.suggestion->folded(), b.suggestion->text());
}

// `best` is a heap with the worst on top. Matches come in the tree's order, so a tie loses.
void KeepAmongBest(Completion match, uint64_t count_max, std::vector<Completion>* best) {
  if (best->size() == count_max) {
    if (count_max == 0 || match.rank <= best->front().rank) return;
    std::ranges::pop_heap(*best, IsBetterCompletion);
    best->pop_back();
  }
  best->push_back(match);
  std::ranges::push_heap(*best, IsBetterCompletion);
}

}  // namespace

void Suggestion::Retain(Item item) {
  ShareCount::Add(item->owners_);
}

void Suggestion::Release(Item item) {
  if (ShareCount::Drop(item->owners_)) Free(item);
}

Suggestions Suggestions::Clone() const {
  Suggestions clone;
  clone.tree_ = tree_.Clone();
  clone.block_bytes_ = block_bytes_;
  return clone;
}

size_t Suggestions::size_bytes() const {
  return AllocationSize(sizeof(*this)) + tree_.size_bytes() + block_bytes_;
}

Suggestions::Tree::Cursor Suggestions::Seek(std::string_view folded, std::string_view text) const {
  return tree_.LowerBound([&](const Suggestion* other) {
    return std::tuple(other->folded(), other->text()) < std::tuple(folded, text);
  });
}

const Suggestion* Suggestions::Find(std::string_view text) const {
  if (text.size() > kSuggestionBytesMax) return nullptr;
  const Tree::Cursor at = Seek(FoldCase(text), text);
  return !at.at_end() && at.item()->text() == text ? at.item() : nullptr;
}

std::vector<Completion> Suggestions::Complete(const CompletionQuery& query, Pace& pace) const {
  constexpr uint64_t kUnitsOfVisit = 10;
  constexpr uint64_t kUnitsOfSearch = 100;
  const std::string prefix = FoldCase(query.prefix);
  std::vector<Completion> best;
  for (Tree::Cursor at = query.is_fuzzy ? tree_.Begin() : Seek(prefix, ""); !at.at_end();) {
    const std::string_view folded = at.item()->folded();
    size_t telling_bytes = 0;
    pace.Step(kUnitsOfVisit + folded.size() / 16);
    if (folded.starts_with(prefix) ||
        (query.is_fuzzy && BeginsWithOneEdit(folded, prefix, &telling_bytes))) {
      KeepAmongBest({at.item(), CompletionRank(*at.item(), prefix)}, query.count_max, &best);
      tree_.Next(at);
    } else if (query.is_fuzzy) {
      const std::string_view telling = folded.substr(0, telling_bytes);
      at = tree_.LowerBound([&](const Suggestion* other) {
        return other->folded().substr(0, telling_bytes) <= telling;
      });
      pace.Step(kUnitsOfSearch);
    } else {
      break;
    }
  }
  for (auto end = best.end(); end != best.begin(); --end) {
    std::pop_heap(best.begin(), end, IsBetterCompletion);
    pace.Step(kUnitsOfSearch);
  }
  return best;
}

bool Suggestions::Set(std::string_view text, double score, std::string_view payload) {
  const std::string folded = FoldCase(text);
  Suggestion head;
  head.text_bytes_ = static_cast<uint16_t>(text.size());
  head.folded_bytes_ = static_cast<uint16_t>(folded == text ? 0 : folded.size());
  head.payload_bytes_ = payload.size();
  head.score_ = score;
  auto* const made = new (Allocate(head.block_bytes())) Suggestion(head);
  char* end = reinterpret_cast<char*>(made + 1);
  end += text.copy(end, text.size());
  end += folded.copy(end, head.folded_bytes_);
  payload.copy(end, payload.size());
  block_bytes_ += AllocationSize(head.block_bytes());
  Tree::Cursor at = Seek(folded, text);
  const bool is_new = at.at_end() || at.item()->text() != text;
  is_new ? tree_.Insert(at, made) : Drop(tree_.Replace(at, made));
  return is_new;
}

bool Suggestions::Remove(std::string_view text) {
  const Suggestion* const found = Find(text);
  if (found == nullptr) return false;
  Tree::Cursor at = Seek(found->folded(), text);
  Drop(tree_.Erase(at));
  return true;
}

void Suggestions::Drop(Suggestion* suggestion) {
  block_bytes_ -= AllocationSize(suggestion->block_bytes());
  Suggestion::Release(suggestion);
}

bool Suggestions::Relocate(BlockMover& mover, uint64_t* place, size_t items_max) {
  for (const uint64_t begin = *place; *place < count() && *place - begin < items_max;) {
    bool own = false;
    const uint64_t end = tree_.RelocateNodes(
        *place, [&](void* node) { return mover.Move(node); }, &own);
    for (; own && *place < end; ++*place) {
      Tree::Cursor at = tree_.At(*place);
      tree_.Replace(at, static_cast<Suggestion*>(mover.MoveUnshared(at.item())));
    }
    *place = end;
  }
  return *place < count();
}

}  // namespace torc
