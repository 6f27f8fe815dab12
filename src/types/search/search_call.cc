// The reply of FT.SEARCH. In RESP2 it is one array: the total, then each hit's key, score, payload,
// sort key and fields, as far as they were asked for. In RESP3 it is a map, with a map for each hit.

#include "types/search/search_call.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "types/search/search_request.h"
#include "types/search/text/highlighter.h"

namespace torc {
namespace {

class PlainSearchCall final : public SearchCall {
 public:
  PlainSearchCall(SearchRequest request, const IndexDefinition& definition)
      : selection_(std::move(request.selection)),
        shape_(std::move(request.shape)),
        definition_(definition) {
    if (shape_.highlight || shape_.summary) {
      highlighter_.emplace(selection_.query.filter, definition, shape_.language);
    }
  }

  std::span<const Selection> selections() const override { return {&selection_, 1}; }

  Status Take(size_t /*selection*/, Hit hit) override {
    if (++taken_ > shape_.offset && taken_ <= selection_.limit) hits_.push_back(std::move(hit));
    return Status::Ok();
  }

  void Reply(const Replying& replying) override {
    ReplyWriter& reply = *replying.reply;
    if (highlighter_) {
      for (Hit& hit : hits_) Mark(hit, *replying.pace);
    }
    if (reply.protocol() == 2) {
      reply.Array(1 + hits_.size() * PartCount());
      reply.Integer(static_cast<int64_t>(replying.total));
      return WriteHits(reply, *replying.pace);
    }
    reply.Map(5);
    reply.SimpleString("attributes");
    reply.Array(0);
    reply.SimpleString("format");
    reply.SimpleString("STRING");
    reply.SimpleString("results");
    reply.Array(hits_.size());
    WriteHits(reply, *replying.pace);
    reply.SimpleString("total_results");
    reply.Integer(static_cast<int64_t>(replying.total));
    reply.SimpleString("warning");
    reply.Array(0);
  }

 private:
  size_t PartCount() const {
    return size_t{1} + shape_.with_scores + shape_.with_payloads + shape_.with_sort_keys +
           shape_.with_content;
  }

  void WriteHits(ReplyWriter& reply, Pace& pace) {
    constexpr uint64_t kHitUnits = 20;
    constexpr uint64_t kBytesPerUnit = 32;
    for (Hit& hit : hits_) {
      const size_t before = reply.size_bytes();
      WriteHit(reply, hit);
      hit = {};
      pace.Step(kHitUnits + (reply.size_bytes() - before) / kBytesPerUnit);
    }
  }

  void WriteHit(ReplyWriter& reply, const Hit& hit) const {
    const bool is_map = reply.protocol() != 2;
    const auto begins = [&](bool wanted, std::string_view name) {
      if (wanted && is_map) reply.SimpleString(name);
      return wanted;
    };
    if (is_map) reply.Map(PartCount() + 1);
    if (begins(true, "id")) reply.Bulk(hit.key);
    if (begins(shape_.with_scores, "score")) reply.Double(hit.score);
    if (begins(shape_.with_payloads, "payload")) {
      const bool has_payload = hit.values.size() > shape_.names.size() && hit.values.back();
      has_payload ? reply.Bulk(*hit.values.back()) : reply.Null();
    }
    if (begins(shape_.with_sort_keys, "sortkey")) {
      hit.sort_value ? reply.Bulk((shape_.sorts_numbers ? "#" : "$") + *hit.sort_value)
                     : reply.Null();
    }
    if (begins(shape_.with_content, "extra_attributes")) WriteFields(reply, hit);
    if (begins(is_map, "values")) reply.Array(0);
  }

  void WriteFields(ReplyWriter& reply, const Hit& hit) const {
    size_t count = 0;
    ForEachField(hit, [&](std::string_view, std::string_view) { ++count; });
    reply.Map(count);
    ForEachField(hit, [&](std::string_view name, std::string_view value) {
      reply.Bulk(name);
      reply.Bulk(value);
    });
  }

  template <class Visit>
  void ForEachField(const Hit& hit, const Visit& visit) const {
    const std::vector<std::string>& names = shape_.names;
    for (size_t i = 0; i < names.size(); ++i) {
      if (hit.values[i]) visit(names[i], *hit.values[i]);
    }
    for (size_t i = 0; i + 1 < hit.all.size(); i += 2) {
      const std::string& name = hit.all[i];
      const auto known = std::find(names.begin(), names.end(), name);
      if (known != names.end() && hit.values[static_cast<size_t>(known - names.begin())]) continue;
      if (name.empty() || name != definition_.payload_field) visit(name, hit.all[i + 1]);
    }
  }

  void Mark(Hit& hit, Pace& pace) {
    for (size_t i = 0; i < shape_.names.size(); ++i) {
      if (hit.values[i]) MarkValue(selection_.loads[i], &*hit.values[i], pace);
    }
    if (definition_.on_json) return;
    for (size_t i = 0; i + 1 < hit.all.size(); i += 2) MarkValue(hit.all[i], &hit.all[i + 1], pace);
  }

  // `source` is a field's name or its identifier.
  void MarkValue(std::string_view source, std::string* value, Pace& pace) {
    const auto& fields = definition_.fields;
    pace.Step(fields.size());
    const auto found = std::find_if(fields.begin(), fields.end(), [&](const IndexField& field) {
      return field.kind == IndexField::Kind::kText &&
             (field.name == source || field.identifier == source);
    });
    if (found == fields.end()) return;
    const auto field = static_cast<FieldIndex>(found - fields.begin());
    const auto among = [&](const std::vector<FieldIndex>& chosen) {
      return chosen.empty() || std::binary_search(chosen.begin(), chosen.end(), field);
    };
    const HighlightTags* const tags =
        shape_.highlight && among(shape_.highlighted_fields) ? &*shape_.highlight : nullptr;
    const SummaryOptions* const summary =
        shape_.summary && among(shape_.summarized_fields) ? &*shape_.summary : nullptr;
    if (tags == nullptr && summary == nullptr) return;
    *value = highlighter_->Apply(*value, field, tags, summary, pace);
  }

  Selection selection_;
  SearchRequest::Shape shape_;
  const IndexDefinition& definition_;
  std::optional<Highlighter> highlighter_;
  uint64_t taken_ = 0;
  std::deque<Hit> hits_;
};

}  // namespace

ParsedCall ParseSearchCall(Argv argv, const IndexDefinition& definition, int dialect) {
  StatusOr<SearchRequest> request = ParseSearchRequest(argv, definition, dialect);
  if (!request.ok()) return request.status();
  return std::unique_ptr<SearchCall>(
      std::make_unique<PlainSearchCall>(std::move(*request), definition));
}

}  // namespace torc
