// Any bytes as an encrypted file, and as a file of keys: what is appended comes behind what was read.

#include "base/check.h"
#include "base/small_file.h"
#include "crypt/encrypted_disk.h"
#include "persist/sim_disk.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  const std::string bytes(reinterpret_cast<const char*>(data), size_bytes);
  (void)torc::ParseFileKeys(bytes).ok();
  torc::SimDisk raw;
  raw.SetContent("d/f", bytes);
  torc::EncryptedDisk disk(&raw);
  disk.SetKeys(*torc::ParseFileKeys(std::string(64, 'a')));
  const auto before = torc::ReadSmallFile(&disk, "d/f", SIZE_MAX);
  if (!before.ok()) return 0;
  const auto file = disk.Open("d/f", torc::Disk::Mode::kAppend);
  TORC_CHECK(torc::WriteAll(file->get(), "more").ok(), "it takes more");
  TORC_CHECK(*torc::ReadSmallFile(&disk, "d/f", SIZE_MAX) == *before + "more", "nothing changes");
  return 0;
}
