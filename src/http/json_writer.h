#pragma once

// A JSON document, written from its beginning to its end: commas and quotes are put where they belong.
//
//   JsonWriter out;
//   out.Open('{');
//   out.Name("port");
//   out.Number(6379);
//   out.Close('}');

#include <cstdint>
#include <string>
#include <string_view>

namespace torc {

// A name in a reply, with _ for -.
std::string JsonName(std::string_view name);

class JsonWriter {
 public:
  // '{' or '[', and what closes it.
  void Open(char bracket);
  void Close(char bracket);
  // Of the member that is written next.
  void Name(std::string_view name);
  // Any bytes: those that are no UTF-8 become the four characters \xNN.
  void Text(std::string_view text);
  void Number(int64_t value);
  void Null();
  // A number if the text is one as INFO writes it ("12", "-1", "0.50"), else the text.
  void Figure(std::string_view text);
  const std::string& document() const { return out_; }

 private:
  void BeginValue();

  std::string out_;
  bool follows_ = false;  // a value stands before the next one, beside it
};

}  // namespace torc
