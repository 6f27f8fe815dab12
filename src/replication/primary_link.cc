#include "replication/primary_link.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "host/machine_memory.h"
#include "resp/resp_text.h"
#include "store/eviction.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr int64_t kNsPerS = 1000 * kNsPerMs;
constexpr size_t kReadBytes = size_t{64} << 10;
constexpr size_t kLineBytesMax = 1024;
constexpr const char* kCopyName = "temp-primary.rdb";
// The Valkey whose RDB format (kRdbVersionValkey) is read here. To a replica that names none, a
// Valkey gives no copy once a hash field has a TTL.
constexpr std::string_view kValkeyVersionRead = "9.0.0";

// How far the link reads ahead of what was carried out. With a disk tier these bytes take the place
// of keys, even of those that were just fetched for the next commands.
size_t UnappliedBytesMax(const Services& services) {
  constexpr size_t kBytesMax = size_t{16} << 20;
  const size_t limit_bytes = services.eviction->budget().limit_bytes();
  if (services.keyspace->tier() == nullptr || limit_bytes == 0) return kBytesMax;
  return std::clamp(limit_bytes / 64, kReadBytes, kBytesMax);
}

bool HasNoKeys(const Services& services) {
  const auto is_empty = [](const Keyspace* shard) { return shard->NonEmptyDatabases().empty(); };
  return std::ranges::all_of(services.process->dataset->shards(), is_empty);
}

// With a disk tier the copy may be larger than memory.
bool LoadsFromMemory(DisklessLoad when, const Services& services) {
  if (when == DisklessLoad::kNever || services.keyspace->tier() != nullptr) return false;
  return when == DisklessLoad::kAlways || HasNoKeys(services);
}

}  // namespace

PrimaryLink::PrimaryLink(Parts parts, std::string host, int64_t port, bool place_is_known)
    : parts_(std::move(parts)),
      host_(std::move(host)),
      port_(port),
      place_is_known_(place_is_known) {
  parts_.shard->Welcome(session_, ClientId(0));
  session_.internal = true;
  lost_ns_ = NowNs();
}

PrimaryLink::~PrimaryLink() {
  if (phase_ == Phase::kLoads) RemoveCopy();
  parts_.shard->Farewell(session_);
}

void PrimaryLink::Select(int64_t db) {
  const bool is_there = db < parts_.shard->services().process->options->databases;
  place_is_known_ &= is_there;
  session_.db = DbIndex(is_there && db > 0 ? static_cast<uint32_t>(db) : 0);
}

// --- The connection

void PrimaryLink::Connect() {
  phase_ = Phase::kConnects;
  heard_ns_ = NowNs();
  if (told_failure_.empty()) {
    Log(LogLevel::kNotice, "Connecting to MASTER %s:%lld", host_.c_str(),
        static_cast<long long>(port_));
  }
  auto dialled =
      Connector::Dial(parts_.loop, host_, static_cast<uint16_t>(port_), Connector::Reach::kAnywhere,
                      [this](StatusOr<Stream> stream) { OnConnected(std::move(stream)); },
                      {.from = parts_.options->source_address});
  if (!dialled.ok()) return OnConnected(dialled.status());
  connector_ = std::move(dialled).value();
}

void PrimaryLink::OnConnected(StatusOr<Stream> stream) {
  has_news_ = true;
  if (!stream.ok()) {
    end_ = stream.status().message();
    return;
  }
  stream_ = std::move(stream).value();
  stream_.SetNoDelay();
  stream_.Attach(this);
  phase_ = Phase::kGreets;
  if (parts_.options->encrypted) {
    const auto context = parts_.tls();
    if (!context.ok()) {
      end_ = context.status().message();
      return;
    }
    stream_.ConnectTls(**context);
  }
  stream_.StartReading();
  if (!stream_.encrypted()) Greet();
}

void PrimaryLink::OnSecured() {
  Greet();
}

size_t PrimaryLink::TurnBytesMax() {
  const size_t bytes_max = UnappliedBytesMax(parts_.shard->services());
  // A command that is larger must be whole before it can be carried out.
  const bool is_behind = input_.size() > bytes_max && parser_.idle();
  return is_behind ? 0 : bytes_max;
}

std::span<char> PrimaryLink::ReadTarget() {
  char* const to = input_.Reserve(kReadBytes);
  return {to, input_.free_bytes()};
}

void PrimaryLink::OnRead(std::string_view bytes) {
  heard_ns_ = NowNs();
  has_news_ = true;
  *parts_.received_bytes += bytes.size();
  const bool is_in_place = bytes.data() == input_.data() + input_.size();
  is_in_place ? input_.Commit(bytes.size()) : input_.Append(bytes);
}

