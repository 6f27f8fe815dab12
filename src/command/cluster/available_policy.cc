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
  for (uint64_t count = in->Varint(); count > 0 && in->ok(); --count) {
    AvailableRule& rule = rules.emplace_back();
    rule.db = DbIndex(in->U16());
    rule.prefix = in->Blob(SIZE_MAX);
    rule.last_writer_wins = GetFlag(in);
  }
  return rules;
}

}  // namespace

const AvailableRule* RuleOf(const AvailableRules& rules, DbIndex db, std::string_view key) {
  const AvailableRule* best = nullptr;
  for (const AvailableRule& rule : rules) {
    if (rule.db != db || !key.starts_with(rule.prefix)) continue;
    if (best == nullptr || rule.prefix.size() > best->prefix.size()) best = &rule;
  }
  return best;
}

KeyMode AvailablePolicy::ModeOf(DbIndex db, std::string_view key) const {
  const bool is_available = HasRule(rules, db, key);
  if (next && is_available != HasRule(*next, db, key)) return KeyMode::kChanging;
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
