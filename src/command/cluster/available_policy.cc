#include "command/cluster/available_policy.h"

#include "base/bytes.h"

namespace torc {
namespace {

constexpr uint8_t kPolicyFormat = 1;
constexpr size_t kObjectionBytesMax = 4096;

void PutRules(const AvailableRules& rules, ByteWriter* out) {
  out->Varint(rules.size());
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
  AvailableRules rules;
  uint64_t count = in->Varint();
  if (count > AvailablePolicy::kConfiguredRulesMax) in->Invalidate();
  for (; count > 0 && in->ok(); --count) {
    AvailableRule& rule = rules.emplace_back();
    rule.db = DbIndex(in->U16());
    rule.prefix = in->Blob(SIZE_MAX);
    rule.last_writer_wins = GetFlag(in);
  }
  return rules;
}

}  // namespace

std::vector<RuleTable::Row> AvailablePolicy::Rows() const {
  using enum KeyRule::Conflicts;
  std::vector<RuleTable::Row> rows;
  for (const AvailableRule& rule : rules)
    rows.push_back(
        {rule.db, rule.prefix, {.conflicts = rule.last_writer_wins ? kLastWriterWins : kSiblings}});
  for (const AvailableRule& rule : next ? *next : rules)
    rows.push_back({rule.db, rule.prefix, {.will_be_available = true}});
  return rows;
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
