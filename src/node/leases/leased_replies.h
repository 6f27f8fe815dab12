#pragma once

// LeasedReplies: the forwarding shard's side of hot keys (README.md). No read waits for a lease: one that
// finds no reply here is forwarded as usual.

#include <absl/container/flat_hash_map.h>

#include <optional>
#include <string>
#include <vector>

#include "node/calls/call_link.h"
#include "node/leases/key_heat.h"
#include "node/wire/typed_calls.h"

namespace torc::cluster {

class LeasedReplies {
 public:
  static constexpr size_t kKeysMax = 64;
  static constexpr size_t kReadsMax = 32;  // different ones of a key
  static constexpr size_t kRequestBytesMax = 1024;
  static constexpr size_t kBytesMax = size_t{2} << 20;  // of all replies

  // `link` must outlive it.
  explicit LeasedReplies(CallLink* link);

  // For a command that is about to be forwarded. Returns true if it has written the reply instead.
  bool Answer(Session& session, const Command& command, Argv argv);
  // For one that must be forwarded, because it follows another of its client: its key only gets hotter.
  void Count(const Session& session, const Command& command, Argv argv) {
    (void)Heat(session, command, argv);
  }
  // Forgets the keys that have cooled down.
  void Look(MonoUs now);
  MonoUs due() const { return due_; }

 private:
  struct Read {
    Step step;
    std::optional<std::string> reply{};  // nothing: not known yet; empty: it is always forwarded
  };
  struct HotKey {
    DbIndex db;
    std::string text;
    MonoUs review_at;
    std::vector<Read> reads{};
    TxnId lease{};
    MonoUs until{INT64_MIN};
    MonoUs ask_at{INT64_MIN};
    // The ask that is under way: when it was sent, which is also its serial, and which reads it has.
    std::optional<MonoUs> asked_at{};
    std::vector<size_t> asked{};
    int refusals = 0;  // in a row
    int64_t hits_since_review = 0;
    int64_t hits_of_lease = 0;
  };

  uint64_t HashOf(DbIndex db, std::string_view key) const;
  // Counts a read. Null unless a key with the same hash is hot.
  HotKey* Heat(const Session& session, const Command& command, Argv argv);
  // Null if the key has too many.
  static Read* FindOrAdd(HotKey* key, int protocol, Argv argv, MonoUs now);
  void Ask(HotKey* key, MonoUs now);
  void TakeGrant(KeyLeaseGrant&& grant);
  void GiveBack(ShardAddress leader, KeyLeaseRevoke&& revoke);
  void EndLease(HotKey* key);

  CallLink* link_;
  KeyHeat heat_;
  absl::flat_hash_map<uint64_t, HotKey> keys_;  // by HashOf
  size_t bytes_ = 0;
  uint64_t unpublished_hits_ = 0;
  MonoUs last_asked_at_{INT64_MIN};
  MonoUs due_{INT64_MAX};
};

}  // namespace torc::cluster
