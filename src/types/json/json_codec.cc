// JSON documents in snapshots and payloads: values of the module type ReJSON-RL
// (persist/RDB_FORMAT.md).

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "persist/rdb_modules.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"
#include "types/json/json.h"
#include "types/json/json_parser.h"
#include "types/json/json_type.h"

namespace torc {
namespace {

constexpr uint64_t kJsonTextVersion = 3;
constexpr uint64_t kUnslicedJsonBytesMax = 64 << 10;

uint64_t JsonModuleId(uint64_t version) {
  return ModuleTypeId("ReJSON-RL", version);
}

void SaveJsonHead(RdbWriter& writer) {
  writer.Length(JsonModuleId(kJsonTextVersion));
  WriteModuleOpcode(writer, ModuleOpcode::kString);
}

void SaveJsonEnd(RdbWriter& writer) {
  WriteModuleOpcode(writer, ModuleOpcode::kEnd);
}

// A value's compact text, piece by piece.
class JsonTextSlicer {
 public:
  explicit JsonTextSlicer(JsonView root) : next_(root) {}

  // Appends about so many bytes; returns whether there are more.
  bool WriteSome(Buffer* out, size_t bytes_max) {
    const size_t from = out->size();
    while (!done() && out->size() - from <= bytes_max) {
      if (string_) {
        WriteStringPiece(out);
      } else if (next_) {
        BeginValue(*std::exchange(next_, std::nullopt), out);
      } else {
        BeginChild(out);
      }
    }
    return !done();
  }

 private:
  bool done() const { return !string_ && !next_ && open_.empty(); }

  void BeginString(std::string_view text, std::string_view closing, Buffer* out) {
    out->Append("\"");
    string_ = text;
    closing_ = closing;
  }
  void WriteStringPiece(Buffer* out) {
    const std::string_view piece = string_->substr(0, 4096);
    AppendJsonEscaped(piece, out);
    string_->remove_prefix(piece.size());
    if (!string_->empty()) return;
    out->Append(closing_);
    string_.reset();
  }
  void BeginValue(JsonView value, Buffer* out) {
    if (!value.is_node()) return AppendJsonText(value, out);
    if (value.kind() == JsonKind::kString) return BeginString(value.string(), "\"", out);
    out->Append(open_.emplace_back(value).is_object() ? "{" : "[");
  }
  void BeginChild(Buffer* out) {
    JsonCursor& at = open_.back();
    if (at.done()) {
      out->Append(at.is_object() ? "}" : "]");
      return open_.pop_back();
    }
    if (at.position() > 0) out->Append(",");
    if (at.is_object()) BeginString(at.name(), "\":", out);
    next_ = at.value();
    at.Next();
  }

  // What is left to write, in this order.
  std::optional<std::string_view> string_;
  std::string_view closing_;
  std::optional<JsonView> next_;
  std::vector<JsonCursor> open_;
};

// The text's length precedes it, so a first pass only counts.
class ClonedJson final : public ClonedValue {
 public:
  explicit ClonedJson(const Entry& entry)
      : value_(JsonValue::Sharing(JsonChunkOf(entry))), slicer_(value_.view()) {}
  ~ClonedJson() override {
    if (freed_ != nullptr) freed_->Release();
    for (JsonNode* const node : to_free_) node->Release();
  }

  bool SaveSome(RdbWriter& writer, size_t bytes_max) override {
    if (phase_ == Phase::kCount) {
      if (Count(bytes_max)) return true;
      SaveJsonHead(writer);
      writer.Length(text_bytes_);
      slicer_ = JsonTextSlicer(value_.view());
      phase_ = Phase::kWrite;
    }
    if (phase_ == Phase::kWrite) {
      if (slicer_.WriteSome(&writer.out(), bytes_max)) return true;
      SaveJsonEnd(writer);
      phase_ = Phase::kFree;
    }
    // The key may be gone by now, and these the only references to its nodes.
    return FreeSome(bytes_max / 64 + 1);
  }

  bool FreeSome(size_t items_max) override {
    constexpr size_t kItemsOfStep = 32;
    if (value_) {
      freed_ = JsonNode::Of(value_.view());
      ShareCount::Add(freed_->refs);
      value_ = {};
    }
    for (size_t steps = items_max / kItemsOfStep + 1; steps > 0 && freed_ != nullptr; --steps) {
      // Once a step has been made nobody else can come to share the node.
      if (ShareCount::IsOne(freed_->refs) && freed_->FreeStep(&place_, &to_free_)) continue;
      std::exchange(freed_, nullptr)->Release();
      place_ = 0;
      if (to_free_.empty()) break;
      freed_ = to_free_.back();
      to_free_.pop_back();
    }
    return freed_ != nullptr;
  }

 private:
  enum class Phase : uint8_t { kCount, kWrite, kFree };

