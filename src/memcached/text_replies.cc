// The replies of the classic and the meta commands.

#include <string>

#include "memcached/meta_flags.h"
#include "memcached/replies.h"
#include "memcached/stats.h"
#include "memcached/translation.h"
#include "resp/decimal.h"

namespace torc::memcached {
namespace {

using TextOutcome = ItemReply::Outcome;

constexpr size_t kNumberFieldBytesMax = 2 + kDecimalBytesMax;
constexpr std::string_view kNonNumericReply =
    "CLIENT_ERROR cannot increment or decrement non-numeric value\r\n";

void WriteTextError(std::string_view error, Buffer* out) {
  if (error.starts_with("NOAUTH ")) return out->Append("CLIENT_ERROR unauthenticated\r\n");
  if (error.starts_with("WRONGPASS "))
    return out->Append("CLIENT_ERROR authentication failure\r\n");
  if (error.starts_with("OOM "))
    return out->Append("SERVER_ERROR out of memory storing object\r\n");
  out->Append(error.starts_with("NOPERM ") ? "CLIENT_ERROR " : "SERVER_ERROR ");
  out->Append(error);
  out->Append("\r\n");
}

void WriteRetrieved(const Awaited& request, std::string_view key, const ItemReply& reply,
                    Buffer* out) {
  char* const from = out->Reserve(key.size() + reply.text.size() + 4 * kNumberFieldBytesMax);
  char* to = from;
  if (reply.has_value) {
    to = PutBytes(PutBytes(to, "VALUE "), key);
    to = WriteDecimal(PutBytes(to, " "), reply.flags);
    to = WriteDecimal(PutBytes(to, " "), reply.text.size());
    if (request.Has(kWithCas)) to = WriteDecimal(PutBytes(to, " "), reply.cas);
    to = WriteLineEnd(PutBytes(WriteLineEnd(to), reply.text));
  }
  if (request.Has(kLastKey)) to = PutBytes(to, "END\r\n");
  out->Commit(static_cast<size_t>(to - from));
}

void WriteTextStats(std::string_view group, std::string_view info, Buffer* out) {
  for (const auto& [name, value] : StatsOf(group, info)) {
    out->Append("STAT " + std::string(name) + " " + value + "\r\n");
  }
  out->Append("END\r\n");
}

void WriteClassic(const Awaited& request, std::string_view kept, const ItemReply& reply,
                  Buffer* out) {
  if (request.operation == Operation::kGet || request.operation == Operation::kGetAndTouch) {
    return WriteRetrieved(request, kept, reply, out);
  }
  if (reply.outcome == TextOutcome::kMissing) return out->Append("NOT_FOUND\r\n");
  if (reply.outcome == TextOutcome::kExists) return out->Append("EXISTS\r\n");
  if (reply.outcome == TextOutcome::kNotStored) return out->Append("NOT_STORED\r\n");
  switch (request.operation) {
    case Operation::kTouch:
      return out->Append("TOUCHED\r\n");
    case Operation::kDelete:
      return out->Append("DELETED\r\n");
    case Operation::kIncrement:
    case Operation::kDecrement:
      out->Append(reply.text);
      return out->Append("\r\n");
    case Operation::kFlush:
      return out->Append("OK\r\n");
    case Operation::kStats:
      return WriteTextStats(kept, reply.text, out);
    case Operation::kResetStats:
      return out->Append("RESET\r\n");
    default:
      return out->Append("STORED\r\n");
  }
}

bool IsMetaGet(const Awaited& request) {
  return request.operation == Operation::kGet || request.operation == Operation::kGetAndTouch;
}

// The flags that come back with a number. ms has a CAS of 0 if it has stored nothing.
uint64_t ReturnedLetters(const Awaited& request, const ItemReply& reply) {
  constexpr uint64_t kOfGet = LetterSet("cfhlst");
  const bool is_done = reply.outcome == TextOutcome::kDone;
  if (IsMetaGet(request)) return is_done ? kOfGet : 0;
  if (request.operation == Operation::kStore || request.operation == Operation::kCompareAndStore) {
    return is_done ? LetterSet("cs") : LetterSet("c");
  }
  return is_done && request.operation != Operation::kDelete ? LetterSet("ct") : 0;
}

char* PutReturnedNumber(char* to, char letter, const ItemReply& reply) {
  switch (letter) {
    case 'c':
      return WriteDecimal(to, reply.cas);
    case 'f':
      return WriteDecimal(to, reply.flags);
    case 'h':
      return WriteDecimal(to, (reply.state & kStateFetched) != 0 ? 1 : 0);
    case 'l':
      return WriteDecimal(to, reply.idle_s);
    case 's':
      return WriteDecimal(to, reply.size_bytes);
    default:
      return WriteSignedDecimal(to, reply.ttl_s);
  }
}

// In the order of the request, in which each flag is a known letter and occurs once.
char* PutReturnedFlags(char* to, uint64_t letters, std::string_view kept, const ItemReply& reply) {
  const std::string_view key = TakeWord(&kept);
  const std::string_view flag_text = kept;
  for (std::string_view flag = TakeWord(&kept); !flag.empty(); flag = TakeWord(&kept)) {
    if (flag[0] == 'O') {
      to = PutBytes(PutBytes(to, " "), flag);
    } else if (flag[0] == 'k') {
      to = PutBytes(PutBytes(to, " k"), key);
      if (flag_text.find(" b") != std::string_view::npos) to = PutBytes(to, " b");
    } else if ((letters >> (flag[0] - 'A') & 1) != 0) {
      to = PutReturnedNumber(PutBytes(PutBytes(to, " "), flag.substr(0, 1)), flag[0], reply);
    }
  }
  return to;
}

std::string_view MetaCode(const Awaited& request, const ItemReply& reply) {
  switch (reply.outcome) {
    case TextOutcome::kMissing:
      return IsMetaGet(request) ? "EN" : "NF";
    case TextOutcome::kExists:
      return "EX";
    case TextOutcome::kNotStored:
      return "NS";
    default:
      return reply.has_value ? "VA " : "HD";
  }
}

void WriteMeta(const Awaited& request, std::string_view kept, const ItemReply& reply, Buffer* out) {
  constexpr size_t kFieldsMax = 10;
  const TextOutcome usual = IsMetaGet(request) ? TextOutcome::kMissing : TextOutcome::kDone;
  if (request.Has(kQuiet) && reply.outcome == usual) return;
  char* const from =
      out->Reserve(kept.size() + reply.text.size() + kFieldsMax * kNumberFieldBytesMax);
  char* to = PutBytes(from, MetaCode(request, reply));
  if (reply.has_value) to = WriteDecimal(to, reply.text.size());
  to = PutReturnedFlags(to, ReturnedLetters(request, reply), kept, reply);
  if (IsMetaGet(request)) {
    if ((reply.state & kStateWonBefore) != 0) to = PutBytes(to, " Z");
    if ((reply.state & kStateStale) != 0) to = PutBytes(to, " X");
    if ((reply.state & kStateWon) != 0) to = PutBytes(to, " W");
  }
  to = WriteLineEnd(to);
  if (reply.has_value) to = WriteLineEnd(PutBytes(to, reply.text));
  out->Commit(static_cast<size_t>(to - from));
}

void WriteInspected(std::string_view key, const ItemReply& reply, Buffer* out) {
  if (reply.outcome != TextOutcome::kDone) return out->Append("EN\r\n");
  out->Append("ME " + std::string(key) + " exp=" + std::to_string(reply.ttl_s) +
              " la=" + std::to_string(reply.idle_s) + " cas=" + std::to_string(reply.cas) +
              " fetch=" + ((reply.state & kStateFetched) != 0 ? "yes" : "no") +
              " cls=1 size=" + std::to_string(reply.size_bytes) + "\r\n");
}

}  // namespace

void WriteTextReply(const Awaited& request, std::string_view kept, const ItemReply& reply,
                    Buffer* out) {
  if (request.operation <= Operation::kDiscard) return out->Append(kept);
  if (request.dialect == Dialect::kClassic && request.Has(kQuiet)) return;
  if (reply.outcome == TextOutcome::kError) return WriteTextError(reply.text, out);
  if (reply.outcome == TextOutcome::kNonNumeric) return out->Append(kNonNumericReply);
  if (request.dialect == Dialect::kClassic) return WriteClassic(request, kept, reply, out);
  if (request.operation == Operation::kInspect) return WriteInspected(kept, reply, out);
  WriteMeta(request, kept, reply, out);
}

}  // namespace torc::memcached
