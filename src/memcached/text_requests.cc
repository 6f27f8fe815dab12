// The lines of the text protocol, and its classic commands.

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "memcached/meta_flags.h"
#include "memcached/requests.h"

namespace torc::memcached {
namespace {

constexpr std::string_view kUnknownReply = "ERROR\r\n";
constexpr std::string_view kBadExptimeReply = "CLIENT_ERROR invalid exptime argument\r\n";

// The arguments of a classic command that is not a retrieval.
class ClassicLine {
 public:
  ClassicLine(std::string_view rest, Translation* out) : out_(out) {
    for (auto word = TakeWord(&rest); !word.empty(); word = TakeWord(&rest)) {
      if (count_ < words_.size()) words_[count_] = word;
      last_ = word;
      ++count_;
    }
  }

  std::string_view operator[](size_t index) const { return words_[index]; }
  size_t count() const { return count_; }
  std::string_view last() const { return last_; }
  bool is_quiet() const { return last_ == "noreply"; }
  Awaited Awaits(Operation operation) const {
    return {.operation = operation, .options = static_cast<uint8_t>(is_quiet() ? kQuiet : 0)};
  }
  void Reply(std::string_view text) const {
    if (!is_quiet()) out_->ReplyText(text);
  }
  // Each check replies the error if it fails.
  bool HasCount(size_t min, size_t max) const {
    if (count_ < min || count_ > max) out_->ReplyText(kUnknownReply);
    return count_ >= min && count_ <= max;
  }
  bool HasKey() const {
    if (words_[0].size() > kKeyBytesMax) Reply(kBadLineReply);
    return words_[0].size() <= kKeyBytesMax;
  }

