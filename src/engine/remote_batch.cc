#include "engine/remote_batch.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace torc {

static_assert(alignof(std::string_view) <= alignof(RemoteBatch::Request));

// Wherever the arguments lie, and however large they are.
[[gnu::noinline]] RemoteBatch::Request& RemoteBatch::AddSlowly(Argv argv) {
  const size_t size_bytes = SizeBytes(argv.size(), ArgumentBytes(argv));
  if (size_bytes > bytes_.free_bytes()) Grow(size_bytes);
  char* const at = bytes_.Reserve(size_bytes);
  auto* const views = reinterpret_cast<std::string_view*>(at + sizeof(Request));
  char* text = at + sizeof(Request) + argv.size() * sizeof(std::string_view);
  for (size_t i = 0; i < argv.size(); ++i) {
    new (&views[i]) std::string_view(text, argv[i].size());
    text = std::copy(argv[i].begin(), argv[i].end(), text);
  }
  return Commit(at, size_bytes, {views, argv.size()});
}

RemoteBatch::Request& RemoteBatch::AddWhole(Argv argv, Buffer block) {
  const size_t size_bytes = SizeBytes(argv.size(), 0);
  // Its views must not be moved.
  if (size_bytes + sizeof(Stamp) > bytes_.free_bytes()) Grow(size_bytes + sizeof(Stamp));
  char* const at = bytes_.Reserve(size_bytes);
  auto* const views = reinterpret_cast<std::string_view*>(at + sizeof(Request));
  std::uninitialized_copy(argv.begin(), argv.end(), views);
  block_ = std::move(block);
  Request& request = Commit(at, size_bytes, {views, argv.size()});
  request.whole = true;
  return request;
}

void RemoteBatch::AddCopy(const Request& request) {
  Request& copy = AddSlowly(request.args);
  const size_t size_bytes = copy.size_bytes;
  const Argv args = copy.args;
  copy = request;
  copy.size_bytes = size_bytes;
  copy.args = args;
  copy.whole = false;
  for (size_t i = 0; i < args.size(); ++i) {
    if (request.args[i].data() == request.key.text.data()) copy.key.text = args[i];
  }
  if (request.is_stamped) AddStamp(copy, *StampOf(request));
}

void RemoteBatch::AddStamp(const Request& last, const Stamp& given) {
  static_assert(sizeof(Stamp) % alignof(Request) == 0 && alignof(Stamp) <= alignof(Request));
  const size_t offset = bytes_.size() - last.size_bytes;
  if (sizeof(Stamp) > bytes_.free_bytes()) Grow(sizeof(Stamp));
  new (bytes_.data() + bytes_.size()) Stamp(given);
  bytes_.Commit(sizeof(Stamp));
  Request& request = *Iterator(bytes_.data() + offset);
  request.size_bytes += sizeof(Stamp);
  request.is_stamped = true;
}

// All that views the text moves with it.
void RemoteBatch::Grow(size_t size_bytes) {
  constexpr size_t kBytesMin = 4000;
  const char* const before = bytes_.data();
  Buffer larger;
  larger.Reserve(std::max({kBytesMin, 2 * bytes_.size(), bytes_.size() + size_bytes}));
  larger.Append(bytes_.view());
  bytes_.Swap(larger);
  const auto moved = [&](std::string_view* view) {
    if (view->data() != nullptr) *view = {bytes_.data() + (view->data() - before), view->size()};
  };
  for (Request& request : *this) {
    auto* const views = reinterpret_cast<std::string_view*>(&request + 1);
    for (size_t i = 0; i < request.args.size(); ++i) moved(&views[i]);
    request.args = {views, request.args.size()};
    moved(&request.key.text);
  }
}

std::unique_ptr<RemoteBatch> RemoteBatch::TakePart() {
  auto part = std::make_unique<RemoteBatch>();
  part->sender = sender;
  part->whole = this;
  part->log_position = log_position;
  part->told = std::exchange(told, served);
  part->served = served;
  part->replies.Swap(replies);
  part->reply_ends = reply_ends;
  part->noted.swap(noted);
  part->tickets.swap(tickets);
  return part;
}

void RemoteBatch::Clear() {
  constexpr size_t kKeptBytesMax = size_t{64} << 10;  // there are some for each pair of shards
  kind = Kind::kRequests;
  late = false;
  served = 0;
  told = 0;
  replies.Clear();
  if (replies.capacity() > kKeptBytesMax) replies.Release();
  reply_ends.clear();
  noted.clear();
  log_position = 0;
  tickets.clear();
  in_doubt = false;
  notices.clear();
  bytes_.Clear();
  if (bytes_.capacity() > kKeptBytesMax) bytes_.Release();
  count_ = 0;
  request_block_.End();
  block_.Release();
}

}  // namespace torc
