#include "loop/reply_sender.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "command/session/subscriptions.h"

namespace torc {
namespace {

// The capacity that is left to the session when so many bytes have been sent to it.
size_t KeptAfter(ReplySender& sender, Session& session, size_t size_bytes) {
  session.replies.bytes().Append(std::string(size_bytes, 'x'));
  session.replies.Consume(size_bytes);
  sender.TakeBuffer(session);
  return session.replies.bytes().capacity();
}

TEST_CASE("only a subscriber that is sent much keeps its buffer, and not for ever") {
  ReplySender sender;
  Session session;
  CHECK(KeptAfter(sender, session, 100'000) == 0);
  session.subscriptions = std::make_unique<Subscriptions>();
  CHECK(KeptAfter(sender, session, 100) == 0);
  CHECK(KeptAfter(sender, session, 1'000'000) == 0);
  CHECK(KeptAfter(sender, session, 100'000) >= 100'000);
  session.replies.bytes().Append("unsent");
  ReplySender::ReleaseKept(session);
  CHECK(session.replies.bytes().view() == "unsent");
  session.replies.Consume(session.replies.bytes().size());
  ReplySender::ReleaseKept(session);
  CHECK(session.replies.bytes().capacity() == 0);
}

}  // namespace
}  // namespace torc
