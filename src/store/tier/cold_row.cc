#include "store/tier/cold_row.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/bytes.h"

namespace torc {
namespace {

// What a row counts for beside its key and its value.
constexpr size_t kRowOverheadBytes = 32;

constexpr char kDeadlineKind = 'd';
constexpr char kHeadKind = 'h';
constexpr char kBodyKind = 'v';
constexpr size_t kRowPrefixBytes = 9;  // table and kind

enum RowFlag : uint8_t { kRowBoxed = 1, kRowExpires = 2, kRowHasEarlierDeadline = 4 };

void AppendBigEndian(uint64_t value, std::string* out) {
  ByteWriter(out).U64(__builtin_bswap64(value));
}

std::string RowPrefix(uint64_t table, char kind, uint64_t order) {
  constexpr size_t kUsualBytes = 64;
  std::string out;
  out.reserve(kUsualBytes);
  AppendBigEndian(table, &out);
  out += kind;
  AppendBigEndian(order, &out);
  return out;
}

std::string EndOfKind(uint64_t table, char kind) {
  return ColdTablePrefix(table) + static_cast<char>(kind + 1);
}

int64_t DeadlineOfExpiry(int64_t expiry_ms) {
  return expiry_ms == Entry::kNoExpiry ? kNoColdDeadline : std::max<int64_t>(expiry_ms, 0);
}

// The rest of a key of the store, after its hash.
RowName NameInRest(uint64_t table, ByteReader* rest) {
  const uint64_t hash = __builtin_bswap64(rest->U64());
  return {.table = table, .hash = hash, .key = rest->Bytes(rest->remaining())};
}

// The scan has failed behind `hashes.first`. Finds where the damage ends, by doubling and halving.
std::optional<uint64_t> EndOfDamage(ColdReader& reader, uint64_t table, HashRange hashes) {
  const auto is_readable = [&](uint64_t hash) {
    const auto stop = [](const RowName& /*name*/, const ColdRow& /*head*/) { return false; };
    return ScanHeads(reader, table, {hash, hashes.last}, stop).ok();
  };
  uint64_t bad = hashes.first;
  uint64_t good = bad;
  for (uint64_t step = 1; good == bad; step *= 2) {
    if (bad == hashes.last) return std::nullopt;
    good = bad + std::min(step, hashes.last - bad);
    if (!is_readable(good)) bad = good;
  }
  while (good - bad > 1) {
    const uint64_t middle = bad + (good - bad) / 2;
    (is_readable(middle) ? good : bad) = middle;
  }
  return good;
}

}  // namespace

RowFacts RowFacts::Of(const Entry& entry) {
  int64_t deadline_ms = DeadlineOfExpiry(entry.expiry_ms());
  if (entry.has_parts_deadline()) deadline_ms = std::min(deadline_ms, entry.parts_deadline_ms());
  return {
      .size_class = entry.row_class(), .expiry_ms = entry.expiry_ms(), .deadline_ms = deadline_ms};
}

// Eight classes for each doubling.
uint8_t RowFacts::ClassOf(size_t key_and_value_bytes) {
  const uint64_t bytes = key_and_value_bytes + kRowOverheadBytes;
  const auto shift = static_cast<uint64_t>(std::bit_width(bytes)) - 4;
  // NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): the overhead has four bits
  const uint64_t eighths = (bytes + (uint64_t{1} << shift) - 1) >> shift;
  return static_cast<uint8_t>(shift * 8 + eighths - 8);
}

uint8_t RowFacts::LeastClassOf(RowSize size) {
  return ClassOf(size == RowSize::kLarge ? kColdBodyBytesMin - kRowOverheadBytes + 1 : 0);
}

std::optional<ColdRow> ColdRow::Parse(std::string_view bytes) {
  ByteReader reader(bytes);
  const uint8_t kind = reader.U8();
  const uint8_t flags = reader.U8();
  ColdRow row{.type = static_cast<ValueType>(kind & 0x0f),
              .encoding = static_cast<uint8_t>(kind >> 4),
              .boxed = (flags & kRowBoxed) != 0};
  row.clock = reader.U32();
  row.facts.size_class = reader.U8();
  if ((flags & kRowExpires) != 0) row.facts.expiry_ms = reader.Fixed<int64_t>();
  row.facts.deadline_ms = (flags & kRowHasEarlierDeadline) != 0
                              ? reader.Fixed<int64_t>()
                              : DeadlineOfExpiry(row.facts.expiry_ms);
  row.value = reader.Bytes(reader.remaining());
  const bool is_sound = reader.ok() && static_cast<size_t>(row.type) < kValueTypeCount &&
                        row.facts.size_class != 0 &&
                        (!row.value.empty() || row.facts.size() == RowSize::kLarge);
  return is_sound ? std::optional(row) : std::nullopt;
}

void ColdRow::AppendHeader(Buffer* out) const {
  const auto append = [out](auto number) {
    StoreLe(out->Reserve(sizeof(number)), number);
    out->Commit(sizeof(number));
  };
  const bool is_earlier = facts.deadline_ms != DeadlineOfExpiry(facts.expiry_ms);
  append(static_cast<uint8_t>(static_cast<uint8_t>(type) | encoding << 4));
  append(static_cast<uint8_t>((boxed ? kRowBoxed : 0) | (facts.has_expiry() ? kRowExpires : 0) |
                              (is_earlier ? kRowHasEarlierDeadline : 0)));
  append(clock);
  append(facts.size_class);
  if (facts.has_expiry()) append(facts.expiry_ms);
  if (is_earlier) append(facts.deadline_ms);
}

std::string RowName::Head() const {
  std::string out = RowPrefix(table, kHeadKind, hash);
  out += key;
  return out;
}

std::string RowName::Body() const {
  std::string out = RowPrefix(table, kBodyKind, hash);
  out += key;
  return out;
}

std::string RowName::Deadline(int64_t deadline_ms) const {
  std::string out = RowPrefix(table, kDeadlineKind, static_cast<uint64_t>(deadline_ms));
  AppendBigEndian(hash, &out);
  out += key;
  return out;
}

std::string ColdTablePrefix(uint64_t table) {
  std::string out;
  AppendBigEndian(table, &out);
  return out;
}

Status DamagedRow() {
  return Status::Corruption("a row of the disk tier is damaged");
}

Status ReadRow(ColdReader& reader, const RowName& name, RowSize likely, std::string* bytes) {
  if (likely == RowSize::kLarge) {
    Status read = reader.Get(name.Body(), bytes);
    if (read.code() != StatusCode::kNotFound) return read;
  }
  TORC_RETURN_IF_ERROR(reader.Get(name.Head(), bytes));
  const std::optional<ColdRow> head = ColdRow::Parse(*bytes);
  if (!head) return DamagedRow();
  if (!head->value.empty()) return Status::Ok();
  const Status read = reader.Get(name.Body(), bytes);
  return read.code() == StatusCode::kNotFound ? DamagedRow() : read;
}

Status ScanHeads(ColdReader& reader, uint64_t table, HashRange hashes, const VisitHead& visit) {
  const std::string to = hashes.last == UINT64_MAX ? EndOfKind(table, kHeadKind)
                                                   : RowPrefix(table, kHeadKind, hashes.last + 1);
  bool is_sound = true;
  const auto parse = [&](std::string_view key, std::string_view value) {
    ByteReader rest(key.substr(std::min(key.size(), kRowPrefixBytes)));
    const RowName name = NameInRest(table, &rest);
    const std::optional<ColdRow> head = ColdRow::Parse(value);
    is_sound = rest.ok() && head.has_value();
    return is_sound && visit(name, *head);
  };
  TORC_RETURN_IF_ERROR(reader.Scan(RowPrefix(table, kHeadKind, hashes.first), to, parse));
  return is_sound ? Status::Ok() : DamagedRow();
}

Status ScanReadableHeads(ColdReader& reader, uint64_t table, HashRange hashes,
                         const VisitHead& visit, Status* damage) {
  while (true) {
    Status scanned =
        ScanHeads(reader, table, hashes, [&](const RowName& name, const ColdRow& head) {
          hashes.first = name.hash;
          return visit(name, head);
        });
    if (scanned.ok() || IsPassingFailure(scanned)) return scanned;
    *damage = std::move(scanned);
    const std::optional<uint64_t> end = EndOfDamage(reader, table, hashes);
    if (!end) return Status::Ok();
    hashes.first = *end;
  }
}

Status ScanDeadlines(ColdReader& reader, uint64_t table, int64_t from_ms,
                     const VisitDeadline& visit) {
  bool is_sound = true;
  const auto parse = [&](std::string_view key, std::string_view /*value*/) {
    ByteReader rest(key.substr(std::min(key.size(), kRowPrefixBytes)));
    const auto deadline_ms = static_cast<int64_t>(__builtin_bswap64(rest.U64()));
    const RowName name = NameInRest(table, &rest);
    is_sound = rest.ok();
    return is_sound && visit(name, deadline_ms);
  };
  TORC_RETURN_IF_ERROR(reader.Scan(RowPrefix(table, kDeadlineKind, static_cast<uint64_t>(from_ms)),
                                   EndOfKind(table, kDeadlineKind), parse));
  return is_sound ? Status::Ok() : DamagedRow();
}

}  // namespace torc
