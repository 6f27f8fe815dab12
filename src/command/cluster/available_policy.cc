#include "command/cluster/available_policy.h"

#include <utility>

#include "base/bytes.h"
#include "base/check.h"

namespace torc {
namespace {

constexpr uint8_t kPolicyFormat = 1;
constexpr size_t kObjectionBytesMax = 4096;

void PutRules(const AvailableRules& rules, ByteWriter* out) {
  out->Varint(rules.list().size());
  for (const AvailableRule& rule : rules) {
    out->U16(static_cast<uint16_t>(rule.db.value()));
    out->Blob(rule.prefix);
    out->U8(rule.last_writer_wins ? 1 : 0);
  }
}

bool GetFlag(ByteReader* in) {
  const uint8_t flag = in->U8();
  if (flag > 1) in->Invalidate();
  return flag == 1;
}

AvailableRules GetRules(ByteReader* in) {
  std::vector<AvailableRule> rules;
  uint64_t count = in->Varint();
  if (count > AvailableRules::kCountMax) in->Invalidate();
  for (; count > 0 && in->ok(); --count) {
    AvailableRule& rule = rules.emplace_back();
    rule.db = DbIndex(in->U16());
    rule.prefix = in->Blob(SIZE_MAX);
    rule.last_writer_wins = GetFlag(in);
  }
  return AvailableRules(std::move(rules));
}

}  // namespace

AvailableRules::AvailableRules(std::vector<AvailableRule> list) : list_(std::move(list)) {
  TORC_CHECK(list_.size() <= kCountMax, "who reads rules counts them");
  std::vector<PrefixIndex::Row> rows;
  rows.reserve(list_.size());
  for (const AvailableRule& rule : list_)
    rows.push_back({rule.db, rule.prefix, static_cast<PrefixIndex::RuleId>(rows.size() + 1)});
  index_ = std::make_shared<const PrefixIndex>(rows);
}

KeyMode AvailablePolicy::ModeOf(DbIndex db, std::string_view key) const {
  const bool is_available = rules.Of(db, key) != nullptr;
  if (next && is_available != (next->Of(db, key) != nullptr)) return KeyMode::kChanging;
  return is_available ? KeyMode::kAvailable : KeyMode::kStrong;
}

std::string EncodePolicy(const AvailablePolicy& policy) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kPolicyFormat);
  PutRules(policy.rules, &out);
  out.U8(policy.next ? 1 : 0);
  if (policy.next) PutRules(*policy.next, &out);
  out.U64(policy.change);
  out.Blob(std::string_view(policy.objection).substr(0, kObjectionBytesMax));
  return bytes;
}

std::optional<AvailablePolicy> DecodePolicy(std::string_view bytes, uint64_t version) {
  ByteReader in(bytes);
  if (in.U8() != kPolicyFormat) return std::nullopt;
  AvailablePolicy policy{.version = version, .rules = GetRules(&in)};
  if (GetFlag(&in)) policy.next = GetRules(&in);
  policy.change = in.U64();
  policy.objection = in.Blob(kObjectionBytesMax);
  if (!in.done()) return std::nullopt;
  return policy;
}

}  // namespace torc
