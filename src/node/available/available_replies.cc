#include "node/available/available_replies.h"

namespace torc::cluster {

using available::Fault;

bool IsFine(Fault fault, ReplyWriter& reply, std::string_view not_integer) {
  switch (fault) {
    case Fault::kNone:
      return true;
    case Fault::kWrongType:
      reply.Error(errors::kWrongType);
      break;
    case Fault::kNotInteger:
      reply.Error(not_integer);
      break;
    case Fault::kOverflow:
      reply.Error(errors::kIncrementOverflow);
      break;
    case Fault::kTooLarge:
      reply.Error("ERR an available key has values of up to 512 KB, and names of up to 64 KB");
      break;
    case Fault::kBadContext:
      reply.Error(
          "ERR the context is damaged, or of another key or cluster: get one by GETVERSIONS");
      break;
    case Fault::kTooManySiblings:
      reply.Error(
          "ERR the key has 15 values that this context has not seen: merge those of GETVERSIONS");
      break;
    case Fault::kTooManyWriters:
      reply.Error(
          "ERR the key has been written by 512 lives of nodes: use another key, or delete this one "
          "and wait two minutes");
      break;
  }
  return false;
}

bool HasType(const available::Keys& keys, std::string_view key, available::Kind kind,
             ReplyWriter& reply) {
  const std::optional<available::Kind> type = keys.TypeOf(key);
  return IsFine(type && *type != kind ? Fault::kWrongType : Fault::kNone, reply);
}

void ReplyText(const std::optional<std::string>& text, ReplyWriter& reply) {
  text ? reply.Bulk(*text) : reply.Null();
}

}  // namespace torc::cluster
