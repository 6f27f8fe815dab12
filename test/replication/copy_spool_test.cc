#include "replication/copy_spool.h"

#include <doctest/doctest.h>

#include <string>

#include "base/rng.h"

namespace torc {
namespace {

TEST_CASE("a spool gives back what was written, however writes, reads and frees are cut") {
  for (const auto readers : {CopySpool::Readers::kOne, CopySpool::Readers::kSeveral}) {
    const auto spool = std::make_shared<CopySpool>(readers);
    const auto file = spool->Open("copy", Disk::Mode::kReplace).value();
    Rng rng(7);
    std::string written;
    size_t offset = 0;
    CHECK(spool->has_beginning());
    for (int round = 0; round < 60; ++round) {
      const std::string piece(rng.Below(300'000), static_cast<char>(round));
      REQUIRE(file->Write(piece).value() == piece.size());
      written += piece;
      std::string read(rng.Below(400'000), '?');
      const std::string expected = written.substr(offset, read.size());
      read.resize(file->ReadAt(offset, read).value());
      REQUIRE((read == expected));
      offset += read.size();
      if (readers == CopySpool::Readers::kSeveral) spool->FreeBefore(offset);
    }
    CHECK(file->Size().value() == written.size());
    CHECK_FALSE(spool->has_beginning());
    CHECK_FALSE(file->ReadAt(0, written).ok());
  }
}

}  // namespace
}  // namespace torc
