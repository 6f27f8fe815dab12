#include "node/available/available_commands.h"

#include <algorithm>
#include <initializer_list>

#include "base/text.h"

namespace torc::cluster {
namespace {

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

const AvailableSpec* AvailableSpecOf(const Command& command) {
  const AvailableSpec& spec = command.spec.available;
  const bool reads = command.Has(kReadonly) && (IsOfMergedType(command) || spec.reads_any_type) &&
                     command.spec.keys[0].begin != KeySpec::Begin::kNone;
  return spec.refusal.empty() && (reads || spec.change != ItemChange::kNone) ? &spec : nullptr;
}

available::Kind KindOfParts(const Command& command) {
  using enum available::Kind;
  if (command.spec.available.parts == PartWords::kNone) return kString;
  if (command.spec.group == torc::Group::kHash) return kHash;
  return command.spec.group == torc::Group::kSet ? kSet : kZset;
}

std::string_view WhyNotAvailable(const Command& command) {
  if (!command.spec.available.refusal.empty()) return command.spec.available.refusal;
  const torc::Group group = command.spec.group;
  if (group == torc::Group::kScripting || group == torc::Group::kTransactions)
    return "another node could change the key meanwhile";
  if (!IsOfMergedType(command)) return "only strings, hashes, sets and sorted sets are merged";
  if (group == torc::Group::kGeo) return "use GEOSEARCH or GEOSEARCHSTORE";
  if (group == torc::Group::kGeneric) return "what another node writes meanwhile would stay behind";
  return "of two such changes on different nodes, one would be lost";
}

bool HasOption(const AvailableSpec& command, Argv argv,
               std::initializer_list<std::string_view> words) {
  if (command.options_at == 0 || argv.size() <= command.options_at) return false;
  const PartRun data =
      command.has_counted_pairs ? CountedRun(argv, 1, 2) : PartRunOf(command.parts, argv);
  for (size_t i = command.options_at; i < argv.size(); ++i) {
    if ((i < data.first || i >= data.end) && IsAnyWordOf(argv[i], words)) return true;
  }
  return false;
}

bool IncrementsReal(const AvailableSpec& command, Argv argv) {
  return command.change == ItemChange::kIncrementReal ||
         (command.parts == PartWords::kScored && HasOption(command, argv, {"INCR"}));
}

bool IsConditional(const AvailableSpec& command, Argv argv) {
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
