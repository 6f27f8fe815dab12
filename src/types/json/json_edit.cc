#include "types/json/json_edit.h"

#include <algorithm>
#include <numeric>

#include "command/value_type.h"
#include "store/private_value.h"
#include "types/json/json_parser.h"
#include "types/json/json_type.h"

namespace torc {
namespace {

constexpr uint64_t kDroppedAtOnceBytesMax = 256 << 10;
// A change seeks its value and moves bytes within a chunk.
constexpr uint64_t kUnitsOfJsonChange = 100;

}  // namespace

JsonEdit::JsonEdit(CommandContext& context, std::string_view key, Pace& pace)
    : context_(&context),
      key_(context.Key(key)),
      pace_(&pace),
      entry_(context.WritePart(key_).entry) {
  if (entry_ == nullptr) return;
  if (entry_->type() == ValueType::kJson) {
    entry_ = context.Owner(key_).packing().OpenForWrite(context.session.db, key_, entry_);
    return;
  }
  entry_ = nullptr;
  Fail(errors::kWrongType);
}

std::vector<size_t> JsonEdit::Select(const JsonPathArgument& path, Nested nested,
                                     JsonMatches* matches) {
  matches->wants_locations = true;
  if (!has_document()) Fail(kJsonNoKey);
  if (ok() && !path.Select(*context_, root(), *pace_, matches)) Fail(kJsonTooMuchWork);
  if (!ok()) return {};
  std::vector<size_t> order(matches->values.size());
  std::iota(order.begin(), order.end(), 0);
  if (order.size() <= 1) return order;
  WorkOnCopy();
  const auto precedes = [&](size_t a, size_t b) {
    pace_->Step(1);
    return std::ranges::lexicographical_compare(matches->location(a), matches->location(b));
  };
  if (!std::ranges::is_sorted(order, precedes)) std::ranges::stable_sort(order, precedes);
  size_t kept_count = 1;
  for (size_t i = 1; i < order.size(); ++i) {
    const JsonLocation kept = matches->location(order[kept_count - 1]);
    const JsonLocation next = matches->location(order[i]);
    const bool is_within =
        kept.size() <= next.size() && std::ranges::equal(kept, next.first(kept.size()));
    if (!is_within || (nested == Nested::kKeep && next.size() > kept.size()))
      order[kept_count++] = order[i];
    pace_->Step(1);
  }
  order.resize(kept_count);
  std::ranges::reverse(order);
  return order;
}

void JsonEdit::WorkOnCopy() {
  if (!copy_ && entry_ != nullptr) copy_ = JsonValue::Sharing(JsonChunkOf(*entry_));
}

void JsonEdit::CheckDepth(size_t container_count, size_t value_depth) {
  if (container_count + value_depth > kJsonDepthMax) Fail(kJsonTooDeep);
}

// The size depends a little on how the document came about, so a replayed command is not refused.
template <class Change>
void JsonEdit::Apply(uint64_t added_bytes, uint64_t dropped_bytes, Change&& change) {
  if (!ok()) return;
  if (added_bytes > dropped_bytes && !context_->session.internal &&
      root().packed_bytes() + added_bytes - dropped_bytes > kJsonBytesMax) {
    return Fail(kJsonTooLarge);
  }
  if (dropped_bytes > kDroppedAtOnceBytesMax) WorkOnCopy();
  has_changed_ = true;
  if (copy_) {
    change(copy_);
    return pace_->Step(kUnitsOfJsonChange);
  }
  context_->Owner(key_).BeforeWrite(context_->session.db, key_.partition, entry_);
  JsonValue value(JsonChunkOf(*entry_));
  change(value);
  entry_->set_value_box(value.Release());
}

void JsonEdit::SetRoot(JsonValue value) {
  if (value.view().packed_bytes() > kJsonBytesMax && !context_->session.internal)
    Fail(kJsonTooLarge);
  copy_ = std::move(value);
  has_changed_ = true;
}

void JsonEdit::Replace(JsonLocation location, JsonView old, JsonView value) {
  Apply(value.packed_bytes(), old.packed_bytes(),
        [&](JsonValue& document) { document.Replace(location, value); });
}

void JsonEdit::InsertElements(JsonLocation array, uint32_t position, const JsonItems& elements,
                              uint64_t packed_bytes) {
  Apply(packed_bytes, 0,
        [&](JsonValue& document) { document.InsertElements(array, position, elements); });
}

void JsonEdit::AddMember(JsonLocation object, std::string_view name, JsonView value) {
  Apply(name.size() + value.packed_bytes(), 0,
        [&](JsonValue& document) { document.AddMember(object, name, value); });
}

void JsonEdit::Erase(JsonLocation container, uint32_t position, uint32_t count) {
  constexpr uint32_t kSliceCount = 512;
  if (count > 1) WorkOnCopy();
  const uint64_t dropped_bytes =
      count == 1 && root().is_node() ? root().At(container).At(position).packed_bytes() : 0;
  while (count > 0) {
    const uint32_t slice = std::min(count, kSliceCount);
    count -= slice;
    Apply(0, dropped_bytes,
          [&](JsonValue& document) { document.Erase(container, position + count, slice); });
  }
}

void JsonEdit::AppendText(JsonLocation string, std::string_view text) {
  Apply(text.size(), 0, [&](JsonValue& document) { document.AppendText(string, text); });
}

bool JsonEdit::Refuse() const {
  if (ok()) return false;
  context_->reply.Error(error_);
  return true;
}

void JsonEdit::Commit() {
  if (!has_changed_) return;
  if (copy_) {
    PrivateValue value(&context_->Owner(key_), ValueType::kJson, 0, copy_.Release());
    if (entry_ == nullptr) {
      entry_ = value.PutAt(context_->session.db, key_, {});
    } else {
      value.SwapWith(context_->session.db, key_, context_->Find(key_));
    }
  }
  context_->Changed(EventClass::kModule, context_->command.spec.name, key_.text);
}

void JsonEdit::RemoveKey() {
  has_changed_ = true;
  Commit();
  context_->Owner(key_).Remove(context_->session.db, key_, context_->Find(key_));
  context_->Notify(context_->session.db, EventClass::kGeneric, "del", key_.text);
}

}  // namespace torc
