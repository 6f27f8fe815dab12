// TDIGEST.*: quantiles of a stream of numbers.

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include "types/sketch/sketch_access.h"
#include "types/sketch/sketch_commands.h"
#include "types/sketch/t_digest.h"

namespace torc {
namespace {

constexpr double kNoEstimate = std::numeric_limits<double>::quiet_NaN();
constexpr std::string_view kTooManyObservations = "ERR T-Digest: too many observations";

// From which end ranks are counted.
enum class RankOrder : uint8_t { kAscending, kDescending };

SketchKey TDigestKey(CommandContext& context, std::string_view key, SketchKey::Use use) {
  return {context, key, SketchKind::kTDigest, use};
}

uint64_t TakeCompression(ArgCursor& args) {
  return static_cast<uint64_t>(args.IntegerIn(
      1, kTDigestCompressionMax, "ERR T-Digest: compression must be between 1 and 100000"));
}

// All arguments after the key.
std::vector<double> TakeObservations(ArgCursor& args) {
  args.Key();
  std::vector<double> values(args.remaining());
  for (double& value : values) value = args.Double("ERR T-Digest: error parsing val parameter");
  return values;
}

std::vector<double> TakeQuantiles(ArgCursor& args) {
  constexpr std::string_view kBadQuantile = "ERR T-Digest: quantile should be in [0,1]";
  args.Key();
  std::vector<double> quantiles(args.remaining());
  for (double& quantile : quantiles) {
    quantile = args.Double(kBadQuantile);
    if (!(quantile >= 0 && quantile <= 1)) args.Fail(kBadQuantile);
  }
  return quantiles;
}

// Nothing if an error has been replied, about the arguments or the key.
std::optional<Distribution> ReadDistribution(CommandContext& context, ArgCursor& args) {
  if (!args.Done(context.reply)) return std::nullopt;
  const SketchKey key = TDigestKey(context, context.argv[1], SketchKey::Use::kRead);
  if (key.RefuseMissing()) return std::nullopt;
  return Distribution(*key.bytes());
}

// Replies estimate(distribution, input) for each input; NaN if there is no observation.
template <typename Input, typename Estimate>
void ReplyEstimates(CommandContext& context, ArgCursor& args, const std::vector<Input>& inputs,
                    const Estimate& estimate) {
  const std::optional<Distribution> seen = ReadDistribution(context, args);
  if (!seen) return;
  context.reply.Array(inputs.size());
  for (const Input input : inputs)
    context.reply.Double(seen->count() == 0 ? kNoEstimate : estimate(*seen, input));
}

void TdigestCreate(CommandContext& context, ArgCursor args) {
  args.Key();
  const uint64_t compression =
      args.Take("COMPRESSION") ? TakeCompression(args) : TDigestHead().compression;
  if (args.Done(context.reply))
    CreateSketch(context, SketchKind::kTDigest, NewTDigest(compression));
}

void TdigestReset(CommandContext& context, ArgCursor args) {
  SketchKey key = TDigestKey(context, args.Key(), SketchKey::Use::kWrite);
  if (key.RefuseMissing()) return;
  if (key.Store(NewTDigest(PlainAt<TDigestHead>(*key.bytes(), 0).compression))) context.reply.Ok();
}

void TdigestAdd(CommandContext& context, ArgCursor args) {
  const std::vector<double> values = TakeObservations(args);
  if (!std::ranges::all_of(values, [](double value) { return std::isfinite(value); }))
    args.Fail("ERR T-Digest: val parameter needs to be a finite number");
  if (!args.Done(context.reply)) return;
  SketchKey key = TDigestKey(context, context.argv[1], SketchKey::Use::kWrite);
  if (key.RefuseMissing()) return;
  if (PlainAt<TDigestHead>(*key.bytes(), 0).observations() + values.size() >
      kTDigestObservationsMax)
    return context.reply.Error(kTooManyObservations);
  SketchEdit edit = key.Edit();
  TDigestAdd(&edit, values);
  key.NoteChange();
  context.reply.Ok();
}

void TdigestMerge(CommandContext& context, ArgCursor args) {
  const std::string_view target_name = args.Key();
  const auto count_max = static_cast<int64_t>(args.remaining()) - 1;
  const int64_t count = args.IntegerIn(1, count_max, "ERR T-Digest: wrong number of keys");
  const Argv names = args.Several(args.ok() ? static_cast<size_t>(count) : 0);
  std::optional<uint64_t> compression;
  bool overrides = false;
  while (args.ok() && !args.AtEnd()) {
    if (args.Take("COMPRESSION")) {
      compression = TakeCompression(args);
    } else if (args.Take("OVERRIDE")) {
      overrides = true;
    } else {
      args.FailSyntax();
    }
  }
  if (!args.Done(context.reply)) return;
  std::vector<PagedBytes> sources;
  uint64_t usual_compression = 0;
  for (const std::string_view name : names) {
    const SketchKey source = TDigestKey(context, name, SketchKey::Use::kRead);
    if (source.RefuseMissing()) return;
    const auto head = PlainAt<TDigestHead>(sources.emplace_back(*source.bytes()), 0);
    usual_compression = std::max(usual_compression, head.compression);
  }
  SketchKey target = TDigestKey(context, target_name, SketchKey::Use::kWrite);
  if (target.RefuseOther()) return;
  if (target.exists() && !overrides)
    usual_compression = PlainAt<TDigestHead>(sources.emplace_back(*target.bytes()), 0).compression;
  auto merged = MergeTDigests(sources, compression.value_or(usual_compression));
  if (!merged) return context.reply.Error(kTooManyObservations);
  if (target.Store(std::move(merged))) context.reply.Ok();
}

template <double (Distribution::*kEnd)() const>
void TdigestEnd(CommandContext& context, ArgCursor args) {
  args.Key();
  if (const auto seen = ReadDistribution(context, args))
    context.reply.Double(seen->count() == 0 ? kNoEstimate : (*seen.*kEnd)());
}

// The rank of the observation at a quantile.
uint64_t RankAtQuantile(const Distribution& seen, double quantile) {
  return std::min(static_cast<uint64_t>(quantile * static_cast<double>(seen.count())),
                  seen.count() - 1);
}

void TdigestQuantile(CommandContext& context, ArgCursor args) {
  ReplyEstimates(context, args, TakeQuantiles(args), [](const Distribution& seen, double quantile) {
    return seen.ValueAt(RankAtQuantile(seen, quantile));
  });
}

void TdigestCdf(CommandContext& context, ArgCursor args) {
  ReplyEstimates(context, args, TakeObservations(args), [](const Distribution& seen, double value) {
    return seen.WeightBelow(value) / static_cast<double>(seen.count());
  });
}

void TdigestTrimmedMean(CommandContext& context, ArgCursor args) {
  const std::vector<double> cuts = TakeQuantiles(args);
  if (cuts[0] >= cuts[1]) args.Fail("ERR T-Digest: the low cut must be below the high cut");
  const std::optional<Distribution> seen = ReadDistribution(context, args);
  if (!seen) return;
  if (seen->count() == 0) return context.reply.Double(kNoEstimate);
  const uint64_t from = RankAtQuantile(*seen, cuts[0]);
  const auto to = static_cast<uint64_t>(std::ceil(cuts[1] * static_cast<double>(seen->count())));
  context.reply.Double(seen->MeanOf(from, std::max(to, from + 1)));
}

template <RankOrder kOrder>
void TdigestRank(CommandContext& context, ArgCursor args) {
  constexpr int64_t kRankInEmpty = -2;
  constexpr bool kAscends = kOrder == RankOrder::kAscending;
  const std::vector<double> values = TakeObservations(args);
  const std::optional<Distribution> seen = ReadDistribution(context, args);
  if (!seen) return;
  context.reply.Array(values.size());
  for (const double value : values) {
    if (seen->count() == 0) {
      context.reply.Integer(kRankInEmpty);
    } else if (kAscends ? value < seen->min() : value > seen->max()) {
      context.reply.Integer(-1);
    } else {
      const double below = seen->WeightBelow(value);
      context.reply.Integer(
          static_cast<int64_t>(kAscends ? below : static_cast<double>(seen->count()) - below));
    }
  }
}

template <RankOrder kOrder>
void TdigestByRank(CommandContext& context, ArgCursor args) {
  args.Key();
  std::vector<uint64_t> ranks(args.remaining());
  for (uint64_t& rank : ranks) {
    rank = static_cast<uint64_t>(
        args.IntegerIn(0, INT64_MAX, "ERR T-Digest: rank must be a non-negative integer"));
  }
  ReplyEstimates(context, args, ranks, [](const Distribution& seen, uint64_t rank) {
    constexpr double kBeyond = std::numeric_limits<double>::infinity();
    if (kOrder == RankOrder::kAscending) return rank < seen.count() ? seen.ValueAt(rank) : kBeyond;
    return rank < seen.count() ? seen.ValueAt(seen.count() - 1 - rank) : -kBeyond;
  });
}

void TdigestInfo(CommandContext& context, ArgCursor args) {
  const SketchKey key = TDigestKey(context, args.Key(), SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  const auto head = PlainAt<TDigestHead>(*key.bytes(), 0);
  const SketchFigure figures[] = {
      {"Compression", head.compression},     {"Capacity", head.capacity()},
      {"Merged nodes", head.merged_count},   {"Unmerged nodes", head.unmerged_count},
      {"Merged weight", head.merged_weight}, {"Unmerged weight", head.unmerged_count},
      {"Observations", head.observations()}, {"Total compressions", head.merge_count},
      {"Memory usage", key.bytes()->size()}};
  ReplyFigures(context.reply, figures);
}

constexpr CommandSpec TDigestSpec(SketchAccess access, CommandSpec spec) {
  return SketchSpec(SketchKind::kTDigest, access, spec);
}

constexpr CommandSpec EstimateSpec(std::string_view name, Arity arity, std::string_view syntax,
                                   std::string_view summary) {
  return TDigestSpec(SketchAccess::kRead, {.name = name,
                                           .arity = arity,
                                           .syntax = syntax,
                                           .complexity = "O(C log C) with C the compression",
                                           .summary = summary});
}

constexpr CommandSpec kTdigestCreate =
    TDigestSpec(SketchAccess::kAdd, {.name = "tdigest.create",
                                     .arity = AtLeast(2),
                                     .flags = kFast,
                                     .syntax = "key [COMPRESSION compression]",
                                     .complexity = "O(1)",
                                     .summary = "Creates an empty t-digest."});
constexpr CommandSpec kTdigestReset =
    TDigestSpec(SketchAccess::kRemove, {.name = "tdigest.reset",
                                        .arity = Exactly(2),
                                        .flags = kFast,
                                        .syntax = "key",
                                        .complexity = "O(1)",
                                        .summary = "Empties a t-digest."});
constexpr CommandSpec kTdigestAdd = TDigestSpec(
    SketchAccess::kAdd, {.name = "tdigest.add",
                         .arity = AtLeast(3),
                         .syntax = "key value [value ...]",
                         .complexity = "Amortised O(log C) for each value, with C the compression",
                         .summary = "Adds observations to a t-digest."});
constexpr CommandSpec kTdigestMerge = TDigestSpec(
    SketchAccess::kAdd,
    {.name = "tdigest.merge",
     .arity = AtLeast(4),
     .keys = {KeySpec(), CountedKeys(2, kKeyReadOnly | kKeyAccess)},
     .syntax = "destination numkeys source [source ...] [COMPRESSION compression] [OVERRIDE]",
     .complexity = "O(N log N) with N the centroids of all",
     .summary = "Adds the observations of t-digests to another."});
constexpr CommandSpec kTdigestInfo =
    TDigestSpec(SketchAccess::kRead, {.name = "tdigest.info",
                                      .arity = Exactly(2),
                                      .flags = kFast,
                                      .syntax = "key",
                                      .complexity = "O(1)",
                                      .summary = "Describes a t-digest."});
constexpr CommandSpec kTdigestMin =
    EstimateSpec("tdigest.min", Exactly(2), "key", "Returns the least observation.");
constexpr CommandSpec kTdigestMax =
    EstimateSpec("tdigest.max", Exactly(2), "key", "Returns the greatest observation.");
constexpr CommandSpec kTdigestQuantile =
    EstimateSpec("tdigest.quantile", AtLeast(3), "key quantile [quantile ...]",
                 "Estimates the values at quantiles.");
constexpr CommandSpec kTdigestCdf =
    EstimateSpec("tdigest.cdf", AtLeast(3), "key value [value ...]",
                 "Estimates the share of observations below each value.");
constexpr CommandSpec kTdigestTrimmedMean =
    EstimateSpec("tdigest.trimmed_mean", Exactly(4), "key low_cut_quantile high_cut_quantile",
                 "Estimates the mean of the observations between two quantiles.");
constexpr CommandSpec kTdigestRank =
    EstimateSpec("tdigest.rank", AtLeast(3), "key value [value ...]",
                 "Estimates the number of observations below each value.");
constexpr CommandSpec kTdigestRevRank =
    EstimateSpec("tdigest.revrank", AtLeast(3), "key value [value ...]",
                 "Estimates the number of observations above each value.");
constexpr CommandSpec kTdigestByRank =
    EstimateSpec("tdigest.byrank", AtLeast(3), "key rank [rank ...]",
                 "Estimates the values at ranks, counted from the least.");
constexpr CommandSpec kTdigestByRevRank =
    EstimateSpec("tdigest.byrevrank", AtLeast(3), "key rank [rank ...]",
                 "Estimates the values at ranks, counted from the greatest.");

}  // namespace

void RegisterTDigestCommands(CommandRegistry& registry) {
  registry.Add(kTdigestCreate, TdigestCreate);
  registry.Add(kTdigestReset, TdigestReset);
  registry.Add(kTdigestAdd, TdigestAdd);
  registry.Add(kTdigestMerge, TdigestMerge);
  registry.Add(kTdigestInfo, TdigestInfo);
  registry.Add(kTdigestMin, TdigestEnd<&Distribution::min>);
  registry.Add(kTdigestMax, TdigestEnd<&Distribution::max>);
  registry.Add(kTdigestQuantile, TdigestQuantile);
  registry.Add(kTdigestCdf, TdigestCdf);
  registry.Add(kTdigestTrimmedMean, TdigestTrimmedMean);
  registry.Add(kTdigestRank, TdigestRank<RankOrder::kAscending>);
  registry.Add(kTdigestRevRank, TdigestRank<RankOrder::kDescending>);
  registry.Add(kTdigestByRank, TdigestByRank<RankOrder::kAscending>);
  registry.Add(kTdigestByRevRank, TdigestByRank<RankOrder::kDescending>);
}

}  // namespace torc
