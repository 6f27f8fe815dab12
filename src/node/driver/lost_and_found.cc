#include "node/driver/lost_and_found.h"

#include <array>
#include <optional>
#include <utility>

#include "base/log.h"
#include "base/small_file.h"
#include "node/wire/compared_range.h"
#include "resp/resp_text.h"
#include "store/database.h"

namespace torc::cluster {
namespace {

Status AppendLost(Disk* disk, const std::string& path, std::string_view bytes) {
  auto file = disk->Open(path, Disk::Mode::kAppend);
  if (file.status().code() == StatusCode::kNotFound) file = disk->Open(path, Disk::Mode::kReplace);
  if (!file.ok()) return file.status();
  TORC_RETURN_IF_ERROR(WriteAll(file->get(), bytes));
  const auto size_bytes = (*file)->Size();
  if (!size_bytes.ok() || *size_bytes < LostAndFound::kFileBytesMax) return size_bytes.status();
  return disk->Rename(path, path + ".old");
}

}  // namespace

void LostAndFound::Add(const SharedBytes& payload) {
  const std::optional<std::string_view> unit = parts_.Add(payload);
  UnitView view;
  if (!unit.has_value() || !view.Decode(*unit)) return;
  const bool is_of_system = view.effects.size() == 1 && view.effects[0].db == kSystemDb;
  if (is_of_system && RangeComparedBy(view.Args(view.effects[0])).has_value()) return;
  ++count_;
  if (path_.empty()) return;
  std::optional<DbIndex> selected;
  for (const UnitEffect& effect : view.effects) {
    // It concerned one partition: sent again it would empty all of them.
    if (IsOfWholePartition(view.Args(effect)[0]) || effect.db == kSystemDb) continue;
    if (std::exchange(selected, effect.db) != effect.db) {
      const std::string db = std::to_string(effect.db.value());
      AppendRequest(&commands_, std::array<std::string_view, 2>{"SELECT", db});
    }
    AppendRequest(&commands_, view.Args(effect));
  }
}

uint64_t LostAndFound::Flush() {
  parts_.Clear();
  if (count_ == 0 || path_.empty()) return std::exchange(count_, 0);
  queue_->Run(
      [disk = disk_, path = path_, count = count_, bytes = std::string(commands_.view())] {
        const Status kept = AppendLost(disk, path, bytes);
        Log(kept.ok() ? LogLevel::kNotice : LogLevel::kWarning,
            "Cluster: %zu writes that no majority was known to have are given up here. %s: %s",
            count, kept.ok() ? "They are kept in" : "They could not be kept",
            kept.ok() ? path.c_str() : kept.message().c_str());
      },
      [] {});
  commands_.Release();
  return std::exchange(count_, 0);
}

}  // namespace torc::cluster
