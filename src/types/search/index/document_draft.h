#pragma once

// DocumentDraft: a document on its way into the trees of an index. A small one is written in one go,
// a large one in steps between which others are served: first its terms, then its measures.

#include <absl/container/btree_set.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "types/search/index/document.h"
#include "types/search/text/analyzer.h"
#include "types/search/vectors/vector_index.h"

namespace torc {

using ValueTree = absl::btree_set<std::pair<double, DocumentId>>;

// What a key holds for an index.
struct DocumentReading {
  // What a measure counts for beside the bytes of a text, by the work that it makes.
  static constexpr size_t kMeasureBytes = 8;

  std::vector<std::vector<std::string>> values;  // by field
  std::string language;
  double score = 1;
  uint64_t fingerprint = 0;
  uint64_t terms_fingerprint = 0;  // of all that decides the document's occurrences
  size_t term_bytes = 0;
  size_t measure_bytes = 0;
};

// Whether the field's values become terms. Those of the others become measures.
inline bool HasTerms(const IndexField& field) {
  using enum IndexField::Kind;
  return field.kind == kText || field.kind == kTag || field.kind == kShape;
}

class DocumentDraft {
 public:
  struct Target {
    const IndexDefinition* definition = nullptr;
    Analyzer* analyzer = nullptr;
    TermDictionary* terms = nullptr;
    std::vector<ValueTree>* values = nullptr;                      // by field
    std::vector<std::unique_ptr<VectorIndex>>* vectors = nullptr;  // likewise
  };
  // The target and the record must outlive it. A record that has occurrences keeps them: they are
  // those of the reading.
  DocumentDraft(const Target* target, DocumentId id, Document* document, DocumentReading reading);

  // Writes about so many bytes of the reading; true once the record is whole.
  bool Write(size_t bytes_goal);
  // Goes on with a later reading of the key, unless what has been written is wrong for it.
  bool Adopt(DocumentReading* later);

  DocumentId id() const { return id_; }
  const Document& document() const { return *document_; }
  const DocumentReading& reading() const { return reading_; }
  // Of all its work.
  size_t size_bytes() const { return size_bytes_; }

 private:
  // Those of the present stage; true if none is left.
  bool AddFields();
  // These go on with a value, and return true at its end.
  bool AddWords(const IndexField& field, std::string_view text);
  bool AddTags(const IndexField& field, std::string_view value);
  bool AddMeasure(const IndexField& field, std::string_view value);
  void AddTerm(std::string key, uint32_t position);
  void Spend(size_t bytes) { left_bytes_ -= std::min(left_bytes_, bytes); }
  // Sorts the new occurrences, and merges runs of like lengths; after the last ones all runs.
  void SortOccurrences();
  void CountFrequencies();

  const Target* target_;
  DocumentId id_;
  Document* document_;
  DocumentReading reading_;
  bool has_terms_;  // all of them
  size_t size_bytes_;
  FieldIndex field_ = 0;
  size_t value_ = 0;
  size_t offset_ = 0;  // in that value
  uint32_t position_ = 0;
  size_t left_bytes_ = 0;         // of this step
  std::vector<size_t> run_ends_;  // the occurrences are sorted between two of them
};

}  // namespace torc
