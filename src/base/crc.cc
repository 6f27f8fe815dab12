#include "base/crc.h"

#include <array>
#include <cstddef>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c_hardware.h"
#include "base/crc64_hardware.h"

namespace torc {
namespace {

// Table [0] advances one byte; table [k] advances one byte and then k zero bytes, so that eight
// input bytes are folded with eight independent look-ups ("slicing by eight", Kounavis and Berry
// 2005).
template <typename Word>
using Tables = std::array<std::array<Word, 256>, 8>;

template <typename Word>
constexpr Tables<Word> ReflectedTables(Word polynomial) {
  Tables<Word> tables{};
  for (size_t i = 0; i < 256; ++i) {
    Word crc = static_cast<Word>(i);
    for (int bit = 0; bit < 8; ++bit) crc = (crc & 1) != 0 ? (crc >> 1) ^ polynomial : crc >> 1;
    tables[0][i] = crc;
  }
  for (size_t k = 1; k < 8; ++k) {
    for (size_t i = 0; i < 256; ++i) {
      const Word previous = tables[k - 1][i];
      tables[k][i] = (previous >> 8) ^ tables[0][previous & 0xff];
    }
  }
  return tables;
}

// Sixteen of them: keys are about as long, and then no look-up waits for another.
using Crc16Table = std::array<std::array<uint16_t, 256>, 16>;

constexpr Crc16Table Crc16Tables() {
  Crc16Table tables{};
  for (size_t i = 0; i < 256; ++i) {
    auto crc = static_cast<uint16_t>(i << 8);
    for (int bit = 0; bit < 8; ++bit) {
      crc = static_cast<uint16_t>((crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1);
    }
    tables[0][i] = crc;
  }
  for (size_t k = 1; k < 16; ++k) {
    for (size_t i = 0; i < 256; ++i) {
      const uint16_t previous = tables[k - 1][i];
      tables[k][i] = static_cast<uint16_t>((previous << 8) ^ tables[0][previous >> 8]);
    }
  }
  return tables;
}

constexpr Tables<uint32_t> kCrc32c = ReflectedTables<uint32_t>(0x82f63b78U);
constexpr Tables<uint64_t> kCrc64 = ReflectedTables<uint64_t>(0x95ac9329ac4bc9b5ULL);
constexpr Crc16Table kCrc16 = Crc16Tables();

template <typename Word>
Word ReflectedCrc(const Tables<Word>& tables, Word crc, std::string_view bytes) {
  while (bytes.size() >= 8) {
    const uint64_t word = LoadLe<uint64_t>(bytes.data()) ^ crc;
    crc = 0;
    for (size_t i = 0; i < 8; ++i) crc ^= tables[7 - i][(word >> (8 * i)) & 0xff];
    bytes.remove_prefix(8);
  }
  for (const char c : bytes) {
    crc = tables[0][(crc ^ static_cast<uint8_t>(c)) & 0xff] ^ (crc >> 8);
  }
  return crc;
}

// What the bytes before `end` add to a checksum; `tables` begins with the one for the last of them.
template <size_t... i>
[[gnu::always_inline]] inline uint16_t Crc16OfLast(const Crc16Table::value_type* tables,
                                                   const char* end, std::index_sequence<i...>) {
  uint16_t crc = 0;
  ((crc ^= tables[i][static_cast<uint8_t>(*(end - 1 - i))]), ...);
  return crc;
}

// Of up to 16 bytes, as long as most keys are.
[[gnu::always_inline]] inline uint16_t Crc16OfFew(const char* end, size_t count) {
  const Crc16Table::value_type* tables = kCrc16.data();
  uint16_t crc = 0;
  if (count == 16) return Crc16OfLast(tables, end, std::make_index_sequence<16>());
  if ((count & 8) != 0) {
    crc ^= Crc16OfLast(tables, end, std::make_index_sequence<8>());
    tables += 8;
    end -= 8;
  }
  if ((count & 4) != 0) {
    crc ^= Crc16OfLast(tables, end, std::make_index_sequence<4>());
    tables += 4;
    end -= 4;
  }
  for (count &= 3; count > 0; --count, ++tables, --end) {
    crc ^= Crc16OfLast(tables, end, std::make_index_sequence<1>());
  }
  return crc;
}

}  // namespace

uint16_t Crc16(std::string_view bytes) {
  const char* end = bytes.data() + bytes.size();
  if (bytes.size() <= 16) [[likely]]
    return Crc16OfFew(end, bytes.size());
  const char* at = bytes.data() + (bytes.size() - 1) % 16 + 1;
  uint16_t crc = Crc16OfFew(at, static_cast<size_t>(at - bytes.data()));
  while (at < end) {
    at += 16;
    const uint16_t before = crc;
    // What there was before changes the first two bytes.
    crc = Crc16OfLast(kCrc16.data(), at, std::make_index_sequence<14>());
    crc ^= kCrc16[14][static_cast<uint8_t>(at[-15] ^ (before & 0xff))];
    crc ^= kCrc16[15][static_cast<uint8_t>(at[-16] ^ (before >> 8))];
  }
  return crc;
}

uint32_t Crc32c(uint32_t crc, std::string_view bytes) {
  static const RawCrc32c kHardware = HardwareCrc32c();
  if (kHardware != nullptr) return ~kHardware(~crc, bytes.data(), bytes.size());
  return Crc32cBySoftware(crc, bytes);
}

uint32_t Crc32cBySoftware(uint32_t crc, std::string_view bytes) {
  return ~ReflectedCrc(kCrc32c, ~crc, bytes);
}

uint64_t Crc64(uint64_t crc, std::string_view bytes) {
  const FoldedCrc64 folded = FoldCrc64(crc, bytes);
  if (folded.taken > 0) {
    crc = ReflectedCrc(kCrc64, uint64_t{0}, std::string_view(folded.rest, sizeof(folded.rest)));
    bytes.remove_prefix(folded.taken);
  }
  return ReflectedCrc(kCrc64, crc, bytes);
}

}  // namespace torc
