#pragma once

// AclLog: recent ACL refusals, newest first (ACL LOG), and their counts (INFO). There is one per
// process: refusals are rare enough for a lock.

#include <array>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace torc {

enum class AclReason : uint8_t { kCommand, kKey, kChannel, kAuth, kDatabase, kCertificate };
inline constexpr size_t kAclReasonCount = 6;
enum class AclContext : uint8_t { kTopLevel, kMulti, kLua };

struct AclLogEntry {
  uint64_t id = 0;
  uint64_t count = 1;
  AclReason reason = AclReason::kCommand;
  AclContext context = AclContext::kTopLevel;
  // The refused command, key, channel or database. For a failed AUTH, the command's name; for a
  // certificate, empty.
  std::string object;
  std::string user;
  std::string client_line = {};
  int64_t created_unix_ms = 0;
  int64_t updated_unix_ms = 0;
};

class AclLog {
 public:
  // Logs a refusal. If a recent entry matches, increments its count and moves it to the front.
  void Add(AclLogEntry entry);
  void Reset();
  // Returns the newest entries, at most `count_max`.
  std::vector<AclLogEntry> Newest(size_t count_max) const;
  uint64_t refusals(AclReason reason) const;

  // acllog-max-len; takes effect with the next refusal.
  int64_t length_max = 128;

 private:
  // How far back Add looks for a matching entry, in entries and in time.
  static constexpr size_t kLookBackEntries = 10;
  static constexpr int64_t kLookBackMs = 60000;

  mutable std::mutex mutex_;
  std::deque<AclLogEntry> entries_;
  std::array<uint64_t, kAclReasonCount> refusals_{};
  uint64_t next_id_ = 0;
};

}  // namespace torc
