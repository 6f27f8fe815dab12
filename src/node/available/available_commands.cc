#include "node/available/available_commands.h"

#include <algorithm>
#include <initializer_list>

#include "base/text.h"

namespace torc::cluster {
namespace {

using available::Kind;
using ItemChange = AvailableCommand::Change;

constexpr AvailableCommand Conditional(AvailableCommand command) {
  command.is_conditional = true;
  return command;
}

constexpr AvailableCommand RangeRemoval(std::string_view name, std::string_view read) {
  return {name, ItemChange::kRemove, Kind::kZset, PartWords::kRange, 0, false, read};
}

constexpr AvailableCommand kAnyRead;
constexpr AvailableCommand kAvailableCommands[] = {
    {.name = "set", .change = ItemChange::kSet, .options_at = 3},
    {"setex", ItemChange::kSet},
    {"psetex", ItemChange::kSet},
    {"mset", ItemChange::kSet},
    {.name = "msetex", .change = ItemChange::kSet, .options_at = 2},
    {"bitop", ItemChange::kSet},
    {"pfadd", ItemChange::kSet},
    {"pfmerge", ItemChange::kSet},
    Conditional({"setnx", ItemChange::kSet}),
    Conditional({"msetnx", ItemChange::kSet}),
    Conditional({"getset", ItemChange::kSet}),
    Conditional({"getdel", ItemChange::kRemove}),
    Conditional({"delifeq", ItemChange::kRemove}),
    {"incr", ItemChange::kIncrement},
    {"decr", ItemChange::kIncrement},
    {"incrby", ItemChange::kIncrement},
    {"decrby", ItemChange::kIncrement},
    {"incrbyfloat", ItemChange::kIncrementReal},
    {"getex", ItemChange::kExpiry},
    {"getversions", ItemChange::kGetVersions},
    {"setversion", ItemChange::kSetVersion},

    {"del", ItemChange::kRemove},
    {"unlink", ItemChange::kRemove},
    {.name = "delex", .change = ItemChange::kRemove, .options_at = 2},
    {.name = "expire", .change = ItemChange::kExpiry, .options_at = 3},
    {.name = "pexpire", .change = ItemChange::kExpiry, .options_at = 3},
    {.name = "expireat", .change = ItemChange::kExpiry, .options_at = 3},
    {.name = "pexpireat", .change = ItemChange::kExpiry, .options_at = 3},
    {"persist", ItemChange::kExpiry},
    {"restore", ItemChange::kReplace},
    {"memory|usage"},

    {"hset", ItemChange::kSet, Kind::kHash, PartWords::kPairs},
    {"hmset", ItemChange::kSet, Kind::kHash, PartWords::kPairs},
    {"hsetex", ItemChange::kSet, Kind::kHash, PartWords::kCountedPairs, 2},
    Conditional({"hsetnx", ItemChange::kSet, Kind::kHash, PartWords::kFirst}),
    {"hincrby", ItemChange::kIncrement, Kind::kHash, PartWords::kFirst},
    {"hincrbyfloat", ItemChange::kIncrementReal, Kind::kHash, PartWords::kFirst},
    {"hdel", ItemChange::kRemove, Kind::kHash, PartWords::kEach},
    Conditional({"hgetdel", ItemChange::kRemove, Kind::kHash, PartWords::kCounted}),
    {"hgetex", ItemChange::kExpiry, Kind::kHash, PartWords::kCounted},
    {"hexpire", ItemChange::kExpiry, Kind::kHash, PartWords::kCounted, 3},
    {"hpexpire", ItemChange::kExpiry, Kind::kHash, PartWords::kCounted, 3},
    {"hexpireat", ItemChange::kExpiry, Kind::kHash, PartWords::kCounted, 3},
    {"hpexpireat", ItemChange::kExpiry, Kind::kHash, PartWords::kCounted, 3},
    {"hpersist", ItemChange::kExpiry, Kind::kHash, PartWords::kCounted},

    {"sadd", ItemChange::kSet, Kind::kSet, PartWords::kEach},
    {"srem", ItemChange::kRemove, Kind::kSet, PartWords::kEach},
    Conditional({"smove", ItemChange::kSet, Kind::kSet, PartWords::kLast}),
    {"sinterstore", ItemChange::kReplace},
    {"sunionstore", ItemChange::kReplace},
    {"sdiffstore", ItemChange::kReplace},

    {"zadd", ItemChange::kSet, Kind::kZset, PartWords::kScored, 2},
    {"zincrby", ItemChange::kIncrementReal, Kind::kZset, PartWords::kLast},
    {"geoadd", ItemChange::kSet, Kind::kZset, PartWords::kPlaces, 2},
    {"zrem", ItemChange::kRemove, Kind::kZset, PartWords::kEach},
    RangeRemoval("zremrangebyrank", "zrange"),
    RangeRemoval("zremrangebyscore", "zrangebyscore"),
    RangeRemoval("zremrangebylex", "zrangebylex"),
    {"zinterstore", ItemChange::kReplace},
    {"zunionstore", ItemChange::kReplace},
    {"zdiffstore", ItemChange::kReplace},
    {"zrangestore", ItemChange::kReplace},
    {"geosearchstore", ItemChange::kReplace},
};

bool IsAnyWordOf(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words,
                             [=](std::string_view each) { return EqualsIgnoreCase(word, each); });
}

bool IsOfMergedType(const Command& command) {
  using enum torc::Group;
  constexpr torc::Group kGroups[] = {kGeneric,   kString,      kHash,   kSet,
                                     kSortedSet, kHyperLogLog, kBitmap, kGeo};
  return std::ranges::count(kGroups, command.spec.group) > 0;
}

// The arguments from `first` to before `end` hold a part in each `step`, at `offset`.
struct PartRun {
  size_t first = 0;
  size_t end = 0;
  size_t step = 1;
  size_t offset = 0;
};

PartRun CountedRun(Argv argv, size_t count_at, size_t step) {
  if (count_at >= argv.size()) return {};
  const size_t count = std::min<uint64_t>(ParseUint64(argv[count_at]).value_or(0), argv.size());
  return {count_at + 1, std::min(count_at + 1 + count * step, argv.size()), step};
}

PartRun PartRunOf(PartWords parts, Argv argv) {
  size_t at = 2;
  switch (parts) {
    case PartWords::kFirst:
      return {2, 3};
    case PartWords::kLast:
      return {argv.size() - 1, argv.size()};
    case PartWords::kEach:
      return {2, argv.size()};
    case PartWords::kPairs:
      return {2, argv.size(), 2};
    case PartWords::kScored:
    case PartWords::kPlaces: {
      while (at < argv.size() && IsAnyWordOf(argv[at], {"NX", "XX", "GT", "LT", "CH", "INCR"}))
        ++at;
      const size_t numbers = parts == PartWords::kScored ? 1 : 2;
      return {at, argv.size(), numbers + 1, numbers};
    }
    case PartWords::kCounted:
    case PartWords::kCountedPairs:
      while (at < argv.size() && !EqualsIgnoreCase(argv[at], "FIELDS")) ++at;
      return CountedRun(argv, at + 1, parts == PartWords::kCounted ? 1 : 2);
    default:
      return {};
  }
}

}  // namespace

