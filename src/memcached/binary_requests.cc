// The requests of the binary protocol.

#include <optional>

#include "base/bytes.h"
#include "memcached/binary_format.h"
#include "memcached/meta_flags.h"
#include "memcached/requests.h"

namespace torc::memcached {
namespace {

struct BinaryRequest {
  Awaited Awaits(Operation operation) const {
    Awaited of_operation = awaited;
    of_operation.operation = operation;
    return of_operation;
  }

  Awaited awaited;
  Opcode opcode = Opcode::kNoop;
  uint64_t cas = 0;
  std::string_view extras = {};
  std::string_view key = {};
  uint64_t value_bytes = 0;
};

void ReplyStatus(Awaited awaited, BinaryStatus status, std::string_view body, Translation* out) {
  awaited.status = status;
  out->Reply(awaited, body);
}

// After a malformed request nothing says where the next one starts.
void EndWithStatus(Awaited awaited, BinaryStatus status, Translation* out) {
  awaited.options |= kCloses;
  ReplyStatus(awaited, status, MessageOf(status), out);
}

// Whether the sizes are those that the opcode takes; nothing if it is unknown.
std::optional<bool> HasShape(Opcode opcode, size_t extras_bytes, size_t key_bytes,
                             uint64_t value_bytes) {
  const bool is_key_only = key_bytes > 0 && value_bytes == 0;
  switch (opcode) {
    case Opcode::kGet:
    case Opcode::kGetWithKey:
    case Opcode::kDelete:
      return extras_bytes == 0 && is_key_only;
    case Opcode::kTouch:
    case Opcode::kGat:
    case Opcode::kGatWithKey:
      return extras_bytes == 4 && is_key_only;
    case Opcode::kIncrement:
    case Opcode::kDecrement:
      return extras_bytes == 20 && is_key_only;
    case Opcode::kSet:
    case Opcode::kAdd:
    case Opcode::kReplace:
      return extras_bytes == 8 && key_bytes > 0;
    case Opcode::kAppend:
    case Opcode::kPrepend:
      return extras_bytes == 0 && key_bytes > 0;
    case Opcode::kSaslAuth:
    case Opcode::kSaslStep:
      return extras_bytes == 0 && key_bytes > 0 && value_bytes <= kCredentialsBytesMax;
    case Opcode::kFlush:
      return (extras_bytes == 0 || extras_bytes == 4) && key_bytes + value_bytes == 0;
    case Opcode::kStat:
      return extras_bytes + value_bytes == 0;
    case Opcode::kQuit:
    case Opcode::kNoop:
    case Opcode::kGetVersion:
    case Opcode::kSaslList:
      return extras_bytes + key_bytes + value_bytes == 0;
  }
  return std::nullopt;
}

void TranslateBinaryGet(const BinaryRequest& request, Translation* out) {
  const bool has_key =
      request.opcode == Opcode::kGetWithKey || request.opcode == Opcode::kGatWithKey;
  const KeptText kept = {has_key ? request.key : std::string_view()};
  if (request.extras.empty()) {
    return out->Call(request.Awaits(Operation::kGet), {"MC.GETS", request.key, "v c"}, kept);
  }
  const bool only_touches = request.opcode == Opcode::kTouch;
  FlagText flags;
  if (!only_touches) flags.Add('v');
  flags.Add('c');
  flags.AddNumber('T', LoadBe32(request.extras.data()));
  out->Call(request.Awaits(only_touches ? Operation::kTouch : Operation::kGetAndTouch),
            {"MC.GAT", request.key, flags.view()}, kept);
}

void TranslateBinaryStore(const BinaryRequest& request, Translation* out) {
  FlagText flags;
  if (request.extras.empty()) {
    flags.AddMode(request.opcode == Opcode::kAppend ? 'A' : 'P');
    flags.AddNumber('m', out->value_bytes_max());
  } else {
    const uint32_t client_flags = LoadBe32(request.extras.data());
    const uint32_t exptime = LoadBe32(request.extras.data() + 4);
    if (client_flags != 0) flags.AddNumber('F', client_flags);
    if (exptime != 0) flags.AddNumber('T', exptime);
    // With a CAS value set, add and replace are the same.
    if (request.cas == 0 && request.opcode != Opcode::kSet) {
      flags.AddMode(request.opcode == Opcode::kAdd ? 'E' : 'R');
    }
  }
  if (request.cas != 0) flags.AddNumber('C', request.cas);
  if (!request.awaited.Has(kQuiet)) flags.Add('c');
  out->Store(
      request.Awaits(request.cas != 0 ? Operation::kCompareAndStore : Operation::kStore),
      {"MC.SET", request.key, flags.view()}, request.value_bytes,
      request.opcode == Opcode::kSet ? Translation::Stale::kRemove : Translation::Stale::kKeep);
}

void TranslateBinaryDelete(const BinaryRequest& request, Translation* out) {
  FlagText flags;
  if (request.cas != 0) flags.AddNumber('C', request.cas);
  out->Call(request.Awaits(Operation::kDelete), {"MC.DEL", request.key, flags.view()});
}

// The extras are the delta, the initial value, and an expiration time that is all ones if a missing
// key is not to be created.
void TranslateBinaryArithmetic(const BinaryRequest& request, Translation* out) {
  const bool decrements = request.opcode == Opcode::kDecrement;
  FlagText flags;
  flags.AddNumber('D', LoadBe64(request.extras.data()));
  if (const uint32_t exptime = LoadBe32(request.extras.data() + 16); exptime != UINT32_MAX) {
    flags.AddNumber('J', LoadBe64(request.extras.data() + 8));
    flags.AddNumber('N', exptime);
  }
  if (decrements) flags.AddMode('D');
  if (request.cas != 0) flags.AddNumber('C', request.cas);
  out->Call(request.Awaits(decrements ? Operation::kDecrement : Operation::kIncrement),
            {"MC.INCR", request.key, flags.view(), request.awaited.Has(kQuiet) ? "" : "v c"});
}

// SASL PLAIN (RFC 4616): the user to act as, the user, and the password, with zero bytes between.
void TranslateSasl(const BinaryRequest& request, std::string_view message, Translation* out) {
  const size_t first = message.find('\0');
  const size_t second = first == std::string_view::npos ? first : message.find('\0', first + 1);
  if (request.opcode == Opcode::kSaslAuth && request.key == "PLAIN" &&
      second != std::string_view::npos) {
    const std::string_view user = message.substr(first + 1, second - first - 1);
    if (first == 0 || message.substr(0, first) == user) {
      return out->Login(request.awaited, user, message.substr(second + 1));
    }
  }
  ReplyStatus(request.awaited, kAuthFailure, MessageOf(kAuthFailure), out);
}

void TranslateBinary(const BinaryRequest& request, Translation* out) {
  Awaited awaited = request.awaited;
  switch (request.opcode) {
    case Opcode::kSet:
    case Opcode::kAdd:
    case Opcode::kReplace:
    case Opcode::kAppend:
    case Opcode::kPrepend:
      return TranslateBinaryStore(request, out);
    case Opcode::kDelete:
      return TranslateBinaryDelete(request, out);
    case Opcode::kIncrement:
    case Opcode::kDecrement:
      return TranslateBinaryArithmetic(request, out);
    case Opcode::kFlush:
      return out->Flush(awaited,
                        request.extras.empty() ? 0 : ExptimeOf(LoadBe32(request.extras.data())));
    case Opcode::kStat:
      if (request.key == "reset" || IsStatsGroup(request.key))
        return out->Stats(awaited, request.key);
      return ReplyStatus(awaited, kKeyNotFound, MessageOf(kKeyNotFound), out);
    case Opcode::kQuit:
      awaited.options |= kCloses;
      return out->Reply(awaited, "");
    case Opcode::kNoop:
      return out->Reply(awaited, "");
    case Opcode::kGetVersion:
      return out->Reply(awaited, kVersion);
    case Opcode::kSaslList:
      return out->Reply(awaited, "PLAIN");
    default:
      return TranslateBinaryGet(request, out);
  }
}

}  // namespace

size_t TakeBinaryRequest(std::string_view bytes, Translation* out) {
  if (static_cast<uint8_t>(bytes[0]) != kRequestMagic) {
    out->Reply({.options = kCloses}, "");
    return bytes.size();
  }
  if (bytes.size() < kBinaryHeaderBytes) return 0;
  const auto opcode = static_cast<uint8_t>(bytes[1]);
  const size_t key_bytes = LoadBe16(&bytes[2]);
  const size_t extras_bytes = static_cast<uint8_t>(bytes[4]);
  const uint64_t body_bytes = LoadBe32(&bytes[8]);
  BinaryRequest request = {.awaited = {.dialect = Dialect::kBinary,
                                       .opcode = opcode,
                                       .opaque = LoadLe<uint32_t>(&bytes[12])},
                           .opcode = LoudOpcode(opcode),
                           .cas = LoadBe64(&bytes[16])};
  if (request.opcode != static_cast<Opcode>(opcode)) request.awaited.options = kQuiet;
  if (extras_bytes + key_bytes > body_bytes) {
    EndWithStatus(request.awaited, kUnknownCommand, out);
    return bytes.size();
  }
  request.value_bytes = body_bytes - extras_bytes - key_bytes;
  const auto has_shape = HasShape(request.opcode, extras_bytes, key_bytes, request.value_bytes);
  if (key_bytes > kKeyBytesMax || !has_shape.value_or(true)) {
    EndWithStatus(request.awaited, kInvalidArguments, out);
    return bytes.size();
  }
  if (!has_shape) {
    ReplyStatus(request.awaited, kUnknownCommand, MessageOf(kUnknownCommand), out);
    out->Skip(body_bytes);
    return kBinaryHeaderBytes;
  }
  const bool is_sasl = request.opcode == Opcode::kSaslAuth || request.opcode == Opcode::kSaslStep;
  const size_t head_bytes = kBinaryHeaderBytes + extras_bytes + key_bytes;
  const size_t taken_bytes = head_bytes + (is_sasl ? request.value_bytes : 0);
  if (bytes.size() < taken_bytes) return 0;
  request.extras = bytes.substr(kBinaryHeaderBytes, extras_bytes);
  request.key = bytes.substr(kBinaryHeaderBytes + extras_bytes, key_bytes);
  is_sasl ? TranslateSasl(request, bytes.substr(head_bytes, request.value_bytes), out)
          : TranslateBinary(request, out);
  return taken_bytes;
}

}  // namespace torc::memcached
