#include "persist/part_deadlines.h"

#include "persist/rdb_format.h"

namespace torc {

void PartDeadlineWriter::Add(const CompactElement& part, int64_t deadline_ms) {
  constexpr uint32_t kBatchItems = 2 * 128;
  constexpr size_t kBatchBytes = 4 << 10;
  batch_.AddNumber(deadline_ms);
  part.is_integer ? batch_.AddNumber(part.integer) : batch_.Add(part.text);
  if (batch_.count() >= kBatchItems || batch_.size_bytes() >= kBatchBytes) Finish();
}

void PartDeadlineWriter::Finish() {
  if (batch_.count() == 0) return;
  writer_->U8(static_cast<uint8_t>(RdbOpcode::kAux));
  writer_->String(kPartDeadlinesField);
  writer_->RawString(batch_.Finish());
  batch_.Clear();
}

bool TakePartDeadlinesHead(RdbReader& reader) {
  // The opcode AUX, and the name behind its length.
  constexpr std::string_view kHead = "\xfa\x14torc-field-deadlines";
  static_assert(kHead.substr(2) == kPartDeadlinesField);
  if (reader.Peek(1) != kHead.substr(0, 1) || !reader.Peek(kHead.size()).starts_with(kHead))
    return false;
  reader.Bytes(kHead.size());
  return true;
}

const char* ReadPartDeadlines(std::string_view batch,
                              const std::function<bool(std::string_view part, int64_t ms)>& set) {
  constexpr const char* kDamaged = "a list of fields' deadlines is damaged";
  ListpackCursor cursor(batch);
  PackedItem item;
  while (cursor.Next(&item)) {
    if (!item.is_number() || item.number() <= 0 || item.number() == INT64_MAX) return kDamaged;
    const int64_t deadline_ms = item.number();
    if (!cursor.Next(&item)) return kDamaged;
    if (!set(item.text(), deadline_ms)) return "a deadline is that of a field which is not there";
  }
  return cursor.ok() ? nullptr : kDamaged;
}

}  // namespace torc
