#include "command/observers/monitors.h"

#include <algorithm>
#include <string>

#include "base/text.h"
#include "command/key_names.h"

namespace torc {

void Monitors::Feed(int64_t unix_time_us, DbIndex db, std::string_view source, Argv argv,
                    uint64_t redacted_args) {
  constexpr int64_t kUsPerSecond = 1000000;
  std::string line =
      Format("+%lld.%06lld [%u ", static_cast<long long>(unix_time_us / kUsPerSecond),
             static_cast<long long>(unix_time_us % kUsPerSecond), db.value());
  line.append(source).append("]");
  for (size_t i = 0; i < argv.size(); ++i) {
    const bool redacted = (redacted_args >> std::min<size_t>(i, 63) & 1) != 0;
    line.append(" \"").append(redacted ? "(redacted)" : Escaped(argv[i])).append("\"");
  }
  line += "\r\n";
  if (has_relay()) relay_(line);
  Show(line, Audience::kAll);
}

void Monitors::Show(std::string_view line, Audience audience) {
  for (Session* session : sessions_) {
    if (audience == Audience::kStandalone && !session->standalone) continue;
    // Behind the reply to its QUIT a client gets nothing more.
    if (session->reply_mode != ReplyMode::kOn || session->close_after_reply) continue;
    if (MaySeeAllKeys(*session)) {
      outbox_->Send(*session, line);
    } else {
      // Up to the end of the command's name.
      const size_t end = line.find('"', line.find("] \"") + 3) + 1;
      outbox_->Send(*session, std::string(line.substr(0, end)) + "\r\n");
    }
  }
}

}  // namespace torc
