#include "types/json/json_path_walk.h"

#include <algorithm>

#include "types/json/json_path.h"

namespace torc {

uint64_t JsonWorkLimit(JsonView root) {
  return std::min((uint64_t{1} << 22) + 16 * root.packed_bytes(), uint64_t{1} << 28);
}

bool JsonPath::Select(JsonView root, std::vector<JsonView>* matches) const {
  if (is_projection()) return false;
  SteadyPace steady;
  JsonMatches found;
  found.values.swap(*matches);
  const bool is_complete = JsonWalk(root, JsonWorkLimit(root), &steady).Run(*expression_, &found);
  found.values.swap(*matches);
  return is_complete;
}

bool JsonWalk::Run(const JsonExpression& path, JsonMatches* matches) {
  if (path.is_query()) {
    Select(path.segments, root_, matches);
  } else {
    const Nodes nodes = Evaluate(path, root_);
    matches->values.assign(stack_.data() + nodes.begin, stack_.data() + nodes.end);
    matches->computed = std::move(computed_);
  }
  return steps_left_ > 0;
}

bool JsonWalk::Charge(uint64_t steps) {
  steps_left_ -= std::min(steps, steps_left_);
  pace_->Step(2 * steps);
  return steps_left_ > 0;
}

// Each level of recursion goes one level into the document, however many segments there are.
void JsonWalk::Select(Segments segments, JsonView value, JsonMatches* out) {
  if (segments.empty()) {
    (out == nullptr ? stack_ : out->values).push_back(value);
    if (out == nullptr || !out->wants_locations) return;
    Charge(trail_.size());
    out->positions.insert(out->positions.end(), trail_.begin(), trail_.end());
    return out->ends.push_back(out->positions.size());
  }
  if (value.size() == 0) return;
  for (const JsonSelector& selector : segments[0].selectors) {
    if (!Charge(1)) return;
    SelectBy(selector, segments.subspan(1), value, out);
  }
  if (!segments[0].descends) return;
  for (JsonCursor at(value); !at.done() && Charge(1); at.Next())
    SelectChild(segments, at.value(), at.position(), out);
}

void JsonWalk::SelectChild(Segments rest, JsonView child, uint32_t position, JsonMatches* out) {
  if (out == nullptr || !out->wants_locations) return Select(rest, child, out);
  trail_.push_back(position);
  Select(rest, child, out);
  trail_.pop_back();
}

void JsonWalk::SelectBy(const JsonSelector& selector, Segments rest, JsonView value,
                        JsonMatches* out) {
  switch (selector.kind) {
    case JsonSelector::Kind::kName:
      Charge((value.is_node() ? 128 : value.size()) / 8 + selector.name.size() / 64);
      if (const auto member = value.Find(selector.name))
        SelectChild(rest, member->value, member->position, out);
      return;
    case JsonSelector::Kind::kIndex:
      if (const auto position = JsonPositionOf(value, *selector.start))
        SelectChild(rest, ElementAt(value, *position), *position, out);
      return;
    case JsonSelector::Kind::kSlice:
      if (value.kind() == JsonKind::kArray) SelectSlice(selector, rest, value, out);
      return;
    default:
      for (JsonCursor at(value); !at.done() && Charge(1); at.Next()) {
        if (selector.filter == nullptr || Test(*selector.filter, at.value()))
          SelectChild(rest, at.value(), at.position(), out);
      }
  }
}

void JsonWalk::SelectSlice(const JsonSelector& slice, Segments rest, JsonView array,
                           JsonMatches* out) {
  const int64_t size = array.size();
  const int64_t low = slice.step > 0 ? 0 : -1;
  const auto bound = [&](std::optional<int64_t> index, int64_t otherwise) {
    return index ? std::clamp(*index < 0 ? *index + size : *index, low, size + low) : otherwise;
  };
  if (slice.step > 0) {
    const int64_t start = bound(slice.start, 0);
    const int64_t end = bound(slice.end, size);
    Charge(static_cast<uint64_t>(array.is_node() ? 128 : start) / 32);
    for (JsonCursor at(array, static_cast<uint32_t>(start)); at.position() < end && Charge(1);
         at.Next()) {
      if ((at.position() - start) % slice.step == 0)
        SelectChild(rest, at.value(), at.position(), out);
    }
  } else if (slice.step < 0) {
    const int64_t end = bound(slice.end, -1);
    for (int64_t i = bound(slice.start, size - 1); i > end && Charge(1); i += slice.step)
      SelectChild(rest, ElementAt(array, static_cast<uint32_t>(i)), static_cast<uint32_t>(i), out);
  }
}

JsonView JsonWalk::ElementAt(JsonView array, uint32_t position) {
  Charge((array.is_node() ? 128 : position) / 32);
  return array.At(position);
}

}  // namespace torc
