#include "http/shared_reads.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "http/basic_credentials.h"

namespace torc {

SharedReads::SharedReads(EventLoop* loop, ShardClient::Connect connect)
    : loop_(loop), connect_(std::move(connect)), period_(loop, [this] { CloseInactive(); }) {}

void SharedReads::Add(const std::string& authorization, Reader* reader) {
  if (pipelines_.empty()) period_.StartRepeating(kCheckPeriodMs);
  pipelines_[authorization].added.push_back(reader);
}

void SharedReads::Forget(Reader* reader) {
  for (auto& [authorization, pipeline] : pipelines_) {
    std::erase(pipeline.added, reader);
    std::replace(pipeline.sent.begin(), pipeline.sent.end(), reader, static_cast<Reader*>(nullptr));
  }
}

void SharedReads::Flush() {
  for (auto& [authorization, pipeline] : pipelines_) Flush(authorization, pipeline);
}

void SharedReads::Flush(const std::string& authorization, Pipeline& pipeline) {
  const std::vector<Reader*> readers = std::exchange(pipeline.added, {});
  if (readers.size() > 1 && pipeline.client == nullptr) LogIn(authorization, pipeline);
  if (readers.size() < 2 || !pipeline.logged_in || !pipeline.client->open()) {
    for (Reader* reader : readers) reader->ReadAlone();
    return;
  }
  const auto deliver = [&pipeline](std::optional<Reply> reply) {
    Reader* const reader = pipeline.sent.front();
    pipeline.sent.pop_front();
    pipeline.active = true;
    if (reader == nullptr) return;
    reply ? reader->OnSharedReply(*std::move(reply)) : reader->ReadAlone();
  };
  for (Reader* reader : readers) {
    pipeline.sent.push_back(reader);
    pipeline.client->Queue(reader->read_command(), deliver);
  }
  pipeline.client->Flush();
}

// No read follows until the login has succeeded: it would run as the default user.
void SharedReads::LogIn(const std::string& authorization, Pipeline& pipeline) {
  pipeline.client = ShardClient::Open(loop_, connect_, {.sees = ShardClient::Sees::kCluster});
  if (pipeline.client == nullptr) return;
  pipeline.active = true;
  pipeline.client->Ask({LoginCommand(authorization, "http:shared")},
                       [&pipeline](const std::vector<Reply>& replies) {
                         pipeline.logged_in = !replies.empty() && !replies[0].error();
                       });
}

void SharedReads::CloseInactive() {
  std::vector<Reader*> unanswered;
  for (auto at = pipelines_.begin(); at != pipelines_.end();) {
    Pipeline& pipeline = at->second;
    if (std::exchange(pipeline.active, false)) {
      ++at;
      continue;
    }
    unanswered.insert(unanswered.end(), pipeline.sent.begin(), pipeline.sent.end());
    unanswered.insert(unanswered.end(), pipeline.added.begin(), pipeline.added.end());
    at = pipelines_.erase(at);
  }
  if (pipelines_.empty()) period_.Stop();
  for (Reader* reader : unanswered) {
    if (reader != nullptr) reader->ReadAlone();
  }
}

}  // namespace torc