void PrimaryLink::OnEnd(StreamEnd end) {
  end_ = end.orderly() ? "it closed the connection" : std::string(end.error);
  has_news_ = true;
}

void PrimaryLink::SendCommand(std::span<const std::string_view> args) {
  Buffer command;
  AppendRequest(&command, args);
  if (stream_.open()) stream_.Send(command.view());
}

void PrimaryLink::Lose(const std::string& why) {
  const bool followed = phase_ == Phase::kFollows;
  if (followed || why != told_failure_) {
    Log(followed ? LogLevel::kNotice : LogLevel::kWarning, "%s MASTER %s:%lld: %s",
        followed ? "Connection lost with" : "No replication from", host_.c_str(),
        static_cast<long long>(port_), why.c_str());
  }
  told_failure_ = followed ? "" : why;
  if (followed) lost_ns_ = NowNs();
  if (followed) followed_until_ns_ = heard_ns_;
  past_.reset();
  if (!followed) connector_.DeferAddress();
  connector_.Cancel();
  stream_.Close();
  receiver_.reset();
  asked_.clear();
  end_.clear();
  input_.Release();
  unfinished_.Release();
  parser_.Reset();
  // Half of a transaction has changed nothing.
  session_.transaction.reset();
  session_.replies.Consume(session_.replies.bytes().size());
  phase_ = Phase::kRests;
  next_try_ns_ = followed ? 0 : NowNs() + kNsPerS;
}

// --- Before it follows

void PrimaryLink::Greet() {
  const ReplicationOptions& options = *parts_.options;
  if (!options.password.empty()) {
    asked_.push_back("AUTH");
    if (options.user.empty()) {
      SendCommand(std::vector<std::string_view>{"AUTH", options.password});
    } else {
      SendCommand(std::vector<std::string_view>{"AUTH", options.user, options.password});
    }
  }
  if (followed_until_ns_.has_value() && !options.accepts_data_loss) {
    SendCommand(std::vector<std::string_view>{"INFO"});
    asked_.push_back("INFO");
  }
  const int64_t port = options.announced_port > 0 ? options.announced_port : parts_.own_port();
  const DecimalText port_text(port);
  SendCommand(std::vector<std::string_view>{"REPLCONF", "listening-port", port_text.view()});
  asked_.push_back("REPLCONF listening-port");
  if (!options.announced_host.empty()) {
    SendCommand(std::vector<std::string_view>{"REPLCONF", "ip-address", options.announced_host});
    asked_.push_back("REPLCONF ip-address");
  }
  // The version comes last: Redis refuses it, and keeps the options before it.
  SendCommand(std::vector<std::string_view>{"REPLCONF", "capa", "eof", "capa", "psync2", "capa",
                                            "torc", "version", kValkeyVersionRead});
  asked_.push_back("REPLCONF capa");
}

void PrimaryLink::AskForChanges() {
  const std::string position = std::to_string(parts_.stream->end() + 1);
  std::vector<std::string_view> args = {"PSYNC", "?", "-1"};
  if (place_is_known_) args = {"PSYNC", parts_.history->id(), position};
  if (takes_over_) args.push_back("FAILOVER");
  if (place_is_known_) {
    Log(LogLevel::kNotice, "Trying a partial resynchronization (request %s:%s).",
        parts_.history->id().c_str(), position.c_str());
  }
  SendCommand(args);
  asked_.push_back("PSYNC");
}

std::string_view PrimaryLink::NextLine() {
  while (!input_.empty()) {
    const std::string_view bytes = input_.view();
    const size_t end = bytes.find('\n');
    if (end == std::string_view::npos) return {};
    if (end > 0 && bytes.substr(0, end) != "\r") return TrimBlanks(bytes.substr(0, end));
    input_.Consume(end + 1);  // it only says that it is there
  }
  return {};
}

bool PrimaryLink::ReadAnswers() {
  while (phase_ == Phase::kGreets && !asked_.empty()) {
    const std::string_view line = NextLine();
    if (line.empty()) {
      if (input_.size() > kLineBytesMax) Lose("it does not speak the protocol of Redis");
      return false;
    }
    const std::string answer(line);
    input_.Consume(input_.view().find('\n') + 1);
    if (!ReadAnswer(answer)) return false;
    if (!asked_.empty() || phase_ != Phase::kGreets) continue;
    holds_out_ = WouldLoseData();
    if (holds_out_) {
      Lose(
          "it has restarted with less data than this replica has, which therefore keeps its own. "
          "Make this server the primary with REPLICAOF NO ONE, or repeat REPLICAOF to give its "
          "data up");
      return false;
    }
    AskForChanges();
  }
  return !input_.empty();
}

