#include "command/pool/fill_read.h"

#include <algorithm>
#include <memory>
#include <string>

#include "base/text.h"
#include "resp/reply_parts.h"
#include "store/pool/fill_leases.h"

namespace torc {
namespace {

// A client that has taken more may wait for one of its own.
constexpr size_t kRememberedLeasesMax = 128;

bool TakesPartInFills(const CommandContext& context) {
  return context.may_block() && !context.session.reads_copy;
}

std::string TextOfNote(const FillNote& note) {
  std::string text = std::to_string(note.awaited) + " " + std::to_string(note.wait_ms);
  for (const uint64_t lease : note.taken) text += " " + std::to_string(lease);
  return text;
}

}  // namespace

const Entry* FillRead::MissInPool(const KeyRef& key) {
  using enum FillLeases::Verdict;
  KeyspacePools& pools = context_.Owner(key).pools();
  KeyspacePools::Pool& pool = pools.Of(context_.session.db, key.text);
  if (!pool.rule->leases_fills() || !TakesPartInFills(context_)) return nullptr;
  const FillLeases::Miss miss = pools.fills()->NoteMiss(context_.session.db, key, *pool.rule);
  if (miss.verdict == kLeased) {
    ++pool.stats.fill_leases;
    if (miss.awaited_ms == 0 || note_.taken.size() == kRememberedLeasesMax) return nullptr;
    note_.taken.push_back(miss.lease);
    leased_keys_.push_back(key.text);
    note_.wait_ms = std::max(note_.wait_ms, miss.awaited_ms);
  } else if (miss.verdict == kInGrace && context_.session.tracking == nullptr) {
    // A client that keeps copies would never hear of the end of the grace.
    --pool.stats.misses;
    ++pool.stats.grace_hits;
    return miss.expired;
  } else if (miss.awaited_ms != 0) {
    --pool.stats.misses;
    ++pool.stats.fill_waits;
    note_.awaited = miss.lease;
    note_.wait_ms = std::max(note_.wait_ms, miss.awaited_ms);
  }
  return nullptr;
}

void FillRead::PassOnNote() {
  if (context_.reply.is_over_limit()) return;
  Session& session = context_.session;
  Buffer& out = *context_.reply.out();
  std::vector<std::string_view> args = leased_keys_;
  if (note_.taken.empty()) {
    args.assign(context_.argv.begin(), context_.argv.end());
    if (!context_.command.hidden()) args[0] = context_.command.called;
  }
  if (!session.visiting && session.forward_round == 0) {
    if (!TakeFillNote(session, note_, args)) return;
    FillSession& fills = *session.fills;
    fills.state = FillSession::State::kReplied;
    fills.reply_from = reply_from_;
    fills.reply_end = out.size();
    fills.commands_before = session.commands;
    return;
  }
  const std::string plain(out.view().substr(reply_from_));
  out.Truncate(reply_from_);
  out.Append(kNotedReplyHead);
  ReplyWriter noted(&out, session.protocol);
  noted.Bulk(TextOfNote(note_));
  noted.Array(args.size());
  for (const std::string_view arg : args) noted.Bulk(arg);
  out.Append(plain);
}

std::optional<NotedReply> ParseNotedReply(std::string_view reply) {
  if (!reply.starts_with(kNotedReplyHead)) return std::nullopt;
  const std::vector<std::string_view> parts = ElementsOf(reply);
  if (parts.size() != 4) return std::nullopt;
  const std::vector<std::string_view> words = Split(TextOf(parts[1]), ' ');
  NotedReply noted{.note = {}, .args = {}, .reply = parts[3]};
  if (words.size() < 2) return noted;
  noted.note.awaited = ParseUint64(words[0]).value_or(0);
  noted.note.wait_ms = std::clamp<int64_t>(ParseInt64(words[1]).value_or(0), 0, INT32_MAX);
  for (const std::string_view word : std::span(words).subspan(2))
    noted.note.taken.push_back(ParseUint64(word).value_or(0));
  for (const std::string_view arg : ElementsOf(parts[2])) noted.args.push_back(TextOf(arg));
  return noted;
}

// Whoever has taken a lease with the same requests does not wait: two such clients could wait for each other.
bool TakeFillNote(Session& client, const FillNote& note, std::span<const std::string_view> args) {
  if (note.awaited == 0 && note.taken.empty()) return false;
  if (client.fills == nullptr) client.fills = std::make_unique<FillSession>();
  FillSession& fills = *client.fills;
  for (size_t i = 0; i < note.taken.size(); ++i) {
    if (fills.leases.size() == kRememberedLeasesMax) fills.leases.pop_front();
    fills.leases.push_back({.number = note.taken[i],
                            .db = client.db,
                            .key = std::string(i < args.size() ? args[i] : ""),
                            .until_ms = client.last_used_unix_ms + note.wait_ms});
    fills.leased_at_bytes = client.bytes_in;
  }
  if (!note.taken.empty() || args.empty() || fills.is_overdue || fills.withholds_reply() ||
      fills.leased_at_bytes == client.bytes_in || client.reply_mode != ReplyMode::kOn ||
      std::ranges::count(fills.leases, note.awaited, &FillSession::Lease::number) > 0)
    return false;
  fills.awaited = note.awaited;
  fills.wait_ms = note.wait_ms;
  fills.args.assign(args.begin(), args.end());
  return true;
}

}  // namespace torc
