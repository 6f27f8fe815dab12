#pragma once

// An engine with one client, for fuzz targets that reach their parser through commands.

#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc {

class FuzzClient {
 public:
  FuzzClient() { engine_.shard().Welcome(session_, ClientId(1)); }
  ~FuzzClient() { engine_.shard().Farewell(session_); }

  // Returns the reply as it goes over the wire.
  std::string Run(std::initializer_list<std::string_view> words) {
    engine_.shard().BeginTurn();
    engine_.shard().Execute(session_, std::span(words.begin(), words.size()));
    std::string reply(session_.replies.bytes().view());
    session_.replies.Consume(reply.size());
    return reply;
  }

 private:
  FakeClock clock_;
  TestShard engine_{{}, &clock_};
  Session session_;
};

}  // namespace torc
