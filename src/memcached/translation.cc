#include "memcached/translation.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text.h"
#include "memcached/binary_format.h"
#include "memcached/meta_flags.h"
#include "resp/resp_text.h"

namespace torc::memcached {
namespace {

// Of a bulk string: its header and the line end after it.
constexpr size_t kBulkFrameBytesMax = 1 + kDecimalBytesMax + 4;

char* PutBulkHeader(char* to, uint64_t size_bytes) {
  *to = '$';
  return WriteLineEnd(WriteDecimal(to + 1, size_bytes));
}

char* PutBulk(char* to, std::string_view bytes) {
  return WriteLineEnd(PutBytes(PutBulkHeader(to, bytes.size()), bytes));
}

// In the classic protocol noreply silences errors too; in the others it does not.
bool HidesErrors(const Awaited& awaited) {
  return awaited.dialect == Dialect::kClassic && awaited.Has(kQuiet);
}

}  // namespace

void Translation::Expect(Awaited awaited, KeptText kept) {
  const size_t text_bytes = kept.first.size() + kept.second.size();
  TORC_DCHECK(text_bytes <= UINT16_MAX, "what is kept is a part of a short line");
  awaited.text_bytes = static_cast<uint16_t>(text_bytes);
  char* const record = awaited_.Reserve(sizeof(Awaited) + text_bytes);
  StoreLe(record, awaited);
  PutBytes(PutBytes(record + sizeof(Awaited), kept.first), kept.second);
  awaited_.Commit(sizeof(Awaited) + text_bytes);
}

void Translation::AppendCommand(std::initializer_list<std::string_view> args) {
  AppendRequest(&commands_, {args.begin(), args.size()});
}

void Translation::AppendCall(const ItemCall& call, char arg_count) {
  const size_t flag_bytes =
      call.flags.size() + (call.own_flags.empty() ? 0 : 1 + call.own_flags.size());
  char* const from =
      commands_.Reserve(call.name.size() + call.key.size() + flag_bytes + 5 * kBulkFrameBytesMax);
  from[0] = '*';
  from[1] = arg_count;
  char* to = PutBulk(PutBulk(WriteLineEnd(from + 2), call.name), call.key);
  to = PutBytes(PutBulkHeader(to, flag_bytes), call.flags);
  if (!call.own_flags.empty()) to = PutBytes(PutBytes(to, " "), call.own_flags);
  commands_.Commit(static_cast<size_t>(WriteLineEnd(to) - from));
}

void Translation::Get(const Awaited& awaited, std::string_view key) {
  constexpr std::string_view kHead = "*2\r\n$6\r\nMC.GET\r\n";
  char* const from = commands_.Reserve(kHead.size() + key.size() + kBulkFrameBytesMax);
  commands_.Commit(static_cast<size_t>(PutBulk(PutBytes(from, kHead), key) - from));
  Expect(awaited, {key});
}

void Translation::Call(const Awaited& awaited, const ItemCall& call, KeptText kept) {
  AppendCall(call, '3');
  Expect(awaited, kept);
}

void Translation::Flush(Awaited awaited, int64_t exptime) {
  const int64_t now_ms = parts_.clock->WallMs();
  const int64_t due_ms = UnixMsOfExptime(exptime, now_ms);
  if (due_ms > now_ms) {
    AppendCommand({"MC.SET", parts_.flush_key, "", DecimalText(due_ms).view()});
  } else {
    AppendCommand({"FLUSHDB", "ASYNC"});
  }
  awaited.operation = Operation::kFlush;
  Expect(awaited, {});
}

void Translation::Stats(Awaited awaited, std::string_view group) {
  if (group == "reset") {
    AppendCommand({"CONFIG", "RESETSTAT"});
    awaited.operation = Operation::kResetStats;
  } else {
    AppendCommand({"INFO", "server", "clients", "memory", "stats", "cpu", "cluster", "keyspace",
                   "memcached"});
    awaited.operation = Operation::kStats;
  }
  Expect(awaited, {group});
}

void Translation::Login(Awaited awaited, std::string_view user, std::string_view password) {
  AppendCommand({"AUTH", user, password});
  awaited.operation = Operation::kLogin;
  Expect(awaited, {});
  ++logins_awaited_;
}

void Translation::Reply(Awaited awaited, std::string_view text) {
  awaited.operation = Operation::kNone;
  Expect(awaited, {text});
  has_ended_ |= awaited.Has(kCloses);
}

void Translation::RefuseValue(Awaited awaited, std::string_view key, Stale stale) {
  parts_.counters->Add(Counters::kStoreTooLarge);
  std::string_view text = "SERVER_ERROR object too large for cache\r\n";
  if (awaited.dialect == Dialect::kBinary) text = MessageOf(kTooLarge);
  if (HidesErrors(awaited)) text = {};
  awaited.status = kTooLarge;
  if (stale == Stale::kKeep) return Reply(awaited, text);
  awaited.operation = Operation::kDiscard;
  Call(awaited, {"MC.DEL", key, ""}, {text});
}

void Translation::Store(const Awaited& awaited, const ItemCall& call, uint64_t value_bytes,
                        Stale stale, KeptText kept) {
  wanted_bytes_ = value_bytes + (awaited.dialect == Dialect::kBinary ? 0 : 2);
  if (value_bytes > value_bytes_max()) return RefuseValue(awaited, call.key, stale);
  const size_t command_from = commands_.size();
  const size_t record_from = awaited_.size();
  AppendCall(call, '4');
  char* const header = commands_.Reserve(kBulkFrameBytesMax);
  commands_.Commit(static_cast<size_t>(PutBulkHeader(header, value_bytes) - header));
  Expect(awaited, kept);
  open_command_bytes_ = commands_.size() - command_from;
  open_record_bytes_ = awaited_.size() - record_from;
  if (wanted_bytes_ == 0) EndValue();
}

size_t Translation::TakeValue(std::string_view bytes) {
  bytes = bytes.substr(0, std::min<uint64_t>(bytes.size(), wanted_bytes_));
  wanted_bytes_ -= bytes.size();
  if (open_command_bytes_ == 0) return bytes.size();
  commands_.Append(bytes);
  open_command_bytes_ += bytes.size();
  if (wanted_bytes_ == 0) EndValue();
  return bytes.size();
}

// The line end after a text value also ends the bulk string.
void Translation::EndValue() {
  const size_t command_from = commands_.size() - std::exchange(open_command_bytes_, 0);
  const size_t record_from = awaited_.size() - std::exchange(open_record_bytes_, 0);
  const auto awaited = LoadLe<Awaited>(awaited_.data() + record_from);
  if (awaited.dialect == Dialect::kBinary) return commands_.Append("\r\n");
  if (commands_.view().ends_with("\r\n")) return;
  commands_.Truncate(command_from);
  awaited_.Truncate(record_from);
  if (!HidesErrors(awaited)) ReplyText("CLIENT_ERROR bad data chunk\r\n");
}

std::string_view Translation::TakeCommands() {
  const size_t from = std::exchange(taken_bytes_, commands_.size() - open_command_bytes_);
  return commands_.view().substr(from, taken_bytes_ - from);
}

void Translation::DropTaken() {
  commands_.Consume(std::exchange(taken_bytes_, 0));
}

bool Translation::Peek(Awaited* awaited, std::string_view* text) const {
  if (awaited_.size() == open_record_bytes_) return false;
  *awaited = LoadLe<Awaited>(awaited_.data());
  *text = {awaited_.data() + sizeof(Awaited), awaited->text_bytes};
  return true;
}

void Translation::Pop(const Awaited& awaited) {
  awaited_.Consume(sizeof(Awaited) + awaited.text_bytes);
  if (awaited.operation == Operation::kLogin) --logins_awaited_;
}

void Translation::Shrink(size_t kept_bytes_max) {
  DropTaken();
  ShrinkBuffer(&commands_, kept_bytes_max);
  ShrinkBuffer(&awaited_, kept_bytes_max);
}

}  // namespace torc::memcached
