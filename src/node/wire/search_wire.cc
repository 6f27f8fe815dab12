#include "node/wire/search_wire.h"

#include <cmath>
#include <concepts>
#include <type_traits>

#include "base/bytes.h"

namespace torc::cluster {
namespace {

// The fields of each structure in their order, for both directions.
template <typename Visit, typename Value>
void VisitSearchFields(Visit& visit, Value& v) {
  using Type = std::remove_const_t<Value>;
  if constexpr (std::same_as<Type, RoundRequest>) {
    visit(v.kind, v.command, v.index, v.fingerprint, v.random, v.stats, v.dialect, v.timeout_ms,
          v.began_ns);
  } else if constexpr (std::same_as<Type, SearchAnswer>) {
    visit(v.error, v.stats, v.selections, v.texts, v.figures.last_error, v.figures.last_error_key);
    for (auto& count : v.figures.counts) visit(count);
  } else if constexpr (std::same_as<Type, TermStats>) {
    visit(v.document_count, v.length, v.documents_by_term);
  } else if constexpr (std::same_as<Type, SelectionAnswer>) {
    visit(v.totals.count, v.totals.score_max, v.hits);
  } else {
    static_assert(std::same_as<Type, RankedHit>);
    visit(v.hit.key, v.hit.score, v.hit.distance, v.hit.sort_value, v.hit.values, v.hit.all,
          v.order.is_missing, v.order.number, v.order.text);
  }
}

using TermCounts = decltype(TermStats::documents_by_term);

class SearchWriter {
 public:
  explicit SearchWriter(std::string* out) : writer_(out) {}
  void operator()(const auto&... fields) { (Put(fields), ...); }

 private:
  void Put(uint64_t number) { writer_.Varint(number); }
  void Put(bool flag) { writer_.U8(flag ? 1 : 0); }
  void Put(double number) { writer_.Fixed(number); }
  void Put(IndexNeed kind) { writer_.U8(static_cast<uint8_t>(kind)); }
  void Put(const std::string& text) { writer_.Blob(text); }
  void Put(const std::optional<std::string>& text) {
    Put(text.has_value());
    if (text) Put(*text);
  }
  void Put(const TermCounts& counts) {
    writer_.Varint(counts.size());
    for (const auto& [key, count] : counts) (*this)(key, count);
  }
  template <typename Item>
  void Put(const std::vector<Item>& items) {
    writer_.Varint(items.size());
    for (const Item& item : items) Put(item);
  }
  template <typename Value>
  void Put(const Value& value) {
    VisitSearchFields(*this, value);
  }

  ByteWriter writer_;
};

// Lists grow with what has been read, not with the count that they claim.
class SearchReader {
 public:
  explicit SearchReader(std::string_view bytes) : reader_(bytes) {}
  void operator()(auto&... fields) { (Get(fields), ...); }
  bool done() const { return reader_.done(); }

 private:
  void Get(uint64_t& number) { number = reader_.Varint(); }
  void Get(bool& flag) { flag = reader_.U8() != 0; }
  void Get(double& number) {
    number = reader_.Fixed<double>();
    if (std::isnan(number)) reader_.Invalidate();
  }
  void Get(IndexNeed& kind) {
    kind = static_cast<IndexNeed>(reader_.U8());
    if (kind > IndexNeed::kKeys) reader_.Invalidate();
  }
  void Get(std::string& text) { text = reader_.Blob(reader_.remaining()); }
  void Get(std::optional<std::string>& text) {
    if (reader_.U8() != 0) Get(text.emplace());
  }
  void Get(TermCounts& counts) {
    for (uint64_t left = reader_.Varint(); left > 0 && reader_.ok(); --left) {
      std::string key;
      Get(key);
      Get(counts[key]);
    }
  }
  template <typename Item>
  void Get(std::vector<Item>& items) {
    for (uint64_t left = reader_.Varint(); left > 0 && reader_.ok(); --left)
      Get(items.emplace_back());
  }
  template <typename Value>
  void Get(Value& value) {
    VisitSearchFields(*this, value);
  }

  ByteReader reader_;
};

template <typename Value>
std::string SearchBytesOf(const Value& value) {
  std::string bytes = "+";  // so that it is never taken for an error reply
  SearchWriter{&bytes}(value);
  return bytes;
}

template <typename Value>
std::optional<Value> SearchValueOf(std::string_view bytes) {
  if (!bytes.starts_with('+')) return std::nullopt;
  std::optional<Value> value(std::in_place);
  SearchReader reader(bytes.substr(1));
  reader(*value);
  if (!reader.done()) value.reset();
  return value;
}

}  // namespace

std::string EncodeRoundRequest(const RoundRequest& request) {
  return SearchBytesOf(request);
}

std::string EncodeSearchAnswer(const SearchAnswer& answer) {
  return SearchBytesOf(answer);
}

std::optional<RoundRequest> DecodeRoundRequest(std::string_view bytes) {
  return SearchValueOf<RoundRequest>(bytes);
}

std::optional<SearchAnswer> DecodeSearchAnswer(std::string_view bytes) {
  return SearchValueOf<SearchAnswer>(bytes);
}

std::string EncodeCursorRequest(const CursorRequest& request) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(request.reads ? 1 : 0);
  writer.U8(static_cast<uint8_t>(request.protocol));
  writer.Blob(request.owner);
  writer.Varint(request.id);
  writer.Varint(request.count);
  return bytes;
}

std::optional<CursorRequest> DecodeCursorRequest(std::string_view bytes) {
  ByteReader reader(bytes);
  CursorRequest request;
  request.reads = reader.U8() == 1;
  request.protocol = reader.U8() == 3 ? 3 : 2;
  request.owner = reader.Blob(bytes.size());
  request.id = reader.Varint();
  request.count = reader.Varint();
  return reader.done() ? std::optional(request) : std::nullopt;
}

}  // namespace torc::cluster