const AvailableCommand* FindAvailableCommand(const Command& command) {
  const std::string& name = command.full_name;
  const auto* const found = std::ranges::find(kAvailableCommands, name, &AvailableCommand::name);
  if (found != std::end(kAvailableCommands)) return found;
  const bool reads = command.Has(kReadonly) && IsOfMergedType(command) &&
                     command.spec.keys[0].begin != KeySpec::Begin::kNone;
  return reads && name != "sort_ro" && !name.starts_with("mc.") ? &kAnyRead : nullptr;
}

std::string_view WhyNotAvailable(const Command& command) {
  const std::string& name = command.full_name;
  const torc::Group group = command.spec.group;
  if (group == torc::Group::kScripting || group == torc::Group::kTransactions)
    return "another node could change the key meanwhile";
  if (!IsOfMergedType(command)) return "only strings, hashes, sets and sorted sets are merged";
  if (name.find("pop") != std::string::npos) return "two nodes could hand out the same member";
  if (name.starts_with("mc.")) return "they keep no flags or CAS values";
  if (name.starts_with("sort")) return "it may read and write keys of both kinds";
  if (group == torc::Group::kGeo) return "use GEOSEARCH or GEOSEARCHSTORE";
  if (group == torc::Group::kGeneric) return "what another node writes meanwhile would stay behind";
  return "of two such changes on different nodes, one would be lost";
}

bool HasOption(const AvailableCommand& command, Argv argv,
               std::initializer_list<std::string_view> words) {
  if (command.options_at == 0 || argv.size() <= command.options_at) return false;
  const PartRun data =
      command.name == "msetex" ? CountedRun(argv, 1, 2) : PartRunOf(command.parts, argv);
  for (size_t i = command.options_at; i < argv.size(); ++i) {
    if ((i < data.first || i >= data.end) && IsAnyWordOf(argv[i], words)) return true;
  }
  return false;
}

bool IncrementsReal(const AvailableCommand& command, Argv argv) {
  return command.change == ItemChange::kIncrementReal ||
         (command.parts == PartWords::kScored && HasOption(command, argv, {"INCR"}));
}

bool IsConditional(const AvailableCommand& command, Argv argv) {
  return command.is_conditional ||
         HasOption(command, argv,
                   {"NX", "XX", "GT", "LT", "GET", "FNX", "FXX", "IFEQ", "IFNE", "IFDEQ", "IFDNE"});
}

Argv PartsNamedBy(PartWords parts, Argv argv, std::vector<std::string_view>* scratch) {
  const PartRun run = PartRunOf(parts, argv);
  if (run.step == 1) return argv.first(run.end).subspan(run.first);
  scratch->clear();
  scratch->reserve(run.end / run.step);
  for (size_t i = run.first + run.offset; i < run.end; i += run.step) scratch->push_back(argv[i]);
  return *scratch;
}

}  // namespace torc::cluster