bool PrimaryLink::WouldLoseData() const {
  if (!past_.has_value() || HasNoKeys(parts_.shard->services())) return false;
  return past_->HasGoneBack({.history_id = parts_.history->id(),
                             .position = parts_.stream->end(),
                             .away_s = (NowNs() - *followed_until_ns_) / kNsPerS});
}

// The text ends where the next answer begins.
bool PrimaryLink::ReadInfo(std::string_view line) {
  const bool is_answer = line.starts_with('+') || line.starts_with('-');
  if (!is_answer) {
    if (!past_.has_value()) past_.emplace();
    past_->ReadLine(line);
    return true;
  }
  asked_.erase(asked_.begin());
  return !past_.has_value();
}

bool PrimaryLink::ReadAnswer(std::string_view line) {
  if (asked_.front() == "INFO" && ReadInfo(line)) return true;
  const std::string_view question = asked_.front();
  asked_.erase(asked_.begin());
  if (question == "PSYNC") return ReadPlace(line);
  if (!line.starts_with('-')) return true;
  const bool is_refusal = question == "AUTH" || line.starts_with("-NOAUTH") ||
                          line.starts_with("-NOPERM") || line.starts_with("-DENIED");
  if (!is_refusal) return true;  // an old primary may not know what it is told
  // A primary that does not know AUTH repeats its arguments.
  const std::string answer = Escaped(line.substr(0, line.find(", with args")).substr(1));
  // In Redis's words: alerts look for them.
  Lose(question == "AUTH"
           ? "Unable to AUTH to MASTER: " + answer + " (see masterauth and masteruser)"
           : answer + " (does it want a masterauth?)");
  return false;
}

bool PrimaryLink::ReadPlace(std::string_view line) {
  const std::vector<std::string_view> words = Split(line, ' ');
  // An error may mean that it is a primary already.
  const bool is_primary = line.find("can't be sent to a master") != std::string_view::npos;
  refused_to_take_over_ = takes_over_ && line.starts_with('-') && !is_primary;
  takes_over_ = false;
  if (words[0] == "+CONTINUE") {
    if (!place_is_known_) {
      Lose("it goes on where nothing has begun");
      return false;
    }
    const bool is_renamed = words.size() > 1 && words[1].size() == ReplicationHistory::kIdBytes &&
                            words[1] != parts_.history->id();
    if (is_renamed) {
      parts_.history->Rename(words[1], parts_.stream->end());
      parts_.renamed();
    }
    Log(LogLevel::kNotice, "MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.");
    phase_ = Phase::kFollows;
    spoke_ns_ = 0;
    return true;
  }
  const auto position = words.size() == 3 ? ParseUint64(words[2]) : std::nullopt;
  if (words[0] == "+FULLRESYNC" && position && words[1].size() == ReplicationHistory::kIdBytes) {
    copy_id_ = words[1];
    copy_position_ = *position;
    phase_ = Phase::kAwaitsCopy;
    Log(LogLevel::kNotice, "Full resync from master: %s:%llu", copy_id_.c_str(),
        static_cast<unsigned long long>(copy_position_));
    return true;
  }
  Lose("it answers PSYNC with '" + Escaped(line.substr(0, 200)) + "'");
  return false;
}

// --- The first copy

bool PrimaryLink::ReceiveCopy() {
  if (receiver_ == nullptr) {
    const std::string_view line = NextLine();
    if (line.empty()) return false;
    const bool in_memory = LoadsFromMemory(parts_.options->diskless_load, parts_.shard->services());
    Disk* const disk = in_memory ? nullptr : parts_.disk;
    auto receiver = CopyReceiver::Begin(line, kCopyName, disk, parts_.queue, [this] {
      has_news_ = true;
      if (!stream_.reading() && !receiver_->congested() && end_.empty()) stream_.StartReading();
    });
    if (!receiver.ok()) {
      Lose(receiver.status().message());
      return false;
    }
    receiver_ = std::move(receiver).value();
    input_.Consume(input_.view().find('\n') + 1);
    phase_ = Phase::kGetsCopy;
    copy_began_ns_ = NowNs();
    copy_log_ = {};
    // In memory, values may be compressed better than in a file.
    const uint64_t memory = MachineMemoryBytes();
    const uint64_t free_bytes = memory - std::min<uint64_t>(memory, AllocatedBytes());
    copy_bytes_max_ = in_memory && memory > 0 ? free_bytes / 8 * 7 + 1 : 4 * memory;
  }
  if (copy_bytes_max_ > 0 &&
      std::max(receiver_->total_bytes(), receiver_->received_bytes()) > copy_bytes_max_) {
    Lose("its copy has more than " + HumanBytes(copy_bytes_max_) +
         (receiver_->is_in_memory() ? ", too much for repl-diskless-load here"
                                    : ", four times the memory here"));
    return false;
  }
  input_.Consume(receiver_->Take(input_.view()));
  if (receiver_->congested()) stream_.PauseReading();
  if (!receiver_->done()) return false;
  if (!receiver_->status().ok()) {
    Lose(receiver_->status().message());
    return false;
  }
  LoadCopy();
  return false;
}

