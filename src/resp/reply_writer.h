#pragma once

// Writes RESP2 or RESP3 replies at the end of a Buffer. One writer per connection or per command:
// it is three words. What RESP2 has no word for becomes what Redis sends there: a map its flat array,
// a set or a push an array, a double, a big number or a verbatim text a bulk string, a bool :1 or
// :0.
//
// The caller writes what it announced: Array(3), then three replies. When the number is known only
// afterwards: `const size_t mark = w.ArrayLater(); … w.CloseArray(mark, count);`, innermost first.
// Marks are offsets from the buffer's front, so nothing may be consumed between the two calls.
// ArrayLater leaves room for a one-digit number; a longer one moves the body, which costs a memmove
// of what was written since.
//
// With a limit, the buffer stops growing once it holds more than that: what does not fit is left out.
// Whoever set the limit asks is_over_limit() in the end, and then must not send the reply.

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "base/buffer.h"
#include "resp/decimal.h"

namespace torc {

class ReplyWriter {
 public:
  // `out` must outlive the writer. `protocol` is 2 or 3.
  ReplyWriter(Buffer* out, int protocol) : out_(out), protocol_(protocol) {}

  int protocol() const { return protocol_; }
  void set_protocol(int protocol) { protocol_ = protocol; }
  Buffer* out() { return out_; }

  // Of the buffer's size. A limit that is higher than the present one changes nothing.
  void Limit(size_t size_bytes_max) { size_bytes_max_ = std::min(size_bytes_max_, size_bytes_max); }
  size_t size_bytes_max() const { return size_bytes_max_; }
  bool is_over_limit() const { return out_->size() > size_bytes_max_; }
  // Makes room at once for so many further bytes, as far as the limit allows.
  void Expect(size_t bytes) {
    if (!is_over_limit()) out_->Reserve(std::min(bytes, size_bytes_max_ - out_->size()));
  }

  void Ok() { Literal("+OK\r\n"); }
  // `text` must not contain CR or LF.
  void SimpleString(std::string_view text) { Line('+', text); }
  // The '-' and the line end are added here; CR and LF in `text` become spaces. The text brings its
  // code word.
  void Error(std::string_view text);
  void Integer(int64_t value) {
    if (value >= 0) return Header(':', static_cast<uint64_t>(value));
    NegativeInteger(value);
  }
  void Bulk(std::string_view bytes) {
    if (!Takes(bytes.size() + kHeaderBytesMax + 2)) return;
    char* at = out_->Reserve(bytes.size() + kHeaderBytesMax + 2);
    *at = '$';
    char* end = WriteLineEnd(WriteDecimal(at + 1, bytes.size()));
    if (!bytes.empty()) std::memcpy(end, bytes.data(), bytes.size());
    end = WriteLineEnd(end + bytes.size());
    out_->Commit(static_cast<size_t>(end - at));
  }
  // The decimal form of `value` as a bulk string: how string commands return numbers.
  void BulkInteger(int64_t value);
  void Null() { protocol_ == 2 ? Literal("$-1\r\n") : Literal("_\r\n"); }
  // RESP2 has a second null, for "no array": a blocking pop that timed out, an EXEC that did not
  // run.
  void NullArray() { protocol_ == 2 ? Literal("*-1\r\n") : Literal("_\r\n"); }

  void Array(size_t count) { Header('*', count); }
  // `pairs` keys with their values follow: twice as many replies.
  void Map(size_t pairs) { protocol_ == 2 ? Header('*', pairs * 2) : Header('%', pairs); }
  void Set(size_t count) { Header(protocol_ == 2 ? '*' : '~', count); }
  void Push(size_t count) { Header(protocol_ == 2 ? '*' : '>', count); }
  // `pairs` keys with their values follow, then the reply they belong to. RESP3 only: a RESP2
  // client would take them for the reply.
  void Attribute(size_t pairs);

  void Double(double value);
  void Bool(bool value) {
    if (protocol_ == 2) return value ? Literal(":1\r\n") : Literal(":0\r\n");
    value ? Literal("#t\r\n") : Literal("#f\r\n");
  }
  // `digits` is a decimal integer of any length.
  void BigNumber(std::string_view digits);
  // `ext` is three bytes, "txt" or "mkd": what the text is.
  void Verbatim(std::string_view ext, std::string_view text);

  // A length announced later; each Close must match its Later.
  size_t ArrayLater() { return Later(); }
  size_t MapLater() { return Later(); }
  size_t SetLater() { return Later(); }
  void CloseArray(size_t mark, size_t count) { Close(mark, '*', count); }
  void CloseMap(size_t mark, size_t pairs) {
    protocol_ == 2 ? Close(mark, '*', pairs * 2) : Close(mark, '%', pairs);
  }
  void CloseSet(size_t mark, size_t count) { Close(mark, protocol_ == 2 ? '*' : '~', count); }

  // Bytes that are already a whole reply, or several.
  void Raw(std::string_view bytes) {
    if (Takes(bytes.size())) out_->Append(bytes);
  }
  // Of the buffer: all replies that wait there.
  size_t size_bytes() const { return out_->size(); }

 private:
  static constexpr size_t kHeaderBytesMax = 1 + kDecimalBytesMax + 2;
  static constexpr size_t kLaterBytes = 4;  // "*7\r\n"

  // The limit is looked at only where the buffer has to grow.
  bool Takes(size_t bytes) const {
    if (bytes <= out_->free_bytes()) [[likely]]
      return true;
    return MayGrow(bytes);
  }
  bool MayGrow(size_t bytes) const;
  template <size_t N>
  void Literal(const char (&text)[N]) {
    if (!Takes(N - 1)) return;
    std::memcpy(out_->Reserve(N - 1), text, N - 1);
    out_->Commit(N - 1);
  }
  void Header(char type, uint64_t number) {
    if (!Takes(kHeaderBytesMax)) return;
    char* at = out_->Reserve(kHeaderBytesMax);
    *at = type;
    char* end = WriteLineEnd(WriteDecimal(at + 1, number));
    out_->Commit(static_cast<size_t>(end - at));
  }
  void NegativeInteger(int64_t value);
  void Line(char type, std::string_view text);
  size_t Later();
  void Close(size_t mark, char type, uint64_t count);

  Buffer* out_;
  int protocol_;
  size_t size_bytes_max_ = SIZE_MAX;
};

}  // namespace torc
