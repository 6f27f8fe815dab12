#include "host/text_log.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "support/file_size_limit.h"

namespace torc {
namespace {

class LogFolder {
 public:
  LogFolder() {
    path_ = (std::filesystem::temp_directory_path() / "torc-log-XXXXXX").string();
    REQUIRE(::mkdtemp(path_.data()) != nullptr);
  }
  ~LogFolder() { std::filesystem::remove_all(path_); }
  std::string operator/(const char* name) const { return path_ + "/" + name; }

 private:
  std::string path_;
};

std::string TextOf(const std::string& path) {
  std::ifstream in(path);
  return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

TEST_CASE("lines that found no room are counted, and the log says so once there is some") {
  const LogFolder folder;
  TextLog log;
  REQUIRE(log.Open(folder / "log").ok());
  log.Write(LogLevel::kNotice, "first");
  {
    const FileSizeLimit full(TextOf(folder / "log").size());
    log.Write(LogLevel::kNotice, "second");
    log.Write(LogLevel::kNotice, "third");
  }
  CHECK(log.lost_lines() == 2);
  log.Write(LogLevel::kNotice, "fourth");
  log.Write(LogLevel::kNotice, "fifth");
  const std::string text = TextOf(folder / "log");
  CHECK(text.find("second") == std::string::npos);
  CHECK(text.find("# 2 lines before this one could not be written: File too large\n") !=
        std::string::npos);
  CHECK(text.find("* fifth\n") == text.size() - 8);
}

TEST_CASE("a renamed file is let go and its name begins anew") {
  const LogFolder folder;
  TextLog log;
  REQUIRE(log.Open(folder / "log").ok());
  log.Write(LogLevel::kNotice, "before");
  std::filesystem::rename(folder / "log", folder / "log.1");
  log.CheckRotation();
  log.Write(LogLevel::kNotice, "after");
  CHECK(TextOf(folder / "log.1").find("* before\n") != std::string::npos);
  CHECK(TextOf(folder / "log").find("* after\n") != std::string::npos);
}

TEST_CASE("a file that cannot be opened is named, and the old one stays in use") {
  const LogFolder folder;
  TextLog log;
  REQUIRE(log.Open(folder / "log").ok());
  CHECK(log.Open("/nonexistent/log").message().find("/nonexistent/log") != std::string::npos);
  log.Write(LogLevel::kWarning, "still here");
  CHECK(TextOf(folder / "log").find("# still here\n") != std::string::npos);
}

TEST_CASE("a line is Redis's, name=value or JSON, whatever the text holds") {
  constexpr int64_t kUnixMs = 1'700'000'000'123;
  const auto line = [](LogStyle::Line form, LogStyle::Time time, std::string_view text) {
    return LogLine({form, time}, LogLevel::kWarning, kUnixMs, 7, text);
  };
  using Line = LogStyle::Line;
  using Time = LogStyle::Time;
  CHECK(line(Line::kLegacy, Time::kMilliseconds, "a \"b\"") == "7:M 1700000000123 # a \"b\"\n");
  CHECK(line(Line::kLegacy, Time::kLegacy, "x").find(" Nov 2023 ") != std::string::npos);
  CHECK(line(Line::kLogfmt, Time::kMilliseconds, "a \"b\"\nc") ==
        "pid=7 role=primary timestamp=\"1700000000123\" level=warning message=\"a 'b' c\"\n");
  CHECK(line(Line::kJson, Time::kMilliseconds, "a \"b\\\n\xc3\xa9\xff") ==
        "{\"pid\":7,\"role\":\"primary\",\"timestamp\":\"1700000000123\",\"level\":\"warning\","
        "\"message\":\"a \\\"b\\\\\\u000a\xc3\xa9\\u00ff\"}\n");
  const std::string json = line(Line::kJson, Time::kLegacy, "");
  CHECK(json == line(Line::kJson, Time::kIso8601, ""));
  const std::string time = json.substr(json.find("2023-11-1"), 29);
  CHECK(time.substr(13, 10) == ":13:20.123");
  CHECK(time[26] == ':');  // of the zone
}

}  // namespace
}  // namespace torc
