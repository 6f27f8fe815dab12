#pragma once

// What one node forwards to others: the payload of a forward frame (FORMAT.md).

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "cluster/ids.h"

namespace torc::cluster {

// The first byte of a frame of call_post.h.
inline constexpr char kTxnFrameKind = 20;
// Such a frame on its way to a third node, and from there to its receiver.
inline constexpr char kTxnDetourKind = 26;
inline constexpr char kTxnDetouredKind = 27;

// A message for the subscribers of a channel, on whatever node they are.
struct PublishedMessage {
  std::string_view channel;
  std::string_view text;
  bool is_sharded = false;
};
std::string EncodeMessage(const PublishedMessage& message);
// Views into `bytes`; nothing if they are not exactly one such message.
std::optional<PublishedMessage> DecodeMessage(std::string_view bytes);

// What owners of available keys tell one another (available/FORMAT.md).
std::string EncodeAvailable(std::string_view message);
std::optional<std::string_view> DecodeAvailable(std::string_view bytes);

// A node that is nearly full tells a primary by how much its keys may grow; negative: they must
// shrink (shared_eviction.h).
std::string EncodeRoom(int64_t room_bytes);
std::optional<int64_t> DecodeRoom(std::string_view bytes);
// A node tells a leader by how much it is above its maxdisk.
std::string EncodeDiskExcess(uint64_t excess_bytes);
std::optional<uint64_t> DecodeDiskExcess(std::string_view bytes);
// A node above its maxmemory asks the leaders to hold writers back, or to let them go on.
std::string EncodeHold(bool holds);
std::optional<bool> DecodeHold(std::string_view bytes);
// Asks for that message, by which a node shows that it accepts streamed snapshots.
std::string EncodeHoldQuestion();

// A node that has just started asks for the cluster's time, by which keys expire; or the answer.
struct TimeWord {
  MonoUs asked_at;  // by the asker's clock
  UnixMs time;      // 0: the question
};
std::string EncodeTime(const TimeWord& word);
std::optional<TimeWord> DecodeTime(std::string_view bytes);

// A question about a copy, or its answer (copy_checks.h).
struct CopyWord {
  enum class Kind : uint8_t {
    kAskIndex,  // number: when, by the asker's clock
    kIndex,  // number: the question's; term, index: the primary's log ended there, and has been committed
    kAskKept,    // number: names the question
    kAskSynced,  // likewise
    kKept,  // number: the question's; leadership_us: for how long the sender has led, if it does
  };
  Kind kind{};
  PartitionId partition{};
  uint64_t number = 0;
  Term term{};
  LogIndex index{};
  uint64_t leadership_us = 0;
  bool operator==(const CopyWord&) const = default;
};
std::string EncodeCopyWords(std::span<const CopyWord> words);
std::optional<std::vector<CopyWord>> DecodeCopyWords(std::string_view bytes);

// A client scans the sender's keys (former_leads.h).
std::string EncodeScanNotice();
bool IsScanNotice(std::string_view bytes);

// A request to flush a partition, or its answer (remote_flushes.h).
struct FlushWord {
  enum class Kind : uint8_t { kAsk, kDone, kRefused };
  Kind kind{};
  PartitionId partition{};
  uint64_t number = 0;          // names the request
  Term term{};                  // in which alone it may be done
  std::optional<DbIndex> db{};  // nothing: all
  bool operator==(const FlushWord&) const = default;
};
std::string EncodeFlushWord(const FlushWord& word);
std::optional<FlushWord> DecodeFlushWord(std::string_view bytes);

// A copy's digest for its leader, or the leader's word that the copy is the odd one (copy_watch.h).
struct DigestWord {
  enum class Kind : uint8_t { kDigest, kOdd };
  Kind kind{};
  PartitionId partition{};
  uint64_t birth = 0;   // of the copy's replica
  uint64_t number = 0;  // names the comparison
  uint64_t digest = 0;
  bool operator==(const DigestWord&) const = default;
};
std::string EncodeDigestWord(const DigestWord& word);
std::optional<DigestWord> DecodeDigestWord(std::string_view bytes);

// The leader of the topology group asks for a node's load (load_driver.h).
std::string EncodeLoadQuestion();
bool IsLoadQuestion(std::string_view bytes);

// The answer: the load of the last second. CPU times are microseconds per second.
struct LoadDetail {
  static constexpr uint64_t kCpuUsMax = uint64_t{1} << 30;
  static constexpr uint64_t kBytesMax = uint64_t{1} << 48;
  struct Partition {
    PartitionId id{};
    uint64_t cpu_us = 0;
    uint64_t bytes = 0;
    bool operator==(const Partition&) const = default;
  };
  bool is_moving = false;     // some partition that it leads is not where the placement wants it
  uint64_t other_cpu_us = 0;  // spent on no partition
  std::vector<Partition> partitions{};  // that it leads, or has just led; ascending
  bool operator==(const LoadDetail&) const = default;
};
std::string EncodeLoadDetail(const LoadDetail& detail);
std::optional<LoadDetail> DecodeLoadDetail(std::string_view bytes);

}  // namespace torc::cluster
