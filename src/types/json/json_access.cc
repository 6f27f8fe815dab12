#include "types/json/json_access.h"

namespace torc {

JsonPathArgument::JsonPathArgument(std::string_view text) : text_(text) {
  if (plain_.Read(text)) return;
  StatusOr<JsonPath> path = JsonPath::Parse(text);
  if (!path.ok()) {
    error_ = "ERR " + path.status().message();
    return;
  }
  parsed_ = std::move(path).value();
  if (!parsed_->is_singular()) return;
  for (const JsonSegment& segment : parsed_->expression().segments) {
    const JsonSelector& selector = segment.selectors[0];
    parsed_steps_.push_back(selector.kind == JsonSelector::Kind::kName
                                ? JsonStep{selector.name.data(), std::ssize(selector.name)}
                                : JsonStep{nullptr, *selector.start});
  }
}

bool JsonPathArgument::RefuseInvalid(ReplyWriter& reply) const {
  if (!error_.empty()) reply.Error(error_);
  return !error_.empty();
}

bool JsonPathArgument::RefuseForWriting(ReplyWriter& reply) const {
  if (!parsed_ || !parsed_->is_projection()) return RefuseInvalid(reply);
  reply.Error("ERR a path that computes values cannot be written to");
  return true;
}

bool JsonPathArgument::Select(const CommandContext& context, JsonView root, Pace& pace,
                              JsonMatches* matches) const {
  if (is_singular()) {
    FollowJsonSteps(steps(), root, matches);
    return true;
  }
  const uint64_t steps_max = context.session.internal ? UINT64_MAX : JsonWorkLimit(root);
  return JsonWalk(root, steps_max, &pace).Run(parsed_->expression(), matches);
}

std::string JsonPathArgument::MissingError() const {
  constexpr size_t kShownBytesMax = 128;
  return std::string("ERR Path '")
      .append(text_.substr(0, kShownBytesMax))
      .append("' does not exist");
}

void FollowJsonSteps(std::span<const JsonStep> steps, JsonView root, JsonMatches* matches) {
  if (matches->wants_locations) matches->positions.reserve(steps.size());
  for (const JsonStep& step : steps) {
    const std::optional<JsonMember> child = step.From(root);
    if (!child) return;
    root = child->value;
    if (matches->wants_locations) matches->positions.push_back(child->position);
  }
  matches->values.push_back(root);
  if (matches->wants_locations) matches->ends.push_back(matches->positions.size());
}

std::string_view JsonKindName(JsonKind kind) {
  constexpr std::string_view kNames[] = {"null",   "boolean", "integer", "number",
                                         "string", "array",   "object"};
  return kNames[static_cast<size_t>(kind)];
}

std::string WrongJsonKindError(JsonKind expected, JsonKind found) {
  return std::string("WRONGTYPE wrong type of path value - expected ")
      .append(JsonKindName(expected))
      .append(" but found ")
      .append(JsonKindName(found));
}

uint64_t WorkOfJsonPath(Argv argv, uint64_t element_count) {
  const uint64_t bytes = ArgumentBytes(argv);
  JsonPlainPath path;
  bool is_quick = argv.size() > 2 && path.Read(argv[2]) && !path.steps().empty();
  // Its options look like paths, and more paths may follow.
  if (is_quick && EqualsIgnoreCase(argv[0], "json.get"))
    is_quick = argv.size() == 3 && !EqualsIgnoreCase(argv[2], "NOESCAPE");
  return bytes / 16 + (is_quick ? 0 : element_count);
}

}  // namespace torc
