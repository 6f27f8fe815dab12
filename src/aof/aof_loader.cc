#include "aof/aof_loader.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "base/user_data.h"
#include "command/index_control.h"
#include "command/pool/pool_rules.h"
#include "features/scripting/scripting.h"
#include "persist/rdb_format.h"

namespace torc {
namespace {

// As many as the first cache holds with all that they touch, and enough for their misses to
// overlap.
constexpr size_t kBatchCommands = 64;
constexpr int kBatchesPerSlice = 64;
// After this part of a file the number of keys is foreseen for the first time, and then each time
// that the file has come this much further: so tables are never much larger than what has been
// read. Below, growing is quick enough.
constexpr uint64_t kFirstPart = 16;
constexpr uint64_t kFurther = 4;
constexpr uint64_t kRoomFileBytesMin = 16 << 20;
// So many commands that fail are told one by one.
constexpr uint64_t kErrorsToldMax = 20;
// What redis-cli --rdb leaves behind a snapshot that it got through a pipe: the mark of its end.
constexpr size_t kStreamMarkBytes = 40;

bool IsStreamMark(std::string_view bytes) {
  return bytes.size() == kStreamMarkBytes &&
         bytes.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace

struct AofLoader::Snapshot {
  Snapshot(File* file, uint64_t size_bytes_in)
      : source(file), reader(&source, size_bytes_in), size_bytes(size_bytes_in) {}
  RdbFileSource source;
  RdbReader reader;
  uint64_t size_bytes;
  std::unique_ptr<RdbLoader> loader;
};

AofLoader::AofLoader(Shard* shard, Disk* disk, std::vector<std::string> paths,
                     const Options& options)
    : shard_(shard), disk_(disk), paths_(std::move(paths)), options_(options) {
  shard_->Welcome(session_, ClientId(0));
  session_.internal = true;
  progress_.started_unix_s = shard_->clock().WallMs() / 1000;
  progress_.started_ns = shard_->clock().MonoNs();
  for (const std::string& path : paths_) {
    const auto file = disk_->Open(path, Disk::Mode::kRead);
    if (!file.ok()) continue;  // told when its turn comes
    progress_.total_bytes += (*file)->Size().ok() ? *(*file)->Size() : 0;
  }
}

AofLoader::~AofLoader() = default;

AofLoader::Step AofLoader::Next() {
  for (int i = 0; i < kBatchesPerSlice; ++i) {
    if (sizing_.has_work()) sizing_.Step();
    if (sizing_.has_work()) break;
    if (file_ == nullptr) {
      if (current_ == paths_.size()) return Step::kDone;
      status_ = OpenNext();
    } else {
      status_ = snapshot_ != nullptr ? SnapshotSlice() : Slice();
    }
    if (!status_.ok()) return Step::kFailed;
    if (snapshot_ != nullptr && snapshot_->loader->is_making_room()) break;
  }
  log_.Note("Loading DB in memory", progress_.At(shard_->clock().MonoNs()));
  return Step::kMore;
}

Status AofLoader::OpenNext() {
  auto file = disk_->Open(paths_[current_], Disk::Mode::kAppend);
  if (!file.ok()) {
    return std::move(Status(file.status()))
        .WithContext("The AOF file " + paths_[current_] +
                     " that the manifest names cannot be opened");
  }
  file_ = std::move(file).value();
  const auto size_bytes = file_->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  std::array<char, 5> magic{};
  const auto count = file_->ReadAt(0, magic);
  if (!count.ok()) return count.status();
  behind_snapshot_ = IsRdbBeginning({magic.data(), *count});
  return behind_snapshot_ ? OpenSnapshot(*size_bytes) : OpenCommands(0, *size_bytes);
}

Status AofLoader::OpenCommands(uint64_t begin, uint64_t size_bytes) {
  reader_ = std::make_unique<AofFileReader>(file_.get(), paths_[current_], position_, begin);
  session_.db = DbIndex(0);
  room_at_bytes_ = size_bytes < kRoomFileBytesMin ? size_bytes : begin + size_bytes / kFirstPart;
  judged_bytes_ = begin;
  judged_keys_ = KeyCount();
  return Status::Ok();
}

Status AofLoader::OpenSnapshot(uint64_t size_bytes) {
  snapshot_ = std::make_unique<Snapshot>(file_.get(), size_bytes);
  const Services& services = shard_->services();
  snapshot_->loader = std::make_unique<RdbLoader>(
      &snapshot_->reader, services.process->types, services.process->dataset->shards()[0],
      [&services](PartitionId partition) -> Keyspace& {
        return services.process->dataset->Owner(partition);
      },
      RdbLoader::Options{.keep_expired = true,
                         .databases = services.process->options->databases,
                         .now = UnixMs(shard_->clock().WallMs()),
                         .add_function = FunctionAdder(services),
                         .add_index = IndexAdder(services.process->indexes),
                         .set_pools = PoolRulesLoader(services)});
  return Status::Ok();
}

Status AofLoader::SnapshotSlice() {
  const bool more = snapshot_->loader->Step(kBatchCommands);
  progress_.loaded_bytes = bytes_before_ + snapshot_->reader.offset();
  progress_.commands = snapshot_->loader->stats().keys_loaded;
  if (more) return Status::Ok();
  if (!snapshot_->loader->status().ok()) {
    return Status(snapshot_->loader->status()).WithContext("The base " + path());
  }
  return EndSnapshot();
}

Status AofLoader::EndSnapshot() {
  const uint64_t end = snapshot_->reader.offset();
  if (end < snapshot_->size_bytes) {
    std::array<char, kStreamMarkBytes + 1> rest{};
    const auto count = file_->ReadAt(end, rest);
    if (!count.ok()) return count.status();
    if (!IsStreamMark({rest.data(), *count})) {
      const uint64_t size_bytes = snapshot_->size_bytes;
      snapshot_.reset();
      return OpenCommands(end, size_bytes);
    }
    Log(LogLevel::kWarning, "The mark of a stream's end behind the snapshot %s is passed over",
        path().c_str());
  }
  end_ = {};
  base_bytes_ = snapshot_->size_bytes;
  bytes_before_ += snapshot_->size_bytes;
  snapshot_.reset();
  file_.reset();
  ++current_;
  return Status::Ok();
}

Status AofLoader::Slice() {
  batch_.Clear();
  const auto step = reader_->Next(kBatchCommands, &batch_);
  if (!step.ok()) return step.status();
  TORC_RETURN_IF_ERROR(Replay());
  if (reader_->reader().offset() >= room_at_bytes_) MakeRoom();
  progress_.loaded_bytes = bytes_before_ + reader_->reader().offset();
  progress_.commands += batch_.commands.size();
  switch (*step) {
    case AofReader::Step::kDamage:
      TORC_RETURN_IF_ERROR(Cut());
      return FinishFile();
    case AofReader::Step::kEnd:
      return FinishFile();
    default:
      return Status::Ok();
  }
}

Status AofLoader::Replay() {
  prepared_.clear();
  shard_->Prepare(session_, batch_, 0, batch_.commands.size(), &prepared_);
  PrefetchInserts();
  shard_->Prefetch(prepared_);
  shard_->BeginBatch();
  Buffer& replies = session_.replies.bytes();
  size_t bytes = 0;
  for (size_t i = 0; i < batch_.commands.size(); ++i) {
    const Argv argv = batch_.Args(batch_.commands[i]);
    if (prepared_[i].command == nullptr) return Refuse(argv);
    for (const std::string_view word : argv) bytes += word.size();
    const size_t from = replies.size();
    shard_->Replay(session_, argv, prepared_[i]);
    if (replies.size() > from && replies.data()[from] == '-') {
      TORC_RETURN_IF_ERROR(NoteError(argv, replies.view().substr(from + 1)));
    }
  }
  session_.replies.Consume(replies.size());
  const std::vector<Keyspace*>& shards = shard_->services().process->dataset->shards();
  for (Keyspace* shard : shards) shard->packing().NoteLoaded(bytes / shards.size());
  return Status::Ok();
}

// Most commands of a log bring a new key.
void AofLoader::PrefetchInserts() const {
  const Dataset& dataset = *shard_->services().process->dataset;
  for (const PreparedCommand& command : prepared_) {
    if (command.key.text.data() == nullptr) continue;
    dataset.Owner(command.key.partition).partitions().PrefetchAdopt(session_.db, command.key);
  }
}

size_t AofLoader::KeyCount() const {
  size_t count = 0;
  for (const Keyspace* shard : shard_->services().process->dataset->shards()) {
    for (const DbIndex db : shard->NonEmptyDatabases()) count += shard->KeyCount(db);
  }
  return count;
}

void AofLoader::MakeRoom() {
  const uint64_t offset = reader_->reader().offset();
  room_at_bytes_ = std::min(offset * kFurther, reader_->size_bytes());
  if (room_at_bytes_ <= offset) return;
  const size_t keys = KeyCount();
  const double grown = static_cast<double>(keys) - static_cast<double>(judged_keys_);
  const double each = grown / static_cast<double>(offset - judged_bytes_);
  judged_bytes_ = offset;
  judged_keys_ = keys;
  const double to_come = each * static_cast<double>(room_at_bytes_ - offset);
  if (to_come <= static_cast<double>(keys) / 2) return;
  made_room_ = true;
  const double factor = 1 + to_come / static_cast<double>(keys);
  for (Keyspace* shard : shard_->services().process->dataset->shards())
    sizing_.ReserveTimes(shard, factor);
}

Status AofLoader::Refuse(Argv argv) {
  return Status::Corruption(Format(
      "Unknown command '%s' reading the append only file %s, at offset %llu. If a Redis wrote "
      "it under a name of rename-command, the config must have that line too",
      Escaped(argv[0].substr(0, 128)).c_str(), path().c_str(),
      static_cast<unsigned long long>(reader_->OffsetOf(argv))));
}

Status AofLoader::NoteError(Argv argv, std::string_view error) {
  error = error.substr(0, error.find('\r'));
  const std::string place =
      Format("the append only file %s, offset %llu: %s%s%s: %s", path().c_str(),
             static_cast<unsigned long long>(reader_->OffsetOf(argv)),
             Escaped(argv[0].substr(0, 128)).c_str(), argv.size() > 1 ? " " : "",
             argv.size() > 1 ? ShownData(argv[1]).c_str() : "", std::string(error).c_str());
  // What follows would go to another database.
  if (EqualsIgnoreCase(argv[0], "SELECT")) {
    return Status::Corruption(place + ": 'databases' allows too few");
  }
  if (++errors_ <= kErrorsToldMax) {
    Log(LogLevel::kWarning, "A command could not be done again: %s", place.c_str());
  }
  return Status::Ok();
}

bool AofLoader::IsLast() {
  for (size_t i = current_ + 1; i < paths_.size(); ++i) {
    const auto file = disk_->Open(paths_[i], Disk::Mode::kRead);
    if (!file.ok()) return false;
    const auto size_bytes = (*file)->Size();
    if (!size_bytes.ok() || *size_bytes > 0) return false;
  }
  return true;
}

Status AofLoader::Cut() {
  const auto place = IsLast() ? AofFileReader::Place::kLast : AofFileReader::Place::kEarlier;
  TORC_RETURN_IF_ERROR(reader_->MayCut(place, options_.load_truncated));
  const AofReader::Damage& damage = reader_->reader().damage();
  Log(LogLevel::kWarning,
      "%s of AOF file %s: a torn end, of which nothing had been synced. %llu bytes are cut off; "
      "the "
      "file now ends at offset %llu.",
      damage.what.c_str(), path().c_str(),
      static_cast<unsigned long long>(reader_->size_bytes() - damage.offset),
      static_cast<unsigned long long>(damage.offset));
  TORC_RETURN_IF_ERROR(file_->Truncate(damage.offset));
  return file_->Sync();
}

Status AofLoader::FinishFile() {
  const AofReader& reader = reader_->reader();
  end_ = {.size_bytes = reader.offset(),
          .crc = reader.crc(),
          .position = reader.position(),
          .id = reader.id().value_or(0)};
  // A base says nothing about positions; what follows does.
  if (reader.id()) position_ = reader.position();
  bytes_before_ += reader_->size_bytes();
  if (current_ == 0) base_bytes_ = reader.offset();
  reader_.reset();
  file_.reset();
  ++current_;
  if (std::exchange(made_room_, false)) {
    for (Keyspace* shard : shard_->services().process->dataset->shards()) sizing_.Trim(shard);
  }
  if (current_ == paths_.size() && errors_ > kErrorsToldMax) {
    Log(LogLevel::kWarning,
        "%llu commands of the append only file could not be done again; the first are told above. "
        "Check the keys that they name",
        static_cast<unsigned long long>(errors_));
  }
  return Status::Ok();
}

}  // namespace torc
