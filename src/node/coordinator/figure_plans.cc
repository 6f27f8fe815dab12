// Plans for commands that tell who causes the load: HOTKEYS, ACL USAGE and POOL's reports. They are wanted
// most when a node is in trouble, so they do without one that does not answer.

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "base/key_slot.h"
#include "command/pool/workload_replies.h"
#include "node/coordinator/plan.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

using NamedValues = std::vector<std::pair<std::string_view, std::string_view>>;

NamedValues PairsOf(std::string_view reply) {
  const std::vector<std::string_view> elements = ElementsOf(reply);
  NamedValues pairs;
  for (size_t i = 0; i + 1 < elements.size(); i += 2)
    pairs.emplace_back(TextOf(elements[i]), elements[i + 1]);
  return pairs;
}

// The values of several maps by name, with the names in the order in which they first come.
using MergedMaps = std::vector<std::pair<std::string_view, std::vector<std::string_view>>>;

MergedMaps Merged(const std::vector<std::string_view>& maps) {
  MergedMaps fields;
  std::map<std::string_view, size_t> places;
  for (const std::string_view map : maps) {
    for (const auto& [name, value] : PairsOf(map)) {
      const auto [place, is_new] = places.emplace(name, fields.size());
      if (is_new) fields.push_back({name, {}});
      fields[place->second].second.push_back(value);
    }
  }
  return fields;
}

struct Spread {
  int64_t sum = 0;
  int64_t least = INT64_MAX;
  int64_t most = 0;
};

Spread SpreadOf(const std::vector<std::string_view>& integers) {
  Spread spread;
  for (const std::string_view integer : integers) {
    const int64_t value = IntegerOf(integer);
    spread = {spread.sum + value, std::min(spread.least, value), std::max(spread.most, value)};
  }
  return spread;
}

// `lists`: of keys and weights in turn. A key that is read at its copies is in several.
void WriteHeaviest(ReplyWriter& reply, const std::vector<std::string_view>& lists, size_t count,
                   bool adds_weights) {
  std::multimap<int64_t, std::string_view, std::greater<>> by_weight;
  for (const auto& [key, weights] : Merged(lists)) {
    const Spread spread = SpreadOf(weights);
    by_weight.emplace(adds_weights ? spread.sum : spread.most, key);
  }
  while (by_weight.size() > count) by_weight.erase(std::prev(by_weight.end()));
  reply.Array(2 * by_weight.size());
  for (const auto& [weight, key] : by_weight) {
    reply.Bulk(key);
    reply.Integer(weight);
  }
}

void WriteHotkeysField(ReplyWriter& reply, std::string_view name,
                       const std::vector<std::string_view>& values, size_t count) {
  reply.Bulk(name);
  if (name.starts_with("by-")) return WriteHeaviest(reply, values, count, name != "by-size-bytes");
  if (name == "selected-slots") {
    reply.Array(1);
    reply.Array(2);
    reply.Integer(0);
    return reply.Integer(kSlotCount - 1);
  }
  const Spread spread = SpreadOf(values);
  if (name == "collection-start-time-unix-ms") return reply.Integer(spread.least);
  const bool is_shared =
      name == "tracking-active" || name == "sample-ratio" || name == "collection-duration-ms";
  reply.Integer(is_shared ? spread.most : spread.sum);
}

struct Tallying final : PlanState {
  bool has_asked = false;  // for the tallies themselves
};

// True once the nodes' replies to POOL TALLY are there. Before that they survey their keys, in slices.
bool HasTallies(Stage& stage, WithPrefixes with_prefixes) {
  constexpr int kSlicesMax = 100;
  bool& has_asked = stage.StateAs<Tallying>().has_asked;
  if (has_asked) return true;
  const bool prepares = stage.number() == 0 || (stage.number() < kSlicesMax &&
                                                std::ranges::count(stage.answers(), ":0\r\n") > 0);
  Words asked = {"POOL", "TALLY"};
  if (with_prefixes == WithPrefixes::kYes) asked.emplace_back(prepares ? "PREPARE" : "PREFIXES");
  has_asked = with_prefixes == WithPrefixes::kNo || !prepares;
  stage.NoteProgress();
  stage.OnNodes(Stage::Nodes::kAllThatAnswer, Step::Op::kNodeCommand, std::move(asked));
  return false;
}

}  // namespace

void PlanHotkeysChange(Stage& stage) {
  if (!stage.HasAsked(Stage::Nodes::kAllThatAnswer)) return;
  std::vector<std::string>& answers = stage.answers();
  // This node may have started after the others began to track.
  const auto stopped = std::ranges::find(answers, "+OK\r\n");
  if (IsNull(answers[0]) && stopped != answers.end()) return stage.Reply(*stopped);
  if (IsNull(answers[0])) return stage.ReplyBy([](ReplyWriter& reply) { reply.Null(); });
  stage.Reply(std::move(answers[0]));
}

void PlanHotkeysGet(Stage& stage) {
  if (!stage.HasAsked(Stage::Nodes::kAllThatAnswer)) return;
  std::vector<std::string_view> reports;
  int64_t count = 0;
  for (const std::string& answer : stage.answers()) {
    const std::vector<std::string_view> elements = ElementsOf(answer);
    if (elements.size() < 2) continue;
    reports.push_back(elements[0]);
    count = std::max(count, IntegerOf(elements[1]));
  }
  stage.ReplyBy([&](ReplyWriter& reply) {
    if (reports.empty()) return reply.Null();
    const MergedMaps fields = Merged(reports);
    reply.Array(1);
    reply.Map(fields.size());
    for (const auto& [name, values] : fields)
      WriteHotkeysField(reply, name, values, static_cast<size_t>(count));
  });
}

void PlanUsage(Stage& stage) {
  if (!stage.HasAsked(Stage::Nodes::kAllThatAnswer)) return;
  stage.ReplyBy([&](ReplyWriter& reply) {
    const MergedMaps users = Merged(ViewsOf(stage.answers()));
    reply.Map(users.size());
    for (const auto& [user, maps] : users) {
      const MergedMaps figures = Merged(maps);
      reply.Bulk(user);
      reply.Map(figures.size());
      for (const auto& [name, values] : figures) {
        reply.Bulk(name);
        reply.Integer(SpreadOf(values).sum);
      }
    }
  });
}

void PlanWorkload(Stage& stage) {
  const Command& command = *stage.call().command;
  if (!HasTallies(stage, PrefixesWantedBy(command))) return;
  std::optional<WorkloadReport> sum;
  for (const std::string& answer : stage.answers()) {
    if (answer.empty()) continue;
    if (answer == kNotRunForNodes)
      return stage.Reply(EncodedError(
          "ERR Another node has a release that lacks this command: ask each node on its port"));
    if (IsError(answer)) return stage.Reply(answer);
    std::optional<WorkloadReport> report = ParseWorkloadReport(answer);
    if (!report) return stage.Reply(EncodedError("ERR Another node's report cannot be read"));
    if (sum) {
      sum->Add(*report);
    } else {
      sum = std::move(report);
    }
  }
  if (!sum) return stage.Reply(EncodedError(errors::kClusterDown));
  FoldRows(&sum->rows);
  stage.ReplyBy([&](ReplyWriter& reply) {
    ReplyOfWorkload(*std::move(sum), stage.client(), command, stage.argv(), reply);
  });
}

}  // namespace torc::cluster
