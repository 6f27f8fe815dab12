#include "crypt/encrypted_file.h"

#include <doctest/doctest.h>

#include "base/rng.h"
#include "base/small_file.h"
#include "crypt/encrypted_disk.h"
#include "persist/sim_disk.h"

namespace torc {
namespace {

struct Vault {
  Vault() {
    disk.SetKeys(*ParseFileKeys(std::string(64, 'a')));
    file = disk.Open("d/f", Disk::Mode::kReplace).value();
    REQUIRE(disk.SyncDirectory("d").ok());
  }
  void Reopen() { file = disk.Open("d/f", Disk::Mode::kAppend).value(); }
  std::string Content() { return ReadSmallFile(&disk, "d/f", SIZE_MAX).value(); }
  // Without zeros, which stand for what is lost.
  void Write(Rng& rng, size_t bytes_max) {
    std::string text(rng.Below(bytes_max), 'x');
    for (size_t i = 0; i < text.size(); i += 7) text[i] = static_cast<char>(1 + rng.Below(255));
    const auto count = file->Write(text);
    REQUIRE((count.ok() || count.status().code() == StatusCode::kResourceExhausted));
    model.append(text, 0, count.ok() ? *count : 0);
  }
  bool HasNothingWrong(const std::string& found) const {
    const auto fits = [](char is, char was) { return is == was || is == '\0'; };
    return found.size() <= model.size() &&
           std::equal(found.begin(), found.end(), model.begin(), fits);
  }

  SimDisk raw;
  EncryptedDisk disk{&raw};
  std::unique_ptr<File> file;
  std::string model;
};

TEST_CASE("An encrypted file behaves as a plain one, also when the disk is full") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    Vault vault;
    for (int step = 0; step < 80; ++step) {
      if (rng.Chance(0.2)) vault.raw.room_bytes = rng.Below(100'000);
      vault.Write(rng, rng.Chance(0.3) ? 200'000 : 300);
      vault.raw.room_bytes = UINT64_MAX;
      if (rng.Chance(0.15)) {
        vault.model.resize(vault.model.size() - rng.Below(vault.model.size() / 8 + 1));
        REQUIRE(vault.file->Truncate(vault.model.size()).ok());
      }
      if (rng.Chance(0.3)) vault.Reopen();
      REQUIRE(*vault.file->Size() == vault.model.size());
      const uint64_t offset = rng.Below(vault.model.size() + 1);
      std::string read(70'000, '?');
      read.resize(*vault.file->ReadAt(offset, read));
      REQUIRE((read == vault.model.substr(offset, 70'000)));
    }
    CHECK((vault.Content() == vault.model));
    CHECK(vault.raw.Content("d/f").find("xxxxxx") == std::string::npos);
  }
}

TEST_CASE("A reader follows an encrypted file while it is written") {
  Rng rng(1);
  Vault vault;
  const auto reader = vault.disk.Open("d/f", Disk::Mode::kRead).value();
  for (int step = 0; step < 20; ++step) {
    const size_t offset = vault.model.size();
    vault.Write(rng, 100'000);
    std::string read(100'000, '?');
    read.resize(*reader->ReadAt(offset, read));
    REQUIRE((read == vault.model.substr(offset)));
  }
}

TEST_CASE("A loss of power leaves what was synced, and nothing that was not written") {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    Vault vault;
    for (int life = 0; life < 4; ++life) {
      size_t synced = vault.model.size();
      for (uint64_t writes = rng.Below(8); writes > 0; --writes) {
        vault.Write(rng, 900);
        if (rng.Chance(0.2) && vault.file->Sync().ok()) synced = vault.model.size();
      }
      vault.raw.LosePower(rng);
      vault.Reopen();
      const std::string found = vault.Content();
      REQUIRE(found.substr(0, synced) == vault.model.substr(0, synced));
      REQUIRE(vault.HasNothingWrong(found));
      vault.model = found.substr(0, found.find('\0'));
      REQUIRE(vault.file->Truncate(vault.model.size()).ok());
      REQUIRE(vault.file->Sync().ok());
    }
  }
}

TEST_CASE("A flipped bit costs its record and no other") {
  Vault vault;
  for (const char* text : {"one", "two", "six"}) REQUIRE(WriteAll(vault.file.get(), text).ok());
  const std::string expected[] = {{"\0\0\0twosix", 9}, {"one\0\0\0six", 9}, "onetwo"};
  const std::string sound = vault.raw.Content("d/f");
  for (size_t i = 0; i < sound.size(); ++i) {
    std::string damaged = sound;
    damaged[i] ^= 1;
    vault.raw.SetContent("d/f", damaged);
    if (i < EncryptedFile::kHeaderBytes) {
      CHECK(!vault.disk.Open("d/f", Disk::Mode::kRead).ok());
    } else {
      CHECK(vault.Content() ==
            expected[(i - EncryptedFile::kHeaderBytes) / (RecordCipher::kOverheadBytes + 3)]);
    }
  }
}

TEST_CASE("The same text at the same position is never encrypted alike") {
  Vault vault;
  std::set<std::string> forms;
  for (int i = 0; i < 6; ++i) {
    if (i % 2 == 0) vault.Reopen();
    REQUIRE(vault.file->Truncate(0).ok());
    REQUIRE(WriteAll(vault.file.get(), "text").ok());
    CHECK(forms.insert(vault.raw.Content("d/f")).second);
  }
}

std::string SaltOf(RecordCipher& cipher, uint64_t position) {
  std::string record;
  cipher.Seal({.position = position, .offset = 0}, "text", &record);
  REQUIRE(cipher.Open(position, record).has_value());
  return record.substr(16, 12);
}

TEST_CASE("A key serves one writer, a gigabyte, and each position once") {
  const FileKey key = ParseFileKeys(std::string(64, 'a'))->front();
  RecordCipher cipher(key, CipherVersion::kOwnKeys);
  RecordCipher other(key, CipherVersion::kOwnKeys);
  const std::string first = SaltOf(cipher, 24);
  CHECK(SaltOf(other, 24) != first);
  CHECK(SaltOf(cipher, 100) == first);
  const std::string second = SaltOf(cipher, 100);
  CHECK(second != first);
  CHECK(SaltOf(cipher, 99 + RecordCipher::kBytesPerKey) == second);
  CHECK(SaltOf(cipher, 100 + RecordCipher::kBytesPerKey) != second);
}

TEST_CASE("Records of both versions outlast their file's header") {
  for (const CipherVersion version : {CipherVersion::kSharedKey, CipherVersion::kOwnKeys}) {
    Vault vault;
    RecordCipher cipher(ParseFileKeys(std::string(64, 'a'))->front(), version);
    std::string content(512, '\0');
    cipher.Seal({.position = content.size(), .offset = 2}, "text", &content);
    vault.raw.SetContent("d/f", content);
    CHECK(vault.Content() == std::string("\0\0text", 6));
  }
}

TEST_CASE("A conversion that fails at any call can be repeated") {
  for (uint64_t call = 0; call < 20; ++call) {
    Rng rng(call);
    Vault vault;
    REQUIRE(ReplaceWholeFile(&vault.raw, "d", "f", "plain text").ok());
    vault.raw.FailCall(call, Status::IoError("Input/output error"));
    (void)vault.disk.Convert("d", "f", EncryptedDisk::Form::kEncrypted).ok();
    vault.raw.FailCall(1000, Status::Ok());
    vault.raw.LosePower(rng);
    REQUIRE(vault.disk.Convert("d", "f", EncryptedDisk::Form::kEncrypted).ok());
    CHECK(vault.Content() == "plain text");
  }
}

}  // namespace
}  // namespace torc
