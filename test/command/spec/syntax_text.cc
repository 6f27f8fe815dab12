#include "command/spec/syntax_text.h"

namespace torc {
namespace {

std::string Core(const DocArgument& argument, bool with_token);

std::string Shown(const DocArgument& argument) {
  std::string out = Core(argument, true);
  if (argument.multiple && argument.kind != DocArgument::Kind::kOneOf)
    out += " [" + Core(argument, argument.multiple_token) + " ...]";
  return out;
}

std::string Alternatives(const DocArgument& choice) {
  std::string out;
  for (const DocArgument& alternative : choice.arguments) {
    if (!out.empty()) out += " | ";
    out += Shown(alternative);
  }
  return out;
}

// Without brackets around it and without its repetition. A choice is bracketed unless brackets
// follow anyway.
std::string Core(const DocArgument& argument, bool with_token) {
  if (argument.kind == DocArgument::Kind::kPureToken) return argument.token;
  std::string body = argument.display_text;
  if (argument.kind == DocArgument::Kind::kBlock) body = SyntaxText(argument.arguments);
  if (argument.kind == DocArgument::Kind::kOneOf) {
    const bool bare = argument.optional && argument.token.empty();
    body = Alternatives(argument) + (argument.multiple ? " ..." : "");
    if (!bare) body = "<" + body + ">";
  }
  return with_token && !argument.token.empty() ? argument.token + " " + body : body;
}

}  // namespace

std::string SyntaxText(const std::vector<DocArgument>& arguments) {
  std::string out;
  for (const DocArgument& argument : arguments) {
    if (!out.empty()) out += ' ';
    const std::string shown = Shown(argument);
    const bool run = argument.kind == DocArgument::Kind::kBlock && !argument.multiple;
    if (argument.optional) {
      out += "[" + shown + "]";
    } else {
      out += run ? "<" + shown + ">" : shown;
    }
  }
  return out;
}

}  // namespace torc