  bool Count(size_t bytes_max) {
    Buffer piece;
    for (const uint64_t from = text_bytes_; text_bytes_ - from <= bytes_max; piece.Clear()) {
      const bool has_more = slicer_.WriteSome(&piece, std::min<size_t>(bytes_max, 16 << 10));
      text_bytes_ += piece.size();
      if (!has_more) return false;
    }
    return true;
  }

  JsonValue value_;  // a node
  JsonTextSlicer slicer_;
  Phase phase_ = Phase::kCount;
  uint64_t text_bytes_ = 0;
  JsonNode* freed_ = nullptr;  // the node that is being freed; like to_free_, with a reference
  uint64_t place_ = 0;
  std::vector<JsonNode*> to_free_;
};

uint64_t LoadJsonInteger(RdbReader& reader) {
  const auto opcode = static_cast<ModuleOpcode>(reader.Length());
  if (opcode != ModuleOpcode::kSigned && opcode != ModuleOpcode::kUnsigned)
    reader.Fail("a module's value has a field of another type than expected");
  return reader.Length();
}

void CopyJsonString(RdbReader& reader, Buffer* text) {
  text->Append("\"");
  AppendJsonEscaped(ReadModuleString(reader), text);
  text->Append("\"");
}

// Version 0 has a code before each value. It is turned into text, so that the parser checks it.
void CopyCodedJson(RdbReader& reader, size_t depth, Buffer* text) {
  enum Code : uint64_t {
    kNull = 1,
    kString = 2,
    kDouble = 4,
    kInteger = 8,
    kBoolean = 16,
    kObject = 32,
    kArray = 64,
    kMember = 128
  };
  const uint64_t code = LoadJsonInteger(reader);
  if (code == kNull) return text->Append("null");
  if (code == kString) return CopyJsonString(reader, text);
  if (code == kBoolean) return text->Append(ReadModuleString(reader) == "1" ? "true" : "false");
  if (code == kInteger)
    return text->Append(DecimalText(static_cast<int64_t>(LoadJsonInteger(reader))).view());
  if (code == kDouble) {
    ExpectModuleOpcode(reader, ModuleOpcode::kDouble);
    const double number = reader.BinaryDouble();
    if (std::isfinite(number)) return AppendJsonText(JsonValue::Number(number).view(), text);
  }
  if ((code != kObject && code != kArray) || depth == kJsonDepthMax)
    return reader.Fail("a JSON document is malformed or has more than 128 levels");
  text->Append(code == kObject ? "{" : "[");
  for (uint64_t i = 0, count = LoadJsonInteger(reader); i < count && reader.ok(); ++i) {
    if (i > 0) text->Append(",");
    if (code == kObject) {
      if (LoadJsonInteger(reader) != kMember) reader.Fail("a JSON object is malformed");
      CopyJsonString(reader, text);
      text->Append(":");
    }
    CopyCodedJson(reader, depth + 1, text);
  }
  text->Append(code == kObject ? "}" : "]");
}

}  // namespace

bool IsJsonModule(uint64_t id) {
  return id >> 10 == JsonModuleId(0) >> 10;
}

void SaveJson(const Entry& entry, RdbWriter& writer) {
  if (const std::unique_ptr<ClonedValue> large = CloneJson(entry)) {
    large->SaveSome(writer, SIZE_MAX);
    return;
  }
  Buffer text;
  AppendJsonText(JsonOf(entry), &text);
  SaveJsonHead(writer);
  writer.RawString(text.view());
  SaveJsonEnd(writer);
}

LoadedValue LoadJson(uint8_t /*rdb_type*/, RdbReader& reader, const ValueLimits& /*limits*/) {
  const uint64_t id = reader.Length();
  Buffer converted;
  std::string_view text;
  if (id == JsonModuleId(kJsonTextVersion)) {
    text = ReadModuleString(reader);
  } else if (id == JsonModuleId(0)) {
    CopyCodedJson(reader, 0, &converted);
    text = converted.view();
  } else {
    reader.Fail(Format(
        "a JSON document is in version %d of ReJSON-RL, and Torc reads versions 0 and 3: copy such "
        "keys with JSON.GET and JSON.SET",
        static_cast<int>(id & 1023)));
  }
  ParsedJson parsed = ParseJson(text);
  if (!parsed.value) reader.Fail("a JSON document cannot be read: " + parsed.error);
  ExpectModuleOpcode(reader, ModuleOpcode::kEnd);
  if (!reader.ok()) return {.type = ValueType::kJson, .empty = true};
  return {.type = ValueType::kJson, .boxed = true, .box = parsed.value.Release()};
}

std::unique_ptr<ClonedValue> CloneJson(const Entry& entry) {
  if (JsonOf(entry).packed_bytes() <= kUnslicedJsonBytesMax) return nullptr;
  return std::make_unique<ClonedJson>(entry);
}

}  // namespace torc
