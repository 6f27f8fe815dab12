#include "persist/aof_encoder.h"

#include "base/check.h"
#include "base/text.h"
#include "persist/aof_record.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

constexpr size_t kKeptBytesMax = size_t{128} << 10;
constexpr std::string_view kMulti = "*1\r\n$5\r\nMULTI\r\n";
constexpr std::string_view kExec = "*1\r\n$4\r\nEXEC\r\n";

}  // namespace

void AofBatch::Clear() {
  if (bytes.capacity() > kKeptBytesMax) {
    bytes.Release();
  } else {
    bytes.Clear();
  }
}

void AofEncoder::OnEffect(const Effect& effect) {
  if (effect.args.empty() || (effect.is_message && reader_ == Reader::kLog)) return;
  TORC_DCHECK(batch_ != nullptr, "a log that listens has where to write");
  if (batch_->empty()) {
    batch_->first_db = batch_->last_db = effect.db;
    batch_->unix_ms = now_ms_;
  }
  if (unit_effects_ == 0) {
    unit_begin_ = batch_->bytes.size();
    unit_db_ = batch_->last_db;
  }
  if (unit_effects_ == 1) OpenUnit();
  if (effect.db != batch_->last_db) Select(effect.db);
  AppendRequest(&batch_->bytes, effect.args);
  ++unit_effects_;
}

void AofEncoder::OnUnitEnd(uint64_t /*unit*/) {
  if (unit_effects_ > 1) batch_->bytes.Append(kExec);
  unit_effects_ = 0;
}

void AofEncoder::OnUnitDropped(uint64_t /*unit*/) {
  if (unit_effects_ == 0) return;
  batch_->bytes.Truncate(unit_begin_);
  batch_->last_db = unit_db_;
  unit_effects_ = 0;
}

void AofEncoder::Select(DbIndex db) {
  const DecimalText number(static_cast<int64_t>(db.value()));
  const std::string_view args[] = {reader_ == Reader::kLog ? kLogSelect : "SELECT", number.view()};
  AppendRequest(&batch_->bytes, args);
  batch_->last_db = db;
}

void AofEncoder::OpenUnit() {
  Buffer& bytes = batch_->bytes;
  const size_t moved_bytes = bytes.size() - unit_begin_;
  bytes.Append(kMulti);
  char* const unit = bytes.data() + unit_begin_;
  std::memmove(unit + kMulti.size(), unit, moved_bytes);
  std::memcpy(unit, kMulti.data(), kMulti.size());
}

}  // namespace torc
