#include "types/search/search_settings.h"

#include <memory>

#include "base/config.h"
#include "base/glob.h"
#include "command/stats/info.h"
#include "types/search/indexes.h"
#include "types/search/quoted.h"
#include "types/search/search_commands.h"

namespace torc {
namespace {

struct SearchSetting {
  std::string_view option;  // in FT.CONFIG
  ParameterSpec parameter;  // its minimum is the default
};

constexpr SearchSetting kDialectSetting = {"DEFAULT_DIALECT",
                                           {.name = "search-default-dialect", .min = 1, .max = 4}};
constexpr SearchSetting kTimeoutSetting = {"TIMEOUT",
                                           {.name = "search-timeout", .min = 0, .max = INT32_MAX}};
constexpr SearchSetting kSearchSettings[] = {kDialectSetting, kTimeoutSetting};

int64_t ValueOfSetting(const Services& services, const SearchSetting& setting) {
  const auto values = services.process->config->Get({&setting.parameter.name, 1});
  return values.empty() ? setting.parameter.min : ParseInt64(values[0].value).value_or(0);
}

void GetSearchConfig(CommandContext& context, ArgCursor args) {
  const std::string pattern = Uppercase(args.Next());
  ReplyWriter& reply = context.reply;
  const size_t mark = reply.MapLater();
  size_t count = 0;
  for (const SearchSetting& setting : kSearchSettings) {
    if (!GlobMatch(pattern, setting.option)) continue;
    ++count;
    if (reply.protocol() == 2) reply.Array(2);
    reply.SimpleString(setting.option);
    reply.BulkInteger(ValueOfSetting(context.services, setting));
  }
  reply.protocol() == 2 ? reply.CloseArray(mark, count) : reply.CloseMap(mark, count);
}

void SetSearchConfig(CommandContext& context, ArgCursor args) {
  for (const SearchSetting& setting : kSearchSettings) {
    if (!args.Take(setting.option)) continue;
    const ConfigPair pair{setting.parameter.name, args.Next()};
    const Status set = context.services.process->config->Set({&pair, 1}, ProtectedConfigs::kRefuse);
    return set.ok() ? context.reply.Ok() : context.reply.Error("ERR " + set.message());
  }
  context.reply.Error("ERR The option " + QuotedWord(args.Peek()) + " is not supported");
}

}  // namespace

SearchSettings SearchSettings::Of(const Services& services) {
  return {.dialect = static_cast<int>(ValueOfSetting(services, kDialectSetting)),
          .timeout_ms = ValueOfSetting(services, kTimeoutSetting)};
}

void DeclareSearchSettings(ConfigRegistry& config) {
  for (const SearchSetting& setting : kSearchSettings) {
    // The hook owns the value, which so lives as long as the registry.
    const auto value = std::make_shared<int64_t>(setting.parameter.min);
    config.Integer(setting.parameter, value.get(), [value] { return Status::Ok(); });
  }
}

void RegisterSearchInfo(InfoSections& info, const Services* services) {
  info.Add("search", InfoSections::Shown::kOnlyByName, [services](InfoWriter& out) {
    const Indexes& indexes = Indexes::Of(*services);
    uint64_t unbuilt_count = 0;
    uint64_t stalled_count = 0;
    for (const auto& [name, record] : indexes.records()) {
      unbuilt_count += record.spec->unbuilt_shard_count > 0 ? 1U : 0U;
      stalled_count += record.spec->stalled_shards != 0 ? 1U : 0U;
    }
    out.Field("search_number_of_indexes", uint64_t{indexes.records().size()});
    out.Field("search_number_of_active_indexes_indexing", unbuilt_count);
    out.Field("search_number_of_stalled_indexes", stalled_count);
    out.Field("search_global_total_user", uint64_t{indexes.cursor_count()});
  });
}

void RegisterSearchConfigCommands(CommandRegistry& registry) {
  registry.Add(SearchSpec("ft.config", AtLeast(2), 0, "", "Shows and changes settings of queries."),
               nullptr);
  const auto add = [&](CommandSpec spec, Handler handler) {
    spec.parent = "ft.config";
    spec.complexity = "O(1)";
    registry.Add(spec, handler);
  };
  constexpr uint32_t kFlags = kAdmin | kNoScript;
  add(With(kIsPolled, SearchSpec("get", Exactly(3), kFlags, "pattern",
                                 "Returns the options that fit a pattern.")),
      GetSearchConfig);
  add(SearchSpec("set", Exactly(4), kFlags, "option value", "Changes an option on this node."),
      SetSearchConfig);
}

}  // namespace torc