Progress PrimaryLink::CopyProgress() const {
  return {.done = receiver_->received_bytes(),
          .total = receiver_->total_bytes(),
          .elapsed_ms = (NowNs() - copy_began_ns_) / kNsPerMs};
}

void PrimaryLink::LoadCopy() {
  phase_ = Phase::kLoads;
  if (end_.empty()) stream_.PauseReading();
  Log(LogLevel::kNotice, "MASTER <-> REPLICA sync: %s received, loading",
      HumanBytes(receiver_->received_bytes()).c_str());
  parts_.data_set_goes();
  parts_.snapshots->EmptyDataSet();
  place_is_known_ = false;
  const Status begun = parts_.snapshots->BeginLoadOfCopy(
      receiver_->disk(), kCopyName,
      [this](const Status& status, const RdbLoadStats& stats) { OnLoaded(status, stats); });
  if (!begun.ok()) OnLoaded(begun, {});
}

void PrimaryLink::RemoveCopy() {
  parts_.queue->Run([disk = parts_.disk] { (void)disk->Remove(kCopyName).ok(); }, [] {});
}

void PrimaryLink::OnLoaded(const Status& status, const RdbLoadStats& stats) {
  has_news_ = true;
  const bool was_in_memory = receiver_->is_in_memory();
  receiver_.reset();
  if (!status.ok()) {
    RemoveCopy();
    parts_.snapshots->EmptyDataSet();
    parts_.data_set_came(false);
    return Lose("its copy cannot be loaded: " + status.message());
  }
  parts_.history->Follow(copy_id_);
  parts_.stream->Restart(copy_position_);
  place_is_known_ = true;
  Select(stats.stream_db);
  noted_position_ = noted_appended_ = durable_position_ = 0;
  if (!was_in_memory) {
    parts_.snapshots->AdoptCopy(kCopyName);
  } else if (parts_.snapshots->HasSavePoints()) {
    (void)parts_.snapshots->SaveInBackground(BackgroundStart::kLater).ok();  // none is under way
  }
  parts_.data_set_came(true);
  phase_ = Phase::kFollows;
  Log(LogLevel::kNotice, "MASTER <-> REPLICA sync: Finished with success");
  if (!end_.empty()) return;  // what is missing now it asks for again
  heard_ns_ = NowNs();
  stream_.StartReading();
  Acknowledge();
}

// --- Turns and time

bool PrimaryLink::HasStep() const {
  if (abandoned_) return false;
  return awaits_tier_ ? awaits_tier_ != parts_.shard->keyspace().tier()->shared().wake_count()
                      : has_news_;
}

bool PrimaryLink::Step() {
  if (abandoned_) return false;
  has_news_ = false;
  awaits_tier_.reset();
  bool more = false;
  if (phase_ == Phase::kGreets) more = ReadAnswers();
  if (phase_ == Phase::kAwaitsCopy || phase_ == Phase::kGetsCopy) more = ReceiveCopy();
  if (phase_ == Phase::kFollows) more = Apply();
  has_news_ |= more;
  // A copy that has come is worth loading.
  const bool is_busy = more || awaits_tier_ || phase_ == Phase::kLoads ||
                       (phase_ == Phase::kGetsCopy && receiver_ != nullptr && receiver_->has_all());
  if (!end_.empty() && !is_busy) Lose(std::exchange(end_, {}));
  return more;
}

void PrimaryLink::EveryTick() {
  if (abandoned_) return;
  const int64_t now_ns = NowNs();
  if (phase_ == Phase::kRests) {
    if (now_ns >= next_try_ns_) Connect();
    return;
  }
  if (phase_ == Phase::kGetsCopy) copy_log_.Note("Copying from the primary", CopyProgress());
  if (phase_ == Phase::kLoads) {
    // It takes silence for the end.
    if (now_ns - spoke_ns_ >= kNsPerS && end_.empty()) {
      spoke_ns_ = now_ns;
      if (stream_.open()) stream_.Send("\n");
    }
    return;
  }
  if (now_ns - heard_ns_ > parts_.options->timeout_s * kNsPerS && stream_.reading()) {
    return Lose("nothing was heard of it for repl-timeout seconds");
  }
  if (phase_ == Phase::kConnects && now_ns - heard_ns_ > parts_.options->timeout_s * kNsPerS) {
    return Lose("connecting takes longer than repl-timeout");
  }
  if (phase_ == Phase::kFollows && now_ns - spoke_ns_ >= kNsPerS) Acknowledge();
}

}  // namespace torc
