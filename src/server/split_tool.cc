#include "server/split_tool.h"

#include <cstdio>
#include <string_view>

#include "base/text.h"
#include "engine/all_rooms.h"
#include "host/system_disk.h"
#include "persist/rdb_file.h"
#include "persist/rdb_splitter.h"

namespace torc {

Status SplitSnapshot(std::span<const std::string> arguments) {
  const uint64_t piece_bytes = arguments.size() == 2 ? ParseUint64(arguments[1]).value_or(0) : 0;
  if (piece_bytes == 0)
    return Status::InvalidArgument("Name a snapshot and the size of its pieces: FILE BYTES");
  SystemDisk disk;
  const auto file = disk.Open(arguments[0], Disk::Mode::kRead);
  if (!file.ok()) return file.status();
  const auto size = (*file)->Size();
  if (!size.ok()) return size.status();
  RdbFileSource source(file->get());
  RdbReader reader(&source, *size);
  return SplitRdb(&reader, AllTypes(), piece_bytes, [&](std::string_view piece) {
    std::printf("%zu %llu\n", piece.size(), static_cast<unsigned long long>(reader.offset()));
    const bool is_written = std::fwrite(piece.data(), 1, piece.size(), stdout) == piece.size() &&
                            std::fflush(stdout) == 0;
    return is_written ? Status::Ok() : Status::IoError("Standard output cannot be written");
  });
}

}  // namespace torc
