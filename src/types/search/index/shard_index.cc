#include "types/search/index/shard_index.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/text.h"
#include "types/search/index/index_view.h"
#include "types/search/text/phonetic.h"

namespace torc {
namespace {

// Positions between two values of one field, so that no phrase runs from one into the next.
constexpr uint32_t kValueGap = 100;

uint32_t PlaceOfWord(FieldIndex field, uint32_t position) {
  return uint32_t{field} << Occurrence::kPositionBits |
         std::min(position, Occurrence::kPositionMax);
}

uint64_t BytesOfDocument(const Document& document) {
  constexpr uint64_t kBytesPerTreeEntry = 22;
  return sizeof(document) + document.key.size() + document.occurrences.size() * sizeof(Occurrence) +
         document.measures.size() * (sizeof(Measure) + kBytesPerTreeEntry) + kBytesPerTreeEntry;
}

}  // namespace

// What a key holds for the index.
struct ShardIndex::Reading {
  std::vector<std::vector<std::string>> values;  // by field
  std::string language;
  double score = 1;
  uint64_t fingerprint = 0;
};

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

void ShardIndex::Follow(PartitionId partition, uint32_t table_serial, bool is_scanned) {
  Part& part = parts_[partition.value()];
  for (IndexView* view : views_) {
    if (part.document_count > 0 && view->Covers(partition)) view->Lose();
  }
  stale_count_ += part.document_count;
  part = {.table_serial = table_serial, .is_scanned = is_scanned};
}

void ShardIndex::ScanSome(PartitionId partition, const Keyspace& holder, UnixMs now) {
  Part& part = parts_[partition.value()];
  part.scan_position = holder.partitions().ScanPartition(spec_->db, partition, part.scan_position,
                                                         [&](const Entry& entry) {
                                                           if (spec_->Covers(entry))
                                                             Update(partition, entry, now);
                                                         });
  part.is_scanned = part.scan_position == 0;
}

std::optional<DocumentId> ShardIndex::Find(std::string_view key) const {
  const uint64_t hash = HashBytes(key, hash_seed_);
  for (auto at = by_key_.lower_bound({hash, 0}); at != by_key_.end() && at->first == hash; ++at) {
    if (documents_[at->second].key == key) return at->second;
  }
  return std::nullopt;
}

bool ShardIndex::Read(const Entry& entry, UnixMs now, Reading* reading) {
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
  uint64_t fingerprint = HashBytes(score, HashBytes(language, hash_seed_));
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
    for (const std::string& value : reading->values[i])
      fingerprint = HashBytes(value, fingerprint + i);
  }
  reading->fingerprint = fingerprint;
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

void ShardIndex::Update(PartitionId partition, const Entry& entry, UnixMs now) {
  NoteChange(entry);  // a field that has expired is no write
  Reading reading;
  const bool is_document = Read(entry, now, &reading);
  std::optional<DocumentId> id = Find(entry.key());
  if (id && (!is_document || !IsCurrent(documents_[*id]) ||
             documents_[*id].fingerprint != reading.fingerprint)) {
    Erase(*std::exchange(id, std::nullopt));
  }
  SetFieldDeadline(entry.key(), NextFieldDeadlineMs(entry, now));
  if (!is_document) return;
  if (!id) id = Insert(partition, entry.key(), reading);
  documents_[*id].expiry_ms = entry.has_expiry() ? entry.expiry_ms() : Document::kNever;
}

void ShardIndex::Remove(std::string_view key) {
  SetFieldDeadline(key, std::nullopt);
  if (const std::optional<DocumentId> id = Find(key)) Erase(*id);
}

DocumentId ShardIndex::Insert(PartitionId partition, std::string_view key, const Reading& reading) {
  if (unused_.empty()) {
    unused_.push_back(static_cast<DocumentId>(documents_.size()));
    documents_.emplace_back();
  }
  const DocumentId id = unused_.back();
  unused_.pop_back();
  for (IndexView* view : views_) {
    if (view->Covers(partition)) view->NoteChange(id, nullptr);
  }
  ++values_version_;
  Part& part = parts_[partition.value()];
  Document& document = documents_[id];
  document.key = key;
  document.fingerprint = reading.fingerprint;
  document.table_serial = part.table_serial;
  document.partition = partition;
  document.score = static_cast<float>(reading.score);
  const std::vector<IndexField>& fields = spec_->definition.fields;
  uint32_t position = 0;
  for (FieldIndex i = 0; i < static_cast<FieldIndex>(fields.size()); ++i) {
    if (fields[i].index_missing && reading.values[i].empty())
      document.occurrences.push_back({terms_.Add(MissingKey(i), id), PlaceOfWord(i, 0)});
    if (fields[i].kind != IndexField::Kind::kText) {
      AddValues(id, i, reading.values[i]);
    } else if (!fields[i].no_index) {
      position = AddWords(id, i, reading, position);
    }
  }
  std::ranges::sort(document.occurrences);
  document.occurrences.shrink_to_fit();
  float frequency = 0;
  for (size_t i = 0; i < document.occurrences.size(); ++i) {
    const Occurrence& occurrence = document.occurrences[i];
    if (i > 0 && occurrence.term != document.occurrences[i - 1].term) frequency = 0;
    const IndexField& field = fields[occurrence.field()];
    if (field.kind == IndexField::Kind::kText) frequency += static_cast<float>(field.weight);
    document.frequency_max = std::max(document.frequency_max, frequency);
  }
  by_key_.emplace(HashBytes(key, hash_seed_), id);
  ++part.document_count;
  part.length += document.length;
  document_bytes_ += BytesOfDocument(document);
  return id;
}

uint32_t ShardIndex::AddWords(DocumentId id, FieldIndex field, const Reading& reading,
                              uint32_t position) {
  const IndexField& options = spec_->definition.fields[field];
  Document& document = documents_[id];
  const auto add = [&](std::string key) {
    document.occurrences.push_back({terms_.Add(std::move(key), id), PlaceOfWord(field, position)});
  };
  for (const std::string& text : reading.values[field]) {
    if (&text != reading.values[field].data())
      position = std::min(position + kValueGap, Occurrence::kPositionMax);
    if (text.empty() && options.index_empty) add(WordKey(""));
    analyzer_.ForEachWord(text, reading.language, [&](const TextToken& token) {
      add(WordKey(token.word));
      const std::string_view stem =
          options.no_stem ? "" : analyzer_.Stem(token.word, reading.language);
      if (!stem.empty() && stem != token.word) add(StemKey(stem));
      const std::string sound = options.phonetic ? SoundOfWord(token.word) : "";
      if (!sound.empty()) add(SoundKey(sound));
      document.length += static_cast<float>(options.weight);
      ++position;
    });
  }
  // SLOP reaches into the next field, as in Redis, but a phrase does not.
  return std::min(position + 1, Occurrence::kPositionMax);
}

void ShardIndex::AddValues(DocumentId id, FieldIndex field,
                           const std::vector<std::string>& values) {
  const IndexField& options = spec_->definition.fields[field];
  Document& document = documents_[id];
  for (const std::string& value : values) {
    Measure measure{.field = field};
    const bool is_shape = options.kind == IndexField::Kind::kShape;
    if (options.kind == IndexField::Kind::kTag || is_shape) {
      if (options.no_index) return;
      for (const std::string& tag : is_shape ? std::vector{value} : SplitTags(value, options))
        document.occurrences.push_back({terms_.Add(TagKey(field, tag), id), PlaceOfWord(field, 0)});
      continue;
    }
    if (options.kind == IndexField::Kind::kVector) {
      measure.vector = vectors_[field]->Add(id, value);
    } else if (options.kind == IndexField::Kind::kGeo) {
      measure.value = LoadLe<IndexedPoint>(value.data()).latitude;
      measure.longitude = LoadLe<IndexedPoint>(value.data()).longitude;
    } else {
      measure.value = LoadLe<double>(value.data());
    }
    if (vectors_[field] == nullptr && !options.no_index) values_[field].emplace(measure.value, id);
    document.measures.push_back(measure);
  }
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
  views_.empty() ? FreeRecord(id) : retired_.push_back({id, last_view_serial_});
  // So writers cannot outrun the background work.
  FreeRetired();
}

bool ShardIndex::FreeRetired() {
  const auto has_unneeded = [this] {
    return !retired_.empty() && (views_.empty() || retired_.front().second < views_[0]->serial());
  };
  for (int i = 0; i < 2 && has_unneeded(); ++i, retired_.pop_front())
    FreeRecord(retired_.front().first);
  return has_unneeded();
}

void ShardIndex::FreeRecord(DocumentId id) {
  Document& document = documents_[id];
  ++values_version_;
  for (size_t i = 0; i < document.occurrences.size(); ++i) {
    const TermId term = document.occurrences[i].term;
    if (i == 0 || term != document.occurrences[i - 1].term) terms_.Remove(term, id);
  }
  for (const Measure& measure : document.measures) {
    if (VectorIndex* const vectors = vectors_[measure.field].get()) {
      vectors->Remove(measure.vector);
    } else {
      values_[measure.field].erase({measure.value, id});
    }
  }
  document_bytes_ -= BytesOfDocument(document);
  std::string().swap(document.key);
  document = {};
  unused_.push_back(id);
}

bool ShardIndex::TidySome() {
  constexpr int kLooksMax = 512;
  constexpr int kLooksPerErasure = 64;
  if (FreeRetired()) return true;
  for (int looks = 0; stale_count_ > 0 && looks < kLooksMax; ++looks) {
    if (++sweep_at_ >= documents_.size()) sweep_at_ = 0;
    const Document& document = documents_[sweep_at_];
    if (document.table_serial == 0 || IsCurrent(document)) continue;
    Erase(static_cast<DocumentId>(sweep_at_));
    looks += kLooksPerErasure;
  }
  if (stale_count_ > 0) return true;
  // An empty one frees its pages, in which a paused search may stand.
  return std::ranges::any_of(vectors_, [this](const auto& some) {
    return some && (views_.empty() || some->size() > 0) && some->Work();
  });
}

bool ShardIndex::FreeSome() {
  constexpr size_t kDocumentsMax = 16;
  constexpr size_t kTermsMax = 1024;
  if (FreeRetired()) return true;
  for (auto& vectors : vectors_) {
    if (vectors != nullptr && vectors->FreeSome()) return true;
    vectors.reset();
  }
  for (size_t i = 0; i < kDocumentsMax && !documents_.empty(); ++i) {
    if (documents_.back().table_serial != 0) Erase(static_cast<DocumentId>(documents_.size() - 1));
    documents_.pop_back();
  }
  unused_.clear();
  for (size_t i = 0; i < kDocumentsMax && !field_deadlines_.empty(); ++i)
    SetFieldDeadline(field_deadlines_.begin()->first, std::nullopt);
  return !documents_.empty() || !field_deadlines_.empty() || terms_.FreeSome(kTermsMax);
}

}  // namespace torc
