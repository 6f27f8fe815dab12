#include "support/random_call.h"

#include <iterator>

#include "base/config_words.h"
#include "base/text.h"
#include "support/call_words.h"

namespace torc {

RandomCall CallGenerator::Next(const Command& command) {
  call_ = {};
  counted_ = 0;
  last_keys_ = 0;
  group_ = command.spec.group;
  if (command.container != nullptr) call_.words.emplace_back(command.container->spec.name);
  call_.words.emplace_back(command.spec.name);
  const auto [known, is_new] = syntaxes_.try_emplace(&command);
  if (is_new) known->second = ParseSyntax(command.spec).value();
  Arguments(known->second);
  return std::move(call_);
}

void CallGenerator::Arguments(const std::vector<DocArgument>& arguments) {
  // Of many options some exclude one another, so a call has few.
  const uint64_t one_in = 2 + arguments.size() / 4;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const DocArgument& argument = arguments[i];
    if (argument.optional && counted_ == 0 && rng_.Below(one_in) != 0) continue;
    if (i + 1 == arguments.size() || !arguments[i + 1].multiple || !CountsNext(argument)) {
      One(argument);
      continue;
    }
    // The sample vectors have two dimensions.
    counted_ = group_ == Group::kVectorSet && rng_.Below(8) != 0 ? 2 : 1 + rng_.Below(3);
    if (argument.name == "num-vertices") counted_ += 2;
    if (!argument.token.empty()) call_.words.push_back(argument.token);
    call_.words.push_back(IsExtreme(50) ? ExtremeWord() : std::to_string(counted_));
  }
}

bool CallGenerator::CountsNext(const DocArgument& argument) const {
  return argument.name.starts_with("num") ||
         (group_ == Group::kVectorSet && argument.name == "count");
}

void CallGenerator::One(const DocArgument& argument) {
  const bool is_key = argument.kind == DocArgument::Kind::kKey;
  size_t repeats = 1;
  if (argument.multiple) {
    repeats = 1 + rng_.Below(!is_key && IsExtreme(20) ? 150 : 3);
    if (last_keys_ > 0 && (argument.name == "id" || argument.name == "weight"))
      repeats = last_keys_;
    if (counted_ > 0) repeats = std::exchange(counted_, 0);
    if (is_key) last_keys_ = repeats;
  }
  for (size_t i = 0; i < repeats; ++i) {
    const bool token = i == 0 || argument.multiple_token;
    if (!argument.token.empty() && token) call_.words.push_back(argument.token);
    Value(argument);
  }
}

void CallGenerator::Value(const DocArgument& argument) {
  switch (argument.kind) {
    case DocArgument::Kind::kPureToken:
      return;
    case DocArgument::Kind::kOneOf:
      return One(argument.arguments[rng_.Below(argument.arguments.size())]);
    case DocArgument::Kind::kBlock:
      return Arguments(argument.arguments);
    case DocArgument::Kind::kKey:
      call_.keys.push_back(call_.words.size());
      call_.words.push_back(Key());
      return;
    default:
      for (std::string& word : Words(argument)) call_.words.push_back(std::move(word));
  }
}

std::string CallGenerator::Key() {
  const std::string_view wanted = rng_.Below(8) == 0 ? "" : SampleKeyOf(group_);
  const auto [known, is_new] = keys_by_sample_.try_emplace(wanted);
  std::vector<size_t>& fitting = known->second;
  for (size_t i = 0; is_new && i < keys_.size(); ++i) {
    if (keys_[i].ends_with(wanted)) fitting.push_back(i);
  }
  return fitting.empty() ? AnyKey() : keys_[fitting[rng_.Below(fitting.size())]];
}

std::vector<std::string> CallGenerator::Words(const DocArgument& argument) {
  // Rarely in a long list, which one bad word would spoil.
  if (IsExtreme(8 + call_.words.size() * call_.words.size() / 4)) return {ExtremeWord()};
  if (const std::string_view words = SampleWords(group_, argument.name); !words.empty()) {
    const auto choices = Split(words, '|');
    return SplitConfigLine(choices[rng_.Below(choices.size())]).value();
  }
  // COMMAND DOCS calls these strings, as Redis does.
  for (const std::string_view key : {"destination", "document", "key2"}) {
    if (argument.name == key) return {Key()};
  }
  switch (argument.kind) {
    case DocArgument::Kind::kInteger:
    case DocArgument::Kind::kUnixTime:
      return {std::to_string(rng_.Below(4))};
    case DocArgument::Kind::kDouble:
      return {rng_.Below(2) == 0 ? "0.01" : std::to_string(rng_.Below(4))};
    default:
      break;
  }
  if (IsExtreme(3)) return {(rng_.Below(2) == 0 ? "m" : "") + std::to_string(rng_.Below(400))};
  // Words that many commands understand, and names of keys, which must mean nothing where no key
  // stands.
  static constexpr const char* kWords[] = {"a", "a", "b", "b", "x", "1", "0", "-", "*", "NOP"};
  if (rng_.Below(4) == 0) return {AnyKey()};
  return {kWords[rng_.Below(std::size(kWords))]};
}

std::string CallGenerator::ExtremeWord() {
  if (rng_.Below(6) == 0) return std::string(size_t{1} << (5 + rng_.Below(10)), 'w');
  static const auto words = Split(
      "|0|-0|-1|127|256|65535|65536|2147483648|-2147483649|4294967295|4294967296|"
      "4611686018427387904|9223372036854775|9223372036854775806|9223372036854775807|"
      "-9223372036854775807|-9223372036854775808|18446744073709551614|18446744073709551615|"
      "18446744073709551615-18446744073709551615|1e38|1.7e308|-1.7e308|4.9e-324|1e-30|"
      "0.9999999999999999|inf|-inf|nan|a\r\nb|\xff\xfe",
      '|');
  return std::string(words[rng_.Below(words.size())]);
}

}  // namespace torc
