// The meta commands. Their flags are checked here, and passed on to the MC.* commands as they are.

#include <openssl/evp.h>

#include <algorithm>
#include <string>

#include "memcached/meta_flags.h"
#include "memcached/requests.h"

namespace torc::memcached {
namespace {

// Of base64 with padding; empty if the word is not that.
std::string DecodedKey(std::string_view word) {
  if (word.empty() || word.size() % 4 != 0) return {};
  std::string key(word.size() / 4 * 3, '\0');
  const int size_bytes = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(key.data()),
                                         reinterpret_cast<const unsigned char*>(word.data()),
                                         static_cast<int>(word.size()));
  const auto padding = std::count(word.end() - 2, word.end(), '=');  // which OpenSSL counts
  key.resize(size_bytes < padding ? 0 : static_cast<size_t>(size_bytes - padding));
  return key;
}

// The key and the flags of a meta command.
class MetaLine {
 public:
  MetaLine(std::string_view key_word, std::string_view flag_text)
      : key_word_(key_word),
        flag_text_(flag_text),
        error_(ParseMetaFlags(flag_text, kMetaLetters, &flags_)) {
    if (!error_.empty() || !flags_.Has('b')) return;
    decoded_key_ = DecodedKey(key_word);
    if (decoded_key_.empty()) error_ = "error decoding key";
  }

  std::string_view error() const { return error_; }
  const MetaFlags& flags() const { return flags_; }
  Awaited Awaits(Operation operation) const {
    return {.dialect = Dialect::kMeta,
            .operation = operation,
            .options = static_cast<uint8_t>(flags_.Has('q') ? kQuiet : 0)};
  }
  ItemCall CallOf(std::string_view name, std::string_view own_flags = {}) const {
    const std::string_view key = decoded_key_.empty() ? key_word_ : decoded_key_;
    return {name, key, flag_text_.substr(flag_text_.empty() ? 0 : 1), own_flags};
  }
  std::string_view key_word() const { return key_word_; }
  // The reply repeats some flags, and with k the key. Without k a short word stands in for it.
  KeptText kept() const {
    constexpr uint64_t kReturnedLetters = LetterSet("cfhklstO");
    if ((flags_.letters & kReturnedLetters) == 0) return {};
    return {flags_.Has('k') ? key_word_ : "-", flag_text_};
  }

 private:
  std::string_view key_word_;
  std::string_view flag_text_;  // empty, or it starts with a blank
  MetaFlags flags_;
  std::string_view error_;
  std::string decoded_key_;  // with b
};

void ReplyClientError(std::string_view error, Translation* out) {
  out->ReplyText("CLIENT_ERROR " + std::string(error) + "\r\n");
}

void TranslateMetaGet(const MetaLine& line, Translation* out) {
  if (!line.error().empty()) return ReplyClientError(line.error(), out);
  const bool touches = line.flags().Has('T');
  const std::string_view name = line.flags().Has('N') ? "MC.VIVIFY"
                                : touches             ? "MC.GAT"
                                                      : "MC.GETS";
  out->Call(line.Awaits(touches ? Operation::kGetAndTouch : Operation::kGet),
            line.CallOf(name, "w"), line.kept());
}

void TranslateMetaSet(std::string_view key_word, std::string_view rest, Translation* out) {
  const auto value_bytes = ParseNumber(TakeWord(&rest), kStatedBytesMax);
  if (!value_bytes) return out->ReplyText(kBadLineReply);
  const MetaLine line(key_word, rest);
  const char mode = line.flags().mode;
  if (!line.error().empty() || !IsStoreMode(mode)) {
    ReplyClientError(line.error().empty() ? "invalid mode for ms M token" : line.error(), out);
    return out->Skip(*value_bytes + 2);
  }
  FlagText own_flags;
  if (mode == 'A' || mode == 'P') own_flags.AddNumber('m', out->value_bytes_max());
  out->Store(line.Awaits(line.flags().Has('C') ? Operation::kCompareAndStore : Operation::kStore),
             line.CallOf("MC.SET", own_flags.view()), *value_bytes, Translation::Stale::kRemove,
             line.kept());
}

// md and ma have one text for most mistakes.
bool RefuseFlags(const MetaLine& line, Translation* out) {
  if (line.error().empty()) return false;
  ReplyClientError(line.error().starts_with("opaque") ? line.error() : "invalid or duplicate flag",
                   out);
  return true;
}

void TranslateMetaDelete(const MetaLine& line, Translation* out) {
  if (RefuseFlags(line, out)) return;
  out->Call(line.Awaits(Operation::kDelete), line.CallOf("MC.DEL"), line.kept());
}

void TranslateMetaArithmetic(const MetaLine& line, Translation* out) {
  if (RefuseFlags(line, out)) return;
  const char mode = line.flags().mode;
  if (!IsArithmeticMode(mode)) return ReplyClientError("invalid mode for ma M token", out);
  out->Call(line.Awaits(IsDecrement(mode) ? Operation::kDecrement : Operation::kIncrement),
            line.CallOf("MC.INCR"), line.kept());
}

void TranslateMetaDebug(const MetaLine& line, Translation* out) {
  if (!line.error().empty()) return out->ReplyText(kBadLineReply);
  out->Call(line.Awaits(Operation::kInspect), {"MC.GETS", line.CallOf("").key, "c t s l h u"},
            {line.key_word()});
}

}  // namespace

bool TranslateMeta(std::string_view name, std::string_view rest, Translation* out) {
  const char kind = name[1];
  if (name[0] != 'm' || std::string_view("gsdaen").find(kind) == std::string_view::npos) {
    return false;
  }
  const std::string_view key_word = TakeWord(&rest);
  if (kind == 'n') {
    out->ReplyText("MN\r\n");
  } else if (key_word.empty() && kind != 'e') {
    out->ReplyText("ERROR\r\n");
  } else if (key_word.empty() || key_word.size() > kKeyBytesMax) {
    out->ReplyText(kBadLineReply);
  } else if (kind == 's') {
    TranslateMetaSet(key_word, rest, out);
  } else {
    const MetaLine line(key_word, rest);
    if (kind == 'g') TranslateMetaGet(line, out);
    if (kind == 'd') TranslateMetaDelete(line, out);
    if (kind == 'a') TranslateMetaArithmetic(line, out);
    if (kind == 'e') TranslateMetaDebug(line, out);
  }
  return true;
}

}  // namespace torc::memcached
