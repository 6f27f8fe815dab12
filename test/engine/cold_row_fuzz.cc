// Any bytes as a row of the disk tier, and as the file that describes a kept tier.

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>

#include "base/check.h"
#include "engine/all_rooms.h"
#include "persist/cold_codec.h"
#include "persist/kept_tier.h"
#include "support/memory_cold_store.h"

namespace torc {
namespace {

// Whatever is opened has these bytes.
class DiskOfBytes final : public Disk {
 public:
  explicit DiskOfBytes(std::string_view bytes) : bytes_(bytes) {}
  StatusOr<std::unique_ptr<File>> Open(const std::string& /*path*/, Mode /*mode*/) override {
    return std::unique_ptr<File>(std::make_unique<FileOfBytes>(bytes_));
  }
  Status Rename(const std::string& /*from*/, const std::string& /*to*/) override { return {}; }
  Status Remove(const std::string& /*path*/) override { return {}; }
  Status SyncDirectory(const std::string& /*path*/) override { return {}; }
  Status MakeDirectory(const std::string& /*path*/) override { return {}; }
  StatusOr<std::vector<std::string>> List(const std::string& /*path*/) override {
    return Status::NotFound({});
  }
  StatusOr<std::unique_ptr<DirectoryLock>> Lock(const std::string& /*path*/) override {
    return Status::NotFound({});
  }

 private:
  struct FileOfBytes final : File {
    explicit FileOfBytes(std::string_view all) : bytes(all) {}
    StatusOr<size_t> Write(std::string_view /*more*/) override { return size_t{0}; }
    Status Sync() override { return {}; }
    StatusOr<size_t> ReadAt(uint64_t offset, std::span<char> into) override {
      return bytes.copy(into.data(), into.size(), offset);
    }
    StatusOr<uint64_t> Size() override { return uint64_t{bytes.size()}; }
    Status Truncate(uint64_t /*size_bytes*/) override { return {}; }
    std::string_view bytes;
  };
  std::string_view bytes_;
};

void DecodeAsRow(std::string_view bytes) {
  static const TypeTable types = AllTypes();
  const std::optional<ColdRow> row = ColdRow::Parse(bytes);
  if (!row) return;
  const TypeOps& ops = *types[static_cast<size_t>(row->type)];
  Entry* const entry = RdbColdCodec().decode(ops, "key", *row, {});
  if (entry == nullptr) return;
  TORC_CHECK(entry->type() == row->type, "a value has its row's type");
  Buffer again;
  RdbColdCodec().encode(ops, *entry, &again);
  if (entry->boxed()) ops.free_value(entry);
  Entry::Delete(entry);
}

void LoadAsKeptTier(std::string_view bytes) {
  const TierOptions options;
  MemoryColdStore store;
  Tier tier(&store, RdbColdCodec(), &options, 1);
  DiskOfBytes disk(bytes);
  TORC_CHECK(LoadKeptTier(&disk, "kept", &tier).ok() == tier.kept().has_value(), "all or nothing");
  tier.kept().reset();
  while (store.RunOne()) {
  }
  TORC_CHECK(tier.cold_bytes() == 0, "tables take their bytes with them");
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  torc::DecodeAsRow(bytes);
  torc::LoadAsKeptTier(bytes);
  return 0;
}
