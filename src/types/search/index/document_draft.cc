#include "types/search/index/document_draft.h"

#include <algorithm>

#include "base/bytes.h"
#include "types/search/index/value_source.h"
#include "types/search/text/phonetic.h"

namespace torc {
namespace {

// Positions between two values of one field, so that no phrase runs from one into the next.
constexpr uint32_t kValueGap = 100;

}  // namespace

DocumentDraft::DocumentDraft(const Target* target, DocumentId id, Document* document,
                             DocumentReading reading)
    : target_(target),
      id_(id),
      document_(document),
      reading_(std::move(reading)),
      has_terms_(!document->occurrences.empty()),
      size_bytes_(reading_.measure_bytes + (has_terms_ ? 0 : reading_.term_bytes)) {}

bool DocumentDraft::Adopt(DocumentReading* later) {
  if (later->fingerprint == reading_.fingerprint) return true;
  if (has_terms_ || later->terms_fingerprint != reading_.terms_fingerprint) return false;
  reading_ = std::move(*later);
  size_bytes_ = reading_.measure_bytes + reading_.term_bytes;
  return true;
}

bool DocumentDraft::Write(size_t bytes_goal) {
  left_bytes_ = bytes_goal;
  if (!has_terms_) {
    has_terms_ = AddFields();
    SortOccurrences();
    if (!has_terms_) return false;
    document_->occurrences.shrink_to_fit();
    CountFrequencies();
    field_ = 0;
  }
  document_->fingerprint = reading_.fingerprint;
  document_->score = static_cast<float>(reading_.score);
  return AddFields();
}

bool DocumentDraft::AddFields() {
  const std::vector<IndexField>& fields = target_->definition->fields;
  for (; field_ < fields.size(); ++field_, value_ = 0) {
    const IndexField& field = fields[field_];
    const std::vector<std::string>& values = reading_.values[field_];
    const bool is_text = field.kind == IndexField::Kind::kText;
    const bool is_due = has_terms_ ? !HasTerms(field) : HasTerms(field) && !field.no_index;
    while (is_due && value_ < values.size()) {
      if (left_bytes_ == 0) return false;
      const bool has_ended = has_terms_ ? AddMeasure(field, values[value_])
                             : is_text  ? AddWords(field, values[value_])
                                        : AddTags(field, values[value_]);
      if (!has_ended) continue;
      ++value_;
      offset_ = 0;
    }
    if (!has_terms_ && field.index_missing && values.empty()) AddTerm(MissingKey(field_), 0);
    // SLOP reaches into the next field, as in Redis, but a phrase does not.
    if (is_due && is_text) position_ = std::min(position_ + 1, Occurrence::kPositionMax);
  }
  return true;
}

void DocumentDraft::AddTerm(std::string key, uint32_t position) {
  const uint32_t place =
      uint32_t{field_} << Occurrence::kPositionBits | std::min(position, Occurrence::kPositionMax);
  document_->occurrences.push_back({target_->terms->Add(std::move(key), id_), place});
}

bool DocumentDraft::AddWords(const IndexField& field, std::string_view text) {
  if (value_ > 0 && offset_ == 0)
    position_ = std::min(position_ + kValueGap, Occurrence::kPositionMax);
  if (text.empty() && field.index_empty) AddTerm(WordKey(""), position_);
  Analyzer& analyzer = *target_->analyzer;
  const auto add = [&](const TextToken& token) {
    AddTerm(WordKey(token.word), position_);
    const std::string_view stem = field.no_stem ? "" : analyzer.Stem(token.word, reading_.language);
    if (!stem.empty() && stem != token.word) AddTerm(StemKey(stem), position_);
    const std::string sound = field.phonetic ? SoundOfWord(token.word) : "";
    if (!sound.empty()) AddTerm(SoundKey(sound), position_);
    document_->length += static_cast<float>(field.weight);
    ++position_;
  };
  const size_t read_bytes =
      analyzer.ForEachWord(text.substr(offset_), reading_.language, add, left_bytes_);
  Spend(read_bytes + 1);
  offset_ += read_bytes;
  return offset_ >= text.size();
}

bool DocumentDraft::AddTags(const IndexField& field, std::string_view value) {
  const bool is_shape = field.kind == IndexField::Kind::kShape;
  size_t end = value.size();
  if (!is_shape && field.separator != 0)
    end = std::min(end, value.find(field.separator, offset_ + std::min(left_bytes_, end)));
  if (is_shape) {
    AddTerm(TagKey(field_, value), 0);
  } else {
    for (const std::string& tag : SplitTags(value.substr(offset_, end - offset_), field))
      AddTerm(TagKey(field_, tag), 0);
  }
  Spend(end + 1 - offset_);
  offset_ = end + 1;
  return end == value.size();
}

bool DocumentDraft::AddMeasure(const IndexField& field, std::string_view value) {
  Measure measure{.field = field_};
  if (field.kind == IndexField::Kind::kVector) {
    measure.vector = (*target_->vectors)[field_]->Add(id_, value);
  } else if (field.kind == IndexField::Kind::kGeo) {
    measure.value = LoadLe<IndexedPoint>(value.data()).latitude;
    measure.longitude = LoadLe<IndexedPoint>(value.data()).longitude;
  } else {
    measure.value = LoadLe<double>(value.data());
  }
  if (field.kind != IndexField::Kind::kVector && !field.no_index)
    (*target_->values)[field_].emplace(measure.value, id_);
  document_->measures.push_back(measure);
  Spend(DocumentReading::kMeasureBytes);
  return true;
}

void DocumentDraft::SortOccurrences() {
  std::vector<Occurrence>& all = document_->occurrences;
  const auto at = [&](size_t index) { return all.begin() + static_cast<ptrdiff_t>(index); };
  const auto last_end = [this] { return run_ends_.empty() ? size_t{0} : run_ends_.back(); };
  std::sort(at(last_end()), all.end());
  while (!run_ends_.empty()) {
    const size_t middle = run_ends_.back();
    const size_t begin = run_ends_.size() > 1 ? run_ends_[run_ends_.size() - 2] : 0;
    if (!has_terms_ && middle - begin > 2 * (all.size() - middle)) break;
    std::inplace_merge(at(begin), at(middle), all.end());
    run_ends_.pop_back();
  }
  if (!has_terms_ && all.size() > last_end()) run_ends_.push_back(all.size());
}

void DocumentDraft::CountFrequencies() {
  const std::vector<Occurrence>& all = document_->occurrences;
  float frequency = 0;
  for (size_t i = 0; i < all.size(); ++i) {
    if (i > 0 && all[i].term != all[i - 1].term) frequency = 0;
    const IndexField& field = target_->definition->fields[all[i].field()];
    if (field.kind == IndexField::Kind::kText) frequency += static_cast<float>(field.weight);
    document_->frequency_max = std::max(document_->frequency_max, frequency);
  }
}

}  // namespace torc