 private:
  Translation* out_;
  std::array<std::string_view, 6> words_;
  std::string_view last_;
  size_t count_ = 0;
};

bool HasLongKey(std::string_view keys) {
  while (keys.size() > kKeyBytesMax) {
    if (TakeWord(&keys).size() > kKeyBytesMax) return true;
  }
  return false;
}

bool IsRetrieval(std::string_view name) {
  return name == "get" || name == "gets" || name == "gat" || name == "gats";
}

// A command for each key, so that each goes to its own shard or node.
void TranslateRetrieval(std::string_view name, std::string_view rest, Translation* out) {
  const bool touches = name[1] == 'a';
  const bool with_cas = name.back() == 's';
  std::string_view key = TakeWord(&rest);
  if (key.empty()) return out->ReplyText(kUnknownReply);
  FlagText flags;
  flags.Add('v');
  if (with_cas) flags.Add('c');
  if (touches) {
    const auto exptime = ParseExptime(key);
    if (!exptime) return out->ReplyText(kBadExptimeReply);
    flags.AddExptime('T', *exptime);
    key = TakeWord(&rest);
    if (key.empty()) return out->ReplyText("END\r\n");
  }
  if (key.size() > kKeyBytesMax || HasLongKey(rest)) return out->ReplyText(kBadLineReply);
  while (!key.empty()) {
    const std::string_view next = TakeWord(&rest);
    const Awaited awaited = {
        .operation = touches ? Operation::kGetAndTouch : Operation::kGet,
        .options = static_cast<uint8_t>((with_cas ? kWithCas : 0) | (next.empty() ? kLastKey : 0))};
    if (touches || with_cas) {
      out->Call(awaited, {touches ? "MC.GAT" : "MC.GETS", key, flags.view()}, {key});
    } else {
      out->Get(awaited, key);
    }
    key = next;
  }
}

// The mode of ms that does the same, or 'C' for cas; 0 for other commands.
char StorageModeOf(std::string_view name) {
  if (name == "set") return 'S';
  if (name == "add") return 'E';
  if (name == "cas") return 'C';
  if (name == "replace") return 'R';
  if (name == "append") return 'A';
  return name == "prepend" ? 'P' : '\0';
}

void TranslateStorage(char mode, const ClassicLine& line, Translation* out) {
  const bool compares = mode == 'C';
  if (!line.HasCount(compares ? 5 : 4, compares ? 6 : 5) || !line.HasKey()) return;
  const auto client_flags = ParseNumber(line[1], UINT32_MAX);
  const auto exptime = ParseExptime(line[2]);
  const auto value_bytes = ParseNumber(line[3], kStatedBytesMax);
  const auto cas = compares ? ParseNumber(line[4]) : std::optional<uint64_t>(0);
  if (!client_flags || !exptime || !value_bytes || !cas) return line.Reply(kBadLineReply);
  FlagText flags;
  if (*client_flags != 0) flags.AddNumber('F', *client_flags);
  if (*exptime != 0) flags.AddExptime('T', *exptime);
  if (compares) flags.AddNumber('C', *cas);
  if (!compares && mode != 'S') flags.AddMode(mode);
  if (mode == 'A' || mode == 'P') flags.AddNumber('m', out->value_bytes_max());
  out->Store(line.Awaits(compares ? Operation::kCompareAndStore : Operation::kStore),
             {"MC.SET", line[0], flags.view()}, *value_bytes,
             mode == 'S' ? Translation::Stale::kRemove : Translation::Stale::kKeep);
}

// A set whose value is "user password". Returns the bytes that it takes of `data`, which follows
// the line; nothing if more must come.
std::optional<size_t> TakeLogin(const ClassicLine& line, std::string_view data, Translation* out) {
  const auto size_bytes = ParseNumber(line[3], kCredentialsBytesMax);
  if (!size_bytes) {
    out->Reply({.options = kCloses}, "CLIENT_ERROR unauthenticated\r\n");
    return 0;
  }
  if (data.size() < *size_bytes + 2) return std::nullopt;
  const std::string_view credentials = data.substr(0, *size_bytes);
  const size_t blank = credentials.find(' ');
  if (data.substr(*size_bytes, 2) != "\r\n") {
    line.Reply("CLIENT_ERROR bad command line termination\r\n");
  } else if (blank == std::string_view::npos) {
    line.Reply("CLIENT_ERROR bad authentication token format\r\n");
  } else {
    out->Login(line.Awaits(Operation::kLogin), credentials.substr(0, blank),
               credentials.substr(blank + 1));
  }
  return *size_bytes + 2;
}

void TranslateArithmetic(Operation operation, const ClassicLine& line, Translation* out) {
  if (!line.HasCount(2, 3) || !line.HasKey()) return;
  const auto delta = ParseNumber(line[1]);
  if (!delta) return line.Reply("CLIENT_ERROR invalid numeric delta argument\r\n");
  FlagText flags;
  flags.Add('v');
  flags.AddNumber('D', *delta);
  if (operation == Operation::kDecrement) flags.AddMode('D');
  out->Call(line.Awaits(operation), {"MC.INCR", line[0], flags.view()});
}

void TranslateTouch(const ClassicLine& line, Translation* out) {
  if (!line.HasCount(2, 3) || !line.HasKey()) return;
  const auto exptime = ParseExptime(line[1]);
  if (!exptime) return line.Reply(kBadExptimeReply);
  FlagText flags;
  flags.AddExptime('T', *exptime);
  out->Call(line.Awaits(Operation::kTouch), {"MC.GAT", line[0], flags.view()});
}

// Old clients send a time of 0 after the key.
void TranslateDelete(const ClassicLine& line, Translation* out) {
  if (!line.HasCount(1, 3)) return;
  if (line.count() == 1 && line.HasKey()) {  // the key may be "noreply"
    return out->Call({.operation = Operation::kDelete}, {"MC.DEL", line[0], ""});
  }
  if (line.count() == 1) return;
  if (line.count() != size_t{1} + (line[1] == "0" ? 1 : 0) + (line.is_quiet() ? 1 : 0)) {
    return line.Reply("CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]\r\n");
  }
  if (line.HasKey()) out->Call(line.Awaits(Operation::kDelete), {"MC.DEL", line[0], ""});
}

void TranslateFlush(const ClassicLine& line, Translation* out) {
  if (!line.HasCount(0, 2)) return;
  const bool has_delay = line.count() > (line.is_quiet() ? 1U : 0U);
  const auto delay_s = has_delay ? ParseExptime(line[0]) : std::optional<int64_t>(0);
  if (!delay_s) return line.Reply(kBadExptimeReply);
  out->Flush(line.Awaits(Operation::kFlush), *delay_s);
}

void RefuseByName(std::string_view name, Translation* out) {
  out->ReplyText("CLIENT_ERROR " + std::string(name) + " is not supported\r\n");
}

void TranslateStats(const ClassicLine& line, Translation* out) {
  constexpr std::string_view kLeftOut[] = {"cachedump", "conns",        "detail",       "extstore",
                                           "sizes",     "sizes_enable", "sizes_disable"};
  if (line[0] == "reset" || IsStatsGroup(line[0])) return out->Stats({}, line[0]);
  if (std::ranges::count(kLeftOut, line[0]) == 0) return out->ReplyText(kUnknownReply);
  RefuseByName("stats " + std::string(line[0]), out);
}

void TranslateOther(std::string_view name, const ClassicLine& line, Translation* out) {
  constexpr std::string_view kLeftOut[] = {"cache_memlimit", "extstore", "lru",   "lru_crawler",
                                           "refresh_certs",  "shutdown", "slabs", "watch"};
  if (name == "delete") return TranslateDelete(line, out);
  if (name == "incr") return TranslateArithmetic(Operation::kIncrement, line, out);
  if (name == "decr") return TranslateArithmetic(Operation::kDecrement, line, out);
  if (name == "touch") return TranslateTouch(line, out);
  if (name == "flush_all") return TranslateFlush(line, out);
  if (name == "stats") return TranslateStats(line, out);
  if (name == "version") return out->ReplyText("VERSION " + std::string(kVersion) + "\r\n");
  // It concerns memcached's own log, and clients expect no effect of it.
  if (name == "verbosity") return line.HasCount(1, 2) ? line.Reply("OK\r\n") : void();
  // A web page can make a browser send a request with commands in its body.
  if (name == "quit" || line.last().starts_with("HTTP/")) {
    return out->Reply({.options = kCloses}, "");
  }
  if (std::ranges::count(kLeftOut, name) > 0) return RefuseByName(name, out);
  out->ReplyText(kUnknownReply);
}

// Whether a line that has so many bytes, or will have more, is too long.
bool IsOverlong(std::string_view bytes, size_t line_bytes) {
  if (line_bytes <= kLineBytesMax) return false;
  std::string_view head = bytes.substr(0, kLineBytesMax);
  const std::string_view name = TakeWord(&head);
  return line_bytes > kRetrievalLineBytesMax || head.empty() || !IsRetrieval(name);
}

}  // namespace

size_t TakeTextRequest(std::string_view bytes, size_t* searched_bytes, Translation* out) {
  const size_t line_end = std::min(bytes.find('\n', *searched_bytes), bytes.size());
  if (IsOverlong(bytes, line_end + 1)) {
    out->Reply({.options = kCloses}, "CLIENT_ERROR line too long\r\n");
    return bytes.size();
  }
  *searched_bytes = line_end == bytes.size() ? line_end : 0;
  if (line_end == bytes.size()) return 0;
  std::string_view rest = bytes.substr(0, line_end);
  if (rest.ends_with('\r')) rest.remove_suffix(1);
  const std::string_view name = TakeWord(&rest);
  if (IsRetrieval(name)) {
    TranslateRetrieval(name, rest, out);
  } else if (name.size() != 2 || !TranslateMeta(name, rest, out)) {
    const ClassicLine line(rest, out);
    const char mode = StorageModeOf(name);
    if (mode == 'S' && out->expects_login()) {
      const auto data_bytes = TakeLogin(line, bytes.substr(line_end + 1), out);
      return data_bytes ? line_end + 1 + *data_bytes : 0;
    }
    mode != 0 ? TranslateStorage(mode, line, out) : TranslateOther(name, line, out);
  }
  return line_end + 1;
}

}  // namespace torc::memcached
