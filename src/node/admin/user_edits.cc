#include "node/admin/user_edits.h"

#include <algorithm>
#include <string_view>

#include "base/text.h"
#include "cluster/topology/metadata_record.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kUserText = "user/";
constexpr size_t kNamesShownMax = 10;

// The words of a user's rules, in two parts.
struct RuleParts {
  std::string passwords;
  std::string permissions;
  bool operator==(const RuleParts&) const = default;
  bool needs_no_password() const { return passwords == "nopass "; }
};

std::optional<RuleParts> PartsOf(const std::optional<std::string>& rules) {
  if (!rules.has_value()) return std::nullopt;
  RuleParts parts;
  for (const std::string_view word : Split(*rules, ' ')) {
    if (word.empty()) continue;
    const bool is_password = word == "nopass" || word.front() == '#';
    (is_password ? parts.passwords : parts.permissions).append(word).append(" ");
  }
  return parts;
}

std::optional<std::string> RulesOf(const UserRules& users, const std::string& name) {
  const auto found = users.find(name);
  return found == users.end() ? std::nullopt : std::optional(found->second);
}

std::string NamesText(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kNamesShownMax); ++i) {
    text += (i == 0 ? "'" : ", '") + Escaped(names[i]) + "'";
  }
  if (names.size() > kNamesShownMax) text += Format(" and %zu more", names.size() - kNamesShownMax);
  return text;
}

}  // namespace

SharedChange UserEdits::Overlay(SharedChange shared) const {
  if (!before_.has_value() || !StartsWith(shared.name, kUserText) ||
      superseded_.contains(shared.name)) {
    return shared;
  }
  const std::string name = shared.name.substr(kUserText.size());
  const std::optional<std::string> rules = RulesOf(now_, name);
  const std::optional<RuleParts> now = PartsOf(rules);
  const std::optional<RuleParts> before = PartsOf(RulesOf(*before_, name));
  // One node that is started without its password must not remove the password on all nodes.
  const bool opens = name == "default" && now.has_value() && now->needs_no_password() &&
                     before.has_value() && !before->needs_no_password();
  if (now == before || opens) return shared;
  const std::optional<RuleParts> theirs = PartsOf(shared.text);
  if (!now.has_value() || !before.has_value() || !theirs.has_value()) {
    return {std::move(shared.name), rules};
  }
  const RuleParts& passwords = now->passwords != before->passwords ? *now : *theirs;
  const RuleParts& permissions = now->permissions != before->permissions ? *now : *theirs;
  return {std::move(shared.name), permissions.permissions + passwords.passwords};
}

UserEdits::Outcome UserEdits::Compare(const TopologyState& topology) const {
  const std::string prefix = std::string(MetadataRecord::kPrefix) + std::string(kUserText);
  Outcome outcome;
  std::vector<std::string> edited;
  std::vector<std::string> overridden;
  bool may_be_edited = !before_.has_value();
  for (const auto& [policy, bytes] : topology.policies()) {
    const auto shared = StartsWith(policy, prefix) ? DecodeSharedText(bytes) : std::nullopt;
    if (!shared.has_value() || now_.empty()) continue;
    const std::string name = policy.substr(prefix.size());
    SharedChange change = Overlay({policy.substr(MetadataRecord::kPrefix.size()), shared->text});
    if (superseded_.contains(change.name)) continue;
    const std::optional<std::string> configured = RulesOf(now_, name);
    // Files that name nobody but the default user say nothing about the others.
    const bool is_configured = configured.has_value() || (!before_.has_value() && now_.size() > 1);
    if (PartsOf(change.text) != PartsOf(shared->text)) {
      edited.push_back(name);
      outcome.changes.push_back(std::move(change));
    } else if (is_configured && PartsOf(configured) != PartsOf(shared->text)) {
      overridden.push_back(name);
      may_be_edited |= before_.has_value() && RulesOf(*before_, name) != configured;
    }
  }
  if (!edited.empty()) {
    outcome.notices.push_back(
        "requirepass, the 'user' lines or aclfile were edited: on all nodes the edit overrides "
        "earlier changes by commands to the users " +
        NamesText(edited));
  }
  if (!overridden.empty()) {
    (may_be_edited ? outcome.warnings : outcome.notices)
        .push_back(
            "the users " + NamesText(overridden) +
            " are as commands have left them, NOT as requirepass, the 'user' lines or "
            "aclfile of this node say. To apply the files to all nodes, use ACL LOAD, or ACL "
            "SETUSER and ACL DELUSER; to update the files, ACL SAVE or CONFIG REWRITE");
  }
  return outcome;
}

}  // namespace torc::cluster
