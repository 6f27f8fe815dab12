#include "memcached/gateway.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "memcached/requests.h"
#include "resp/request_batch.h"
#include "resp/request_parser.h"
#include "support/fake_clock.h"

namespace torc::memcached {
namespace {

using namespace std::string_literals;

struct Conversation {
  // The commands that the bytes complete, with '|' between arguments and ';' after each.
  std::string Send(std::string_view bytes) {
    RequestBatch batch;
    size_t parsed_bytes = 0;
    const std::string_view commands = gateway.TranslateRequests(bytes, client);
    RequestParser().Take(commands, SIZE_MAX, {}, &batch, &parsed_bytes);
    CHECK(parsed_bytes == commands.size());
    std::string text;
    for (const RequestBatch::Command& command : batch.commands) {
      for (const std::string_view arg : batch.Args(command)) text.append(arg) += '|';
      text.back() = ';';
    }
    return text;
  }
  // What the client gets for these replies.
  std::string Answer(std::string_view replies = "") {
    CHECK(gateway.TranslateReplies(replies) == replies.size());
    const std::string output(gateway.output().view());
    gateway.output().Clear();
    return output;
  }

  int64_t value_bytes_max = 8;
  Counters counters;
  FakeClock clock;
  Gateway gateway{{&value_bytes_max, &counters, &clock, "when"}};
  Gateway::Client client = Gateway::Client::kAuthenticated;
};

std::string BinaryPacket(char magic, char opcode, char status, const std::string& extras,
                         const std::string& key, const std::string& value, char cas = 0) {
  std::string header(24, '\0');
  header[0] = magic;
  header[1] = opcode;
  header[3] = static_cast<char>(key.size());
  header[4] = static_cast<char>(extras.size());
  header[7] = status;
  header[11] = static_cast<char>(extras.size() + key.size() + value.size());
  header.replace(12, 4, "mine");
  header[23] = cas;
  return header + extras + key + value;
}

TEST_CASE("a flush_all is stored if its time is still to come") {
  Conversation text;
  const std::string later = "MC.SET|when||" + std::to_string(text.clock.WallMs() + 5000) + ";";
  CHECK(text.Send("flush_all 5\r\n") == later);
  CHECK(text.Answer("+OK\r\n") == "OK\r\n");
  CHECK(text.Send("flush_all 2100000000 noreply\r\n") == "MC.SET|when||2100000000000;");
  for (const std::string& past : {"0"s, "-1"s, "2592001"s})
    CHECK(text.Send("flush_all " + past + "\r\n") == "FLUSHDB|ASYNC;");
  CHECK(Conversation().Send(BinaryPacket('\x80', 0x08, 0, "\0\0\0\5"s, "", "")) == later);
  CHECK(Conversation().Send(BinaryPacket('\x80', 0x08, 0, "\xff\xff\xff\xff", "", "")) ==
        "FLUSHDB|ASYNC;");
}

TEST_CASE("requests become commands, and their replies become memcached's") {
  const std::string no_flags(8, '\0');
  const struct {
    std::string requests, commands, replies, output;
  } rows[] = {
      {"get a  b\n", "MC.GET|a;MC.GET|b;", "$-1\r\n*2\r\n$1\r\nv\r\n:5\r\n",
       "VALUE b 5 1\r\nv\r\nEND\r\n"},
      {"gats 9 a\r\n", "MC.GAT|a|v c T9;", "*3\r\n$0\r\n\r\n:0\r\n:-1\r\n",
       "VALUE a 0 0 18446744073709551615\r\n\r\nEND\r\n"},
      {"get a b c\r\nmn\r\n", "MC.GET|a;MC.GET|b;MC.GET|c;",
       "$-1\r\n-LOADING wait\r\n*2\r\n$1\r\nv\r\n:0\r\n", "SERVER_ERROR LOADING wait\r\nMN\r\n"},
      {"cas k 1 -1 2 7\r\n\r\n\r\n", "MC.SET|k|F1 T-1 C7|\r\n;", "+EXISTS\r\n", "EXISTS\r\n"},
      {"append k 0 0 8 noreply\r\n12345678\r\n", "MC.SET|k|MA m8|12345678;", "-OOM full\r\n", ""},
      {"set k 0 0 9\r\n123456789\r\nmn\r\n", "MC.DEL|k|;", "+OK\r\n",
       "SERVER_ERROR object too large for cache\r\nMN\r\n"},
      {"set k 0 0 1\r\nvvvdelete noreply\r\n", "MC.DEL|noreply|;", "$-1\r\n",
       "CLIENT_ERROR bad data chunk\r\nNOT_FOUND\r\n"},
      {"set k 4294967296 0 1\r\nincr k 18446744073709551616\r\nwatch\r\n", "", "",
       "CLIENT_ERROR bad command line format\r\nCLIENT_ERROR invalid numeric delta argument\r\n"
       "CLIENT_ERROR watch is not supported\r\n"},
      {"mg YSBi b k t Oo N5\r\n", "MC.VIVIFY|a b|b k t Oo N5 w;",
       "*7\r\n$-1\r\n:0\r\n:0\r\n:5\r\n:0\r\n:0\r\n:5\r\n", "HD kYSBi b t5 Oo X W\r\n"},
      {"mg k q\r\nmd k q\r\nmd k q\r\nmg k w\r\n", "MC.GETS|k|q w;MC.DEL|k|q;MC.DEL|k|q;",
       "$-1\r\n+OK\r\n$-1\r\n", "NF\r\nCLIENT_ERROR invalid flag\r\n"},
      {"stats slabs\r\n", "INFO|server|clients|memory|stats|cpu|cluster|keyspace|memcached;",
       "$16\r\n\nused_memory:5\r\n\r\n", "STAT active_slabs 0\r\nSTAT total_malloced 5\r\nEND\r\n"},
      {BinaryPacket('\x80', 0x02, 0, no_flags, "k", ""), "MC.SET|k|ME c|;", "+NOT_STORED\r\n",
       BinaryPacket('\x81', 0x02, 2, "", "", "Data exists for key.")},
      {BinaryPacket('\x80', 0x0d, 0, "", "a", "") + BinaryPacket('\x80', 0x0d, 0, "", "b", ""),
       "MC.GETS|a|v c;MC.GETS|b|v c;", "$-1\r\n*3\r\n$1\r\nv\r\n:1\r\n:9\r\n",
       BinaryPacket('\x81', 0x0d, 0, "\0\0\0\1"s, "b", "v", 9)},
      {BinaryPacket('\x80', 0x21, 0, "", "PLAIN", "\0u\0p w"s), "AUTH|u|p w;", "-WRONGPASS no\r\n",
       BinaryPacket('\x81', 0x21, 0x20, "", "", "Auth failure.")}};
  for (const auto& row : rows) {
    CAPTURE(row.requests);
    Conversation whole;
    CHECK(whole.Send(row.requests) == row.commands);
    CHECK(whole.Answer(row.replies) == row.output);
    CHECK(whole.gateway.buffered_bytes() == 0);
    Conversation in_bytes;
    std::string commands;
    for (const char& byte : row.requests) commands += in_bytes.Send({&byte, 1});
    CHECK(commands == row.commands);
  }
}

TEST_CASE("a reply that needs no command waits for those before it") {
  Conversation talk;
  CHECK(talk.Send("delete k noreply\r\nmn\r\nquit\r\ndelete other\r\n") == "MC.DEL|k|;");
  CHECK(talk.Answer().empty());
  CHECK_FALSE(talk.gateway.is_done());
  CHECK(talk.Answer("+OK\r\n") == "MN\r\n");
  CHECK(talk.gateway.is_done());
}

TEST_CASE("keys and lines are taken up to their limits") {
  const auto padded = [](const std::string& line, size_t size_bytes) {
    return line + std::string(size_bytes - line.size() - 1, ' ') + "\n";
  };
  CHECK_FALSE(Conversation().Send("get " + std::string(250, 'k') + "\r\n").empty());
  CHECK(Conversation().Send("get a " + std::string(251, 'k') + "\r\n").empty());
  CHECK(Conversation().Send(padded("delete k", kLineBytesMax)) == "MC.DEL|k|;");
  CHECK(Conversation().Send(padded("get k", kRetrievalLineBytesMax)) == "MC.GET|k;");
  for (const std::string& line :
       {padded("delete k", kLineBytesMax + 1), padded("get k", kRetrievalLineBytesMax + 1),
        std::string(kLineBytesMax, ' ')}) {
    Conversation talk;
    CHECK(talk.Send(line).empty());
    CHECK(talk.Answer() == "CLIENT_ERROR line too long\r\n");
    CHECK(talk.gateway.is_done());
  }
}

TEST_CASE("other protocols and malformed packets end the connection before anything runs") {
  for (const std::string& bytes :
       {"*1\r\n$9\r\nflush_all\r\n"s, "POST / HTTP/1.1\r\n\r\nflush_all\r\n"s,
        BinaryPacket('\x80', 0x00, 0, "", "k", "value"),
        BinaryPacket('\x80', 0x00, 0, "", std::string(251, 'k'), ""),
        BinaryPacket('\x80', 0x0a, 0, "", "", "") + "flush_all\r\n"}) {
    CAPTURE(bytes);
    Conversation talk;
    CHECK(talk.Send(bytes).empty());
    talk.Answer();
    CHECK(talk.gateway.is_done());
  }
}

TEST_CASE("a stated length takes no memory before its bytes arrive") {
  Conversation talk;
  talk.value_bytes_max = 500'000'000;
  CHECK(talk.Send("set k 0 0 500000000\r\nv").empty());
  CHECK(talk.gateway.wanted_bytes() == 500'000'001);
  CHECK(talk.gateway.allocated_bytes() < 10'000);
}

TEST_CASE("an unknown client's first set is a login, of up to 4096 bytes") {
  Conversation talk;
  talk.client = Gateway::Client::kUnknown;
  CHECK(talk.Send("set x 0 0 3\r\nu p\r\nset k 0 0 1\r\nv\r\n") == "AUTH|u|p;MC.SET|k||v;");
  CHECK(talk.Answer("-WRONGPASS no\r\n-NOAUTH no\r\n") ==
        "CLIENT_ERROR authentication failure\r\nCLIENT_ERROR unauthenticated\r\n");
  CHECK(talk.counters[Counters::kAuthErrors] == 1);
  CHECK(talk.Send("set x 0 0 4096\r\nu " + std::string(4094, 'p') + "\r\n").starts_with("AUTH|u|"));
  talk.Answer("-WRONGPASS no\r\n");
  CHECK(talk.Send("set x 0 0 4097\r\n").empty());
  talk.Answer();
  CHECK(talk.gateway.is_done());
}

}  // namespace
}  // namespace torc::memcached
