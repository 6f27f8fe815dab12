#include "types/search/index/shard_index.h"

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"
#include "store/tier/cold_store.h"
#include "types/search/index/index_view.h"

namespace torc {
namespace {

// A document with more terms and measures is freed in slices, and a reading with more bytes is written
// so. Either takes some milliseconds.
constexpr size_t kLargeDocumentParts = 2048;
constexpr size_t kLargeReadingBytes = size_t{32} << 10;
constexpr size_t kFreedPartsPerStep = 128;

size_t PartsOfDocument(const Document& document) {
  return document.occurrences.size() + document.measures.size();
}

uint64_t BytesOfDocument(const Document& document) {
  constexpr uint64_t kBytesPerTreeEntry = 22;
  return sizeof(document) + document.key.size() + document.occurrences.size() * sizeof(Occurrence) +
         document.measures.size() * (sizeof(Measure) + kBytesPerTreeEntry) + kBytesPerTreeEntry;
}

}  // namespace

ShardIndex::ShardIndex(std::shared_ptr<const IndexSpec> spec, size_t partition_count,
                       uint64_t hash_seed)
    : spec_(std::move(spec)),
      hash_seed_(hash_seed),
      analyzer_(spec_->definition),
      parts_(partition_count),
      values_(spec_->definition.fields.size()) {
  for (const IndexField& field : spec_->definition.fields) {
    const bool is_vector = field.kind == IndexField::Kind::kVector;
    vectors_.push_back(is_vector ? std::make_unique<VectorIndex>(field.vector) : nullptr);
  }
  ++spec_->unbuilt_shard_count;
}

void ShardIndex::NoteBuilt() {
  if (!std::exchange(is_built_, true)) --spec_->unbuilt_shard_count;
}

uint64_t ShardIndex::vector_bytes() const {
  uint64_t bytes = 0;
  for (const auto& vectors : vectors_) bytes += vectors == nullptr ? 0 : vectors->allocated_bytes();
  return bytes;
}

void ShardIndex::Follow(PartitionId partition, uint32_t table_serial, bool is_scanned) {
  Part& part = parts_[partition.value()];
  for (IndexView* view : views_) {
    if (part.document_count > 0 && view->Covers(partition)) view->Lose();
  }
  for (auto draft = backlog_.begin(); draft != backlog_.end();)
    draft = draft->document().partition == partition ? Cancel(draft) : std::next(draft);
  stale_count_ += part.document_count;
  if (!is_scanned) build_.NoteRestart(partition);
  unscanned_count_ += is_scanned ? 0 : 1;
  unscanned_count_ -= part.is_scanned ? 0 : 1;
  part = {.table_serial = table_serial, .is_scanned = is_scanned};
}

void ShardIndex::ScanSome(PartitionId partition, const Keyspace& holder, UnixMs now) {
  Part& part = parts_[partition.value()];
  const auto update = [&](const Entry& entry) {
    if (spec_->Covers(entry)) Update(partition, entry, now, Cause::kScan);
  };
  // Damaged keys stay out of the index, as they stay out of reach.
  Status failure;
  const uint64_t next = holder.partitions().ScanPartition(spec_->db, partition, part.scan_position,
                                                          update, {.failure = &failure});
  if (IsPassingFailure(failure)) return;
  part.scan_position = next;
  part.is_scanned = part.scan_position == 0;
  unscanned_count_ -= part.is_scanned ? 1 : 0;
  build_.NoteStep();
}

std::optional<DocumentId> ShardIndex::Find(std::string_view key) const {
  const uint64_t hash = HashBytes(key, hash_seed_);
  for (auto at = by_key_.lower_bound({hash, 0}); at != by_key_.end() && at->first == hash; ++at) {
    if (documents_[at->second].key == key) return at->second;
  }
  return std::nullopt;
}

bool ShardIndex::Read(const Entry& entry, UnixMs now, DocumentReading* reading) {
  const IndexDefinition& definition = spec_->definition;
  if (entry.PartsDueAt(now) && AllValuesOf(entry, now, ValueSource::Matches::kFirst).empty())
    return false;
  if (spec_->filter) {
    std::vector<std::optional<std::string>> values;
    for (const ValueSource& source : spec_->filter_sources)
      values.push_back(source.Text(entry, now));
    if (!spec_->filter->Passes(values)) return false;
  }
  const auto text_of = [&](const std::optional<ValueSource>& source) {
    return source ? source->Text(entry, now).value_or("") : "";
  };
  const std::string language = Lowercase(text_of(spec_->language_source));
  const std::string score = text_of(spec_->score_source);
  reading->language = !language.empty() && IsLanguage(language) ? language : definition.language;
  reading->score = std::clamp(ParseDouble(score).value_or(definition.score), 0.0, 1e30);
  uint64_t of_terms = HashBytes(language, hash_seed_);
  uint64_t of_rest = HashBytes(score, hash_seed_);
  reading->values.resize(definition.fields.size());
  for (size_t i = 0; i < definition.fields.size(); ++i) {
    const IndexField& field = definition.fields[i];
    if (field.no_index && !field.sortable) continue;
    if (const char* const wrong =
            spec_->sources[i].Collect(entry, now, field, &reading->values[i])) {
      failures_ = {failures_.count + 1, wrong + (" (" + field.name + ")"),
                   std::string(entry.key())};
      return false;
    }
    const bool has_terms = HasTerms(field);
    uint64_t& fingerprint = has_terms ? of_terms : of_rest;
    for (const std::string& value : reading->values[i]) {
      fingerprint = HashBytes(value, fingerprint + i);
      reading->term_bytes += has_terms ? value.size() + 1 : 0;
      reading->measure_bytes += has_terms ? 0 : DocumentReading::kMeasureBytes;
    }
    if (field.index_missing && reading->values[i].empty()) of_terms = HashBytes("-", ~of_terms + i);
  }
  reading->terms_fingerprint = of_terms;
  reading->fingerprint =
      HashBytes({reinterpret_cast<const char*>(&of_terms), sizeof(of_terms)}, of_rest);
  return true;
}

uint64_t ShardIndex::AddView(IndexView* view) {
  views_.push_back(view);
  return ++last_view_serial_;
}

void ShardIndex::NoteChange(const Entry& entry) {
  const std::optional<DocumentId> id = views_.empty() ? std::nullopt : Find(entry.key());
  if (!id || !IsCurrent(documents_[*id])) return;
  for (IndexView* view : views_) {
    if (view->Covers(documents_[*id].partition)) view->NoteChange(*id, &entry);
  }
}

void ShardIndex::Update(PartitionId partition, const Entry& entry, UnixMs now, Cause cause) {
  NoteChange(entry);  // a field that has expired is no write
  DocumentReading reading;
  const bool is_document = Read(entry, now, &reading);
  std::optional<DocumentId> id = Find(entry.key());
  if (id && (!is_document || !IsCurrent(documents_[*id]) ||
             documents_[*id].fingerprint != reading.fingerprint)) {
    Erase(*std::exchange(id, std::nullopt));
  }
  SetFieldDeadline(entry.key(), NextFieldDeadlineMs(entry, now));
  const int64_t expiry_ms = entry.has_expiry() ? entry.expiry_ms() : Document::kNever;
  if (const Draft begun = FindDraft(entry.key()); begun != backlog_.end()) {
    if (is_document && begun->Adopt(&reading)) {
      documents_[begun->id()].expiry_ms = expiry_ms;
      return;
    }
    Cancel(begun);
  }
  if (!is_document) return;
  if (!id) id = Insert(partition, entry.key(), &reading, now, cause);
  documents_[*id].expiry_ms = expiry_ms;
}

void ShardIndex::Remove(std::string_view key) {
  SetFieldDeadline(key, std::nullopt);
  if (const std::optional<DocumentId> id = Find(key)) Erase(*id);
  if (const Draft begun = FindDraft(key); begun != backlog_.end()) Cancel(begun);
}

DocumentId ShardIndex::TakeRecord(const DocumentReading& reading) {
  if (views_.empty() && !retired_.empty()) {
    const DocumentId id = retired_.back().first;
    const auto known = terms_fingerprints_.find(id);
    size_t parts_left = kLargeDocumentParts;
    if (known != terms_fingerprints_.end() && known->second == reading.terms_fingerprint &&
        FreeMeasures(id, &parts_left)) {
      retired_.pop_back();
      return id;
    }
  }
  if (unused_.empty()) {
    unused_.push_back(static_cast<DocumentId>(documents_.size()));
    documents_.emplace_back();
  }
  const DocumentId id = unused_.back();
  unused_.pop_back();
  return id;
}

DocumentId ShardIndex::Insert(PartitionId partition, std::string_view key, DocumentReading* reading,
                              UnixMs now, Cause cause) {
  const DocumentId id = TakeRecord(*reading);
  for (IndexView* view : views_) {
    if (view->Covers(partition)) view->NoteChange(id, nullptr);
  }
  documents_[id].key = key;
  documents_[id].partition = partition;
  DocumentDraft draft(&target_, id, &documents_[id], std::move(*reading));
  if (MayDefer(draft, now, cause)) {
    backlog_.push_back(std::move(draft));
  } else {
    Write(draft, SIZE_MAX);
  }
  return id;
}

bool ShardIndex::MayDefer(const DocumentDraft& draft, UnixMs now, Cause cause) {
  constexpr size_t kBacklogBytesMax = size_t{8} << 20;
  constexpr size_t kDeferralsMax = 4;
  // Whoever waits says so at least that often.
  constexpr int64_t kAwaitedMs = 1000;
  if (draft.size_bytes() <= kLargeReadingBytes) return false;
  size_t backlog_bytes = 0;
  for (const DocumentDraft& earlier : backlog_) backlog_bytes += earlier.size_bytes();
  if (backlog_bytes >= kBacklogBytesMax) return false;
  if (awaited_at_ && now.value() > awaited_at_->value() + kAwaitedMs) NoteServed();
  return cause == Cause::kScan || !awaited_at_ || ++deferral_count_ <= kDeferralsMax;
}

void ShardIndex::NoteServed() {
  awaited_at_.reset();
  deferral_count_ = 0;
}

bool ShardIndex::Write(DocumentDraft& draft, size_t bytes_goal) {
  Document& document = documents_[draft.id()];
  const size_t parts_before = PartsOfDocument(document);
  ++values_version_;
  const bool is_whole = draft.Write(bytes_goal);
  // So writers cannot outrun the background work.
  FreeRetired(2 * (PartsOfDocument(document) - parts_before + 1));
  if (!is_whole) return false;
  Part& part = parts_[document.partition.value()];
  document.table_serial = part.table_serial;
  by_key_.emplace(HashBytes(document.key, hash_seed_), draft.id());
  ++part.document_count;
  part.length += document.length;
  document_bytes_ += BytesOfDocument(document);
  if (document.occurrences.size() > kLargeDocumentParts)
    terms_fingerprints_[draft.id()] = draft.reading().terms_fingerprint;
  return true;
}

bool ShardIndex::WriteSome() {
  constexpr size_t kBytesPerStep = 512;
  if (backlog_.empty()) return false;
  build_.NoteStep();
  if (Write(backlog_.front(), kBytesPerStep)) backlog_.pop_front();
  return true;
}

ShardIndex::Draft ShardIndex::FindDraft(std::string_view key) {
  return std::ranges::find_if(backlog_, [&](const auto& one) { return one.document().key == key; });
}

ShardIndex::Draft ShardIndex::Cancel(const Draft& draft) {
  retired_.emplace_back(draft->id(), last_view_serial_);
  return backlog_.erase(draft);
}

void ShardIndex::SetFieldDeadline(std::string_view key, std::optional<int64_t> deadline_ms) {
  if (const auto known = field_deadlines_.find(key); known != field_deadlines_.end()) {
    by_field_deadline_.erase({known->second, known->first});
    field_deadlines_.erase(known);
  }
  if (!deadline_ms) return;
  by_field_deadline_.emplace(*deadline_ms,
                             field_deadlines_.emplace(key, *deadline_ms).first->first);
}

std::optional<std::string> ShardIndex::DueKey(UnixMs now) const {
  const auto first = by_field_deadline_.begin();
  if (first == by_field_deadline_.end() || first->first >= now.value()) return std::nullopt;
  return std::string(first->second);
}

void ShardIndex::Erase(DocumentId id) {
  Document& document = documents_[id];
  if (IsCurrent(document)) {
    --parts_[document.partition.value()].document_count;
    parts_[document.partition.value()].length -= document.length;
  } else {
    --stale_count_;
  }
  by_key_.erase({HashBytes(document.key, hash_seed_), id});
  document.table_serial = 0;
  document_bytes_ -= BytesOfDocument(document);
  size_t parts_left = kLargeDocumentParts;
  if (views_.empty() && PartsOfDocument(document) <= parts_left) {
    FreeRecord(id, &parts_left);
  } else {
    retired_.emplace_back(id, last_view_serial_);
  }
}

bool ShardIndex::FreeRetired(size_t parts_max) {
  const auto has_unneeded = [this] {
    return !retired_.empty() && (views_.empty() || retired_.front().second < views_[0]->serial());
  };
  while (parts_max > 0 && has_unneeded() && FreeRecord(retired_.front().first, &parts_max)) {
    retired_.pop_front();
    parts_max -= std::min<size_t>(parts_max, 1);
  }
  return has_unneeded();
}

bool ShardIndex::FreeMeasures(DocumentId id, size_t* parts_left) {
  std::vector<Measure>& measures = documents_[id].measures;
  ++values_version_;
  for (; *parts_left > 0 && !measures.empty(); --*parts_left, measures.pop_back()) {
    const Measure& measure = measures.back();
    if (VectorIndex* const vectors = vectors_[measure.field].get()) {
      vectors->Remove(measure.vector);
    } else {
      values_[measure.field].erase({measure.value, id});
    }
  }
  return measures.empty();
}

bool ShardIndex::FreeRecord(DocumentId id, size_t* parts_left) {
  Document& document = documents_[id];
  std::vector<Occurrence>& occurrences = document.occurrences;
  terms_fingerprints_.erase(id);
  for (; *parts_left > 0 && !occurrences.empty(); --*parts_left) {
    const TermId term = occurrences.back().term;
    occurrences.pop_back();
    if (occurrences.empty() || occurrences.back().term != term) terms_.Remove(term, id);
  }
  if (!FreeMeasures(id, parts_left) || !occurrences.empty()) return false;
  std::string().swap(document.key);
  document = {};
  unused_.push_back(id);
  return true;
}

bool ShardIndex::TidySome() {
  constexpr int kLooksMax = 512;
  constexpr int kLooksPerErasure = 64;
  if (FreeRetired(kFreedPartsPerStep)) return true;
  for (int looks = 0; stale_count_ > 0 && looks < kLooksMax; ++looks) {
    if (++sweep_at_ >= documents_.size()) sweep_at_ = 0;
    const Document& document = documents_[sweep_at_];
    if (document.table_serial == 0 || IsCurrent(document)) continue;
    Erase(static_cast<DocumentId>(sweep_at_));
    looks += kLooksPerErasure;
  }
  if (stale_count_ > 0 || FreeRetired(0)) return true;
  // An empty one frees its pages, in which a paused search may stand.
  return std::ranges::any_of(vectors_, [this](const auto& some) {
    return some && (views_.empty() || some->size() > 0) && some->Work();
  });
}

bool ShardIndex::FreeSome() {
  constexpr size_t kDocumentsMax = 16;
  constexpr size_t kTermsMax = 1024;
  while (!backlog_.empty()) Cancel(backlog_.begin());
  if (FreeRetired(kFreedPartsPerStep)) return true;
  for (auto& vectors : vectors_) {
    if (vectors != nullptr && vectors->FreeSome()) return true;
    vectors.reset();
  }
  for (size_t i = 0; i < kDocumentsMax && !documents_.empty(); ++i) {
    if (documents_.back().table_serial != 0) Erase(static_cast<DocumentId>(documents_.size() - 1));
    if (!retired_.empty()) return true;
    documents_.pop_back();
  }
  unused_.clear();
  for (size_t i = 0; i < kDocumentsMax && !field_deadlines_.empty(); ++i)
    SetFieldDeadline(field_deadlines_.begin()->first, std::nullopt);
  return !documents_.empty() || !field_deadlines_.empty() || terms_.FreeSome(kTermsMax);
}

}  // namespace torc
