// Plans for the commands of queues, whose values may be too large to copy: pops over several keys,
// moves between lists, and reads of streams. Each looks at the keys, and then sends a command on one.

#include <algorithm>

#include "base/text.h"
#include "node/coordinator/blocking_call.h"
#include "node/coordinator/plan.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

struct Pop final : PlanState {
  std::string empty_reply;  // where no key serves the call
};

// True if the call's arguments are wrong: then it has its reply.
bool RefusesPop(Stage& stage) {
  const std::string& reply = stage.StateAs<Pop>().empty_reply = stage.ReplyWithoutKeys();
  if (IsError(reply)) stage.Reply(reply);
  return IsError(reply);
}

}  // namespace

// BLPOP, BZPOPMIN, LMPOP and their kin: the first key that exists decides.
void PlanPop(Stage& stage) {
  Call& call = stage.call();
  const std::vector<CallKey> keys = KeysOfCall(*call.command, call.db, stage.argv());
  if (stage.number() == 0) {
    if (RefusesPop(stage)) return;
    if (keys.size() == 1 && !call.has_waited) return stage.EndWithCommand(call.args);
    for (const CallKey& key : keys) stage.Ask({"TYPE", std::string(key.text)});
    if (!call.has_waited) return;
    for (const CallKey& key : keys)
      stage.OnKey(Step::Op::kAwait, call.db, {std::string(key.text), "1"});
    return;
  }
  if (stage.PassesOnError()) return;
  // A wait is not ended by a key of another type, or by one that is an earlier waiter's.
  const std::string_view type = call.command->spec.group == torc::Group::kList ? "list" : "zset";
  const auto serves = [&](size_t i) {
    const std::string_view found = TextOf(stage.answers()[i]);
    if (!call.has_waited) return found != "none";
    return found == type && stage.answers()[keys.size() + i] == "1";
  };
  size_t chosen = 0;
  while (chosen < keys.size() && !serves(chosen)) ++chosen;
  if (chosen == keys.size()) return stage.Reply(stage.StateAs<Pop>().empty_reply);
  const KeySpec& named = call.command->spec.keys[0];
  const bool counts_keys = named.find == KeySpec::Find::kKeyNum;
  const ptrdiff_t first = named.index + named.first_key_at;
  Words args(call.args.begin(), call.args.begin() + first);
  if (counts_keys) args.back() = "1";
  args.emplace_back(keys[chosen].text);
  args.insert(args.end(), call.args.begin() + first + std::ssize(keys), call.args.end());
  stage.EndWithCommand(std::move(args));
}

void PlanProbe(Stage& stage) {
  if (stage.number() == 0) {
    if (RefusesPop(stage)) return;
    const std::optional<BlockingCall> blocking = BlockingCallOf(stage.command(), stage.argv());
    for (const std::string_view key : blocking->keys) stage.Ask({"TYPE", std::string(key)});
    return;
  }
  const auto is_missing = [](const std::string& answer) { return TextOf(answer) == "none"; };
  if (!std::ranges::all_of(stage.answers(), is_missing)) return stage.ReplyInteger(1);
  stage.Reply(std::move(stage.StateAs<Pop>().empty_reply));
}

// LMOVE, RPOPLPUSH and their blocking forms.
void PlanListMove(Stage& stage) {
  Call& call = stage.call();
  const Words& args = call.args;
  const bool names_ends = args.size() >= 5;  // name, two keys, two ends
  const bool takes_left = names_ends && EqualsIgnoreCase(args[3], "LEFT");
  const bool is_near = stage.PartitionOf(args[1]) == stage.PartitionOf(args[2]);
  if (stage.number() == 0) {
    if (is_near && !call.has_waited) return stage.EndWithCommand(args);
    if (RefusesPop(stage)) return;
    stage.Ask({"LINDEX", args[1], takes_left ? "0" : "-1"});
    stage.Ask({"LLEN", args[2]});
    if (call.has_waited) stage.OnKey(Step::Op::kAwait, call.db, {args[1], "1"});
    return;
  }
  const std::string& element = stage.answers()[0];
  const bool waits_on = call.has_waited && (IsError(element) || stage.answers()[2] != "1");
  if (IsNull(element) || waits_on) return stage.Reply(stage.StateAs<Pop>().empty_reply);
  if (stage.PassesOnError()) return;
  if (is_near) return stage.EndWithCommand(args);
  const bool puts_left = !names_ends || EqualsIgnoreCase(args[4], "LEFT");
  stage.Ask({puts_left ? "LPUSH" : "RPUSH", args[2], std::string(TextOf(element))});
  stage.Ask({takes_left ? "LPOP" : "RPOP", args[1]});
  stage.EndWithReply(element);
}

void PlanStreamRead(Stage& stage) {
  Call& call = stage.call();
  const std::optional<StreamRead> read = StreamReadOf(stage.argv());
  if (!read) return stage.Reply(stage.ReplyWithoutKeys());
  // A key that has come with another type does not end the wait of an XREAD.
  const bool skips_others = call.has_waited && call.command->Has(kReadonly);
  if (read->has_total_limit || (read->key_count == 1 && !skips_others))
    return PlanOverCopies(stage);
  if (stage.number() == 0) {
    const auto options_end = call.args.begin() + static_cast<ptrdiff_t>(read->first_key);
    for (size_t i = read->first_key; i < read->first_key + read->key_count; ++i) {
      Words args(call.args.begin(), options_end);
      args.insert(args.end(), {call.args[i], call.args[i + read->key_count]});
      stage.AskForClient(std::move(args));
    }
    return;
  }
  for (std::string& answer : stage.answers()) {
    if (skips_others && answer.starts_with("-WRONGTYPE")) answer = "*-1\r\n";
  }
  if (stage.PassesOnError()) return stage.VoidSteps();
  size_t count = 0;
  std::string streams;
  for (const std::string& answer : stage.answers()) {
    if (IsNull(answer)) continue;
    ++count;
    streams.append(answer, answer.find('\n') + 1);
  }
  if (count == 0) return stage.Reply(std::move(stage.answers()[0]));
  stage.Reply((call.protocol == 2 ? EncodedArrayHead(count) : EncodedMapHead(count)) + streams);
}

void PlanLastIds(Stage& stage) {
  Call& call = stage.call();
  const StreamRead read = StreamReadOf(stage.argv()).value_or(StreamRead());
  size_t count = 0;
  for (size_t i = read.first_key; i < read.first_key + read.key_count; ++i) {
    std::string& id = call.args[i + read.key_count];
    if (id != "$") continue;
    if (stage.number() == 0) {
      stage.Ask({"XREVRANGE", call.args[i], "+", "-", "COUNT", "1"});
    } else {
      const std::vector<std::string_view> entries = ElementsOf(stage.answers()[count]);
      const auto parts = entries.empty() ? entries : ElementsOf(entries[0]);
      id = parts.empty() ? "0-0" : TextOf(parts[0]);
    }
    ++count;
  }
  if (stage.number() > 0 || count == 0) stage.Reply({});
}

}  // namespace torc::cluster
