#include "types/search/index/value_source.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/earth.h"
#include "base/text.h"
#include "types/hash/hash.h"
#include "types/json/json.h"
#include "types/search/vectors/vector_index.h"

namespace torc {
namespace {

using SourceKind = IndexField::Kind;
constexpr const char* kSourceWrongType = "Invalid JSON type for the attribute";

template <typename Value>
std::string BytesOfValue(const Value& value) {
  return {reinterpret_cast<const char*>(&value), sizeof(value)};
}

bool HasFieldExpired(const RecordView& records, RecordView::Place at, UnixMs now) {
  const int64_t deadline_ms = records.Rank(at);
  return deadline_ms != kUnranked && deadline_ms < now.value();
}

// "longitude,latitude", or with a blank between them.
std::optional<IndexedPoint> ParseIndexedPoint(std::string_view text) {
  text = TrimBlanks(text);
  const size_t end = text.find(text.find(',') != std::string_view::npos ? ',' : ' ');
  if (end == std::string_view::npos) return std::nullopt;
  const auto longitude = ParseDouble(TrimBlanks(text.substr(0, end)));
  const auto latitude = ParseDouble(TrimBlanks(text.substr(end + 1)));
  if (!longitude || !latitude || std::abs(*longitude) > kLongitudeMax ||
      std::abs(*latitude) > kLatitudeMax)
    return std::nullopt;
  return IndexedPoint{*longitude, *latitude};
}

const char* CollectFromText(std::string text, const IndexField& field,
                            std::vector<std::string>* values) {
  if (field.kind == SourceKind::kNumeric) {
    const std::optional<double> number = ParseDouble(text);
    if (!number) return "Invalid numeric value";
    text = BytesOfValue(*number);
  } else if (field.kind == SourceKind::kGeo) {
    const std::optional<IndexedPoint> point = ParseIndexedPoint(text);
    if (!point) return "Invalid geo string";
    text = BytesOfValue(*point);
  } else if (field.kind == SourceKind::kShape) {
    std::optional<std::string> shape = ParseShape(text, field.surface);
    if (!shape) return kInvalidShape;
    text = *std::move(shape);
  } else if (field.kind == SourceKind::kVector && text.size() != field.vector.vector_bytes()) {
    return "Invalid vector length";
  }
  values->push_back(std::move(text));
  return nullptr;
}

const char* CollectJsonVector(JsonView array, const IndexField& field,
                              std::vector<std::string>* values) {
  if (array.kind() != JsonKind::kArray) return kSourceWrongType;
  if (array.size() != field.vector.dimensions) return "Invalid vector length";
  std::vector<double> elements;
  elements.reserve(field.vector.dimensions);
  for (JsonCursor at(array); !at.done(); at.Next()) {
    if (!at.value().is_number()) return "Invalid vector element";
    elements.push_back(at.value().number());
  }
  std::optional<std::string> bytes = EncodeVector(elements, field.vector);
  if (!bytes) return "Invalid vector element";
  values->push_back(*std::move(bytes));
  return nullptr;
}

const char* CollectJsonScalar(JsonView value, const IndexField& field,
                              std::vector<std::string>* values) {
  if (value.kind() == JsonKind::kNull) return nullptr;
  if (field.kind == SourceKind::kVector) return CollectJsonVector(value, field, values);
  if (field.kind == SourceKind::kNumeric) {
    if (!value.is_number()) return kSourceWrongType;
    values->push_back(BytesOfValue(value.number()));
    return nullptr;
  }
  if (field.kind == SourceKind::kTag && value.kind() == JsonKind::kBoolean)
    return CollectFromText(value.boolean() ? "true" : "false", field, values);
  if (value.kind() != JsonKind::kString) return kSourceWrongType;
  return CollectFromText(std::string(value.string()), field, values);
}

// An array is a list of values, unless it is a vector.
const char* CollectFromJson(JsonView value, const IndexField& field,
                            std::vector<std::string>* values) {
  const bool is_list =
      value.kind() == JsonKind::kArray &&
      (field.kind != SourceKind::kVector || (value.size() > 0 && !value.At(0).is_number()));
  if (!is_list) return CollectJsonScalar(value, field, values);
  for (JsonCursor at(value); !at.done(); at.Next()) {
    if (const char* const wrong = CollectJsonScalar(at.value(), field, values)) return wrong;
  }
  return nullptr;
}

}  // namespace

ValueSource::ValueSource(std::string_view identifier, bool on_json)
    : identifier_(identifier), on_json_(on_json), is_key_(identifier == "__key") {
  if (!on_json || is_key_) return;
  StatusOr<JsonPath> path = JsonPath::Parse(identifier);
  if (path.ok() && !(*path).is_projection())
    path_ = std::make_shared<const JsonPath>(std::move(*path));
}

std::optional<std::string> ValueSource::Text(const Entry& entry, UnixMs now,
                                             Matches matches) const {
  if (is_key_) return std::string(entry.key());
  if (!on_json_) {
    const PlainEntry plain = PlainHash(entry);
    const HashView::Field field = HashView(*plain).Find(CompactNeedle(identifier_));
    if (!field || HasFieldExpired(field.leaf, field.at, now)) return std::nullopt;
    return std::string(CompactText(field.value()).view());
  }
  const PlainEntry plain = PlainJson(entry);
  std::vector<JsonView> found;
  if (path_ == nullptr || !path_->Select(JsonOf(*plain), &found) || found.empty())
    return std::nullopt;
  std::string text;
  if (matches == Matches::kAll) {
    for (const JsonView value : found) AppendJsonText(value, &(text += text.empty() ? '[' : ','));
    return text + ']';
  }
  if (found[0].kind() == JsonKind::kString) return std::string(found[0].string());
  if (found[0].kind() == JsonKind::kNull) return std::nullopt;
  AppendJsonText(found[0], &text);
  return text;
}

const char* ValueSource::Collect(const Entry& entry, UnixMs now, const IndexField& field,
                                 std::vector<std::string>* values) const {
  if (path_ == nullptr) {
    std::optional<std::string> text = Text(entry, now);
    return text ? CollectFromText(*std::move(text), field, values) : nullptr;
  }
  const PlainEntry plain = PlainJson(entry);
  std::vector<JsonView> found;
  if (!path_->Select(JsonOf(*plain), &found)) return "The path takes too long";
  for (const JsonView value : found) {
    if (const char* const wrong = CollectFromJson(value, field, values)) return wrong;
  }
  return nullptr;
}

std::vector<std::string> AllValuesOf(const Entry& entry, UnixMs now, ValueSource::Matches matches) {
  std::vector<std::string> all;
  if (entry.type() == ValueType::kJson) {
    const bool is_array = matches == ValueSource::Matches::kAll;
    all = {"$", is_array ? "[" : ""};
    AppendJsonText(JsonOf(*PlainJson(entry)), &all[1]);
    if (is_array) all[1] += ']';
    return all;
  }
  const PlainEntry plain = PlainHash(entry);
  const HashView hash(*plain);
  all.reserve(2 * hash.size());
  hash.ForEach([&](RecordView records, RecordView::Place at) {
    if (HasFieldExpired(records, at, now)) return true;
    all.emplace_back(CompactText(records.Key(at)).view());
    all.emplace_back(CompactText(records.Value(at)).view());
    return true;
  });
  return all;
}

std::optional<int64_t> NextFieldDeadlineMs(const Entry& entry, UnixMs now) {
  if (!entry.has_parts_deadline()) return std::nullopt;
  int64_t next_ms = entry.parts_deadline_ms();
  if (next_ms < now.value()) {
    next_ms = Entry::kNoPartsDeadline;
    HashView(entry).ForEach([&](RecordView records, RecordView::Place at) {
      if (records.Rank(at) >= now.value()) next_ms = std::min(next_ms, records.Rank(at));
      return true;
    });
  }
  return next_ms == Entry::kNoPartsDeadline ? std::nullopt : std::optional(next_ms);
}

}  // namespace torc
