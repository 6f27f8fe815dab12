#pragma once

// SharedReads: GETs that arrive in the same turn with the same credentials go to the shards in one
// pipeline, on a client named "http:shared". On its own client each would cost four system calls
// between the two threads, which is more than the rest of the request.
//
// This is only a shortcut. Each reader is logged in on a client of its own, and falls back to that
// when it is alone in its turn, and when the shared client cannot log in, is closed, or stalls (as
// behind a key whose slot has no leader). A read is safe to repeat; writes never come here.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "http/shard_client.h"
#include "net/timer.h"

namespace torc {

class SharedReads {
 public:
  // A shared client that has brought no reply for a whole period is closed, idle or stalled.
  static constexpr uint64_t kCheckPeriodMs = 100;

  class Reader {
   public:
    virtual const ShardClient::Command& read_command() const = 0;
    // One of these two is called for each Add.
    virtual void OnSharedReply(Reply reply) = 0;
    virtual void ReadAlone() = 0;

   protected:
    ~Reader() = default;
  };

  // `loop` must outlive it.
  SharedReads(EventLoop* loop, ShardClient::Connect connect);

  // The reader has logged in with this Authorization header. It must call Forget before it dies.
  void Add(const std::string& authorization, Reader* reader);
  void Forget(Reader* reader);
  // Sends what was added; once a turn, outside RunOnce.
  void Flush();

 private:
  struct Pipeline {
    std::unique_ptr<ShardClient> client;  // null until two reads come together
    std::vector<Reader*> added;
    std::deque<Reader*> sent;  // oldest first; null: forgotten
    bool logged_in = false;
    bool active = true;  // begun, or has brought a reply, in this period
  };

  void Flush(const std::string& authorization, Pipeline& pipeline);
  void LogIn(const std::string& authorization, Pipeline& pipeline);
  void CloseInactive();

  EventLoop* loop_;
  ShardClient::Connect connect_;
  std::map<std::string, Pipeline> pipelines_;  // by Authorization header
  Timer period_;                               // runs while there are pipelines
};

}  // namespace torc
