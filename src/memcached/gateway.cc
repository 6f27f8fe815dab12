#include "memcached/gateway.h"

#include "memcached/binary_format.h"
#include "memcached/item_reply.h"
#include "memcached/replies.h"
#include "memcached/requests.h"

namespace torc::memcached {

void Gateway::ChooseProtocol(char first_byte) {
  protocol_ =
      static_cast<uint8_t>(first_byte) == kRequestMagic ? Protocol::kBinary : Protocol::kText;
  // The arguments of a RESP request are lines, and would be run as commands.
  if (first_byte == '*') {
    translation_.Reply({.options = kCloses},
                       "-ERR This is memcached-port: Redis clients connect to port\r\n");
  }
}

size_t Gateway::Translate(std::string_view bytes) {
  std::string_view rest = bytes;
  while (!rest.empty() && !translation_.has_ended()) {
    const size_t taken_bytes = translation_.wanted_bytes() > 0 ? translation_.TakeValue(rest)
                               : protocol_ == Protocol::kBinary
                                   ? TakeBinaryRequest(rest, &translation_)
                                   : TakeTextRequest(rest, &searched_bytes_, &translation_);
    if (taken_bytes == 0) break;
    rest.remove_prefix(taken_bytes);
  }
  return translation_.has_ended() ? bytes.size() : bytes.size() - rest.size();
}

std::string_view Gateway::TranslateRequests(std::string_view bytes, Client client) {
  translation_.DropTaken();
  translation_.set_authenticated(client == Client::kAuthenticated);
  if (protocol_ == Protocol::kUnknown && !bytes.empty()) ChooseProtocol(bytes[0]);
  if (incomplete_.empty()) {
    incomplete_.Append(bytes.substr(Translate(bytes)));
  } else {
    incomplete_.Append(bytes);
    incomplete_.Consume(Translate(incomplete_.view()));
  }
  return translation_.TakeCommands();
}

size_t Gateway::TranslateReplies(std::string_view replies) {
  size_t used_bytes = 0;
  Awaited request;
  std::string_view kept;
  for (; translation_.Peek(&request, &kept); translation_.Pop(request)) {
    ItemReply reply;
    if (request.operation != Operation::kNone) {
      const size_t reply_bytes = ReadItemReply(replies.substr(used_bytes), &reply);
      if (reply_bytes == 0) break;
      used_bytes += reply_bytes;
      counters_->Count(request, reply);
    }
    is_done_ |= request.Has(kCloses);
    if (request.dialect == Dialect::kBinary) {
      WriteBinaryReply(request, kept, reply, &output_);
      continue;
    }
    if (!skips_keys_) WriteTextReply(request, kept, reply, &output_);
    const bool has_more_keys =
        request.dialect == Dialect::kClassic && !request.Has(kLastKey) &&
        (request.operation == Operation::kGet || request.operation == Operation::kGetAndTouch);
    skips_keys_ = has_more_keys && (skips_keys_ || reply.outcome == ItemReply::Outcome::kError);
  }
  return used_bytes;
}

size_t Gateway::allocated_bytes() const {
  return sizeof(Gateway) + translation_.allocated_bytes() + incomplete_.allocated_bytes() +
         output_.allocated_bytes();
}

void Gateway::Shrink(size_t kept_bytes_max) {
  translation_.Shrink(kept_bytes_max);
  ShrinkBuffer(&incomplete_, kept_bytes_max);
  ShrinkBuffer(&output_, kept_bytes_max);
}

}  // namespace torc::memcached
