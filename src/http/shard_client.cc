#include "http/shard_client.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "engine/reply_tree.h"
#include "resp/resp_text.h"

namespace torc {

std::unique_ptr<ShardClient> ShardClient::Open(EventLoop* loop, const Connect& connect, Kind kind) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return nullptr;
  }
  Stream stream = Stream::Adopt(loop, ends[0]);
  connect(ends[1], kind);
  if (!stream.open()) return nullptr;
  return std::unique_ptr<ShardClient>(new ShardClient(std::move(stream)));
}

ShardClient::ShardClient(Stream stream) : stream_(std::move(stream)) {
  stream_.Attach(this);
  stream_.StartReading();
}

void ShardClient::Ask(std::vector<Command> commands, OnReplies then) {
  commands_ = std::move(commands);
  replies_.clear();
  then_ = std::move(then);
  SendNext();
}

void ShardClient::SendNext() {
  Queue(commands_[replies_.size()], [this](std::optional<Reply> reply) {
    const bool answered = reply.has_value();
    if (answered) replies_.push_back(*std::move(reply));
    if (answered && replies_.size() < commands_.size()) return SendNext();
    std::exchange(then_, nullptr)(std::move(replies_));
  });
  Flush();
}

void ShardClient::Queue(std::span<const std::string> command, OnReply then) {
  AppendRequest(&output_, std::vector<std::string_view>(command.begin(), command.end()));
  awaited_.push_back(std::move(then));
}

void ShardClient::Flush() {
  stream_.Send(std::exchange(output_, {}).view());
}

bool ShardClient::Deliver(std::optional<Reply> reply) {
  const OnReply then = std::move(awaited_.front());
  awaited_.pop_front();
  const bool more = !awaited_.empty();
  then(std::move(reply));
  return more;
}

void ShardClient::OnRead(std::string_view bytes) {
  input_.Append(bytes);
  for (bool more = !awaited_.empty(); more;) {
    const size_t size_bytes = scanner_.Find(input_.view());
    if (size_bytes == 0) return;
    Reply reply = ParseReply(input_.view().substr(0, size_bytes));
    input_.Consume(size_bytes);
    if (input_.empty()) input_.Release();
    more = Deliver(std::move(reply));
  }
}

void ShardClient::OnEnd(StreamEnd /*end*/) {
  stream_.Close();
  for (bool more = !awaited_.empty(); more;) more = Deliver(std::nullopt);
}

}  // namespace torc
