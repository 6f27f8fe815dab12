#include "loop/forward/forwarded_scripts.h"

#include <absl/container/inlined_vector.h>
#include <array>

#include <optional>
#include <string>

#include "command/cluster/script_calls.h"
#include "command/session/stamp.h"
#include "features/scripting/scripting.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

constexpr std::string_view kShaOfNoScript = "0000000000000000000000000000000000000000";

std::optional<std::string_view> ScriptTextOf(const Command& command, Argv argv) {
  if (command.Has(kRunsText)) return argv[1];
  if (command.Has(kLoadsScript)) return argv[2];
  return std::nullopt;
}

}  // namespace

bool BringsScript(const Services& services, const Command& command, Argv argv) {
  const auto text = ScriptTextOf(command, argv);
  return text && services.process->scripting->scripts().PeekText(*text) == nullptr;
}

void KeepScript(const Services& services, const Command& command, Argv argv) {
  const auto text = ScriptTextOf(command, argv);
  if (!text) return;
  ScriptCache& scripts = services.process->scripting->scripts();
  scripts.Trim();
  const bool is_load = command.Has(kLoadsScript);
  std::string error;  // ignored: the other node reports it to the client
  scripts.Get(*text, is_load ? ScriptCache::Source::kLoad : ScriptCache::Source::kEval, &error);
}

void AppendForwarded(Buffer* out, const Services& services, const Command& command, Argv argv,
                     bool is_stamped, ScriptText text) {
  const bool is_by_sha = text == ScriptText::kSent && command.Has(kRunsDigest);
  if (!is_by_sha && !is_stamped) return AppendRequest(out, argv);
  const Stamp room;
  absl::InlinedVector<std::string_view, 8> words;
  if (is_stamped) words.push_back(WordOf(room));
  const size_t name = words.size();
  words.insert(words.end(), argv.begin(), argv.end());
  if (!is_by_sha) return AppendRequest(out, words);
  const ScriptCache& scripts = services.process->scripting->scripts();
  const Command& by_text = OtherFormOf(*services.process->commands, command);
  const CachedScript* const script = scripts.Peek(argv[1]);
  if (script != nullptr && !by_text.hidden()) {
    words[name] = by_text.called;
    words[name + 1] = script->body;
  } else if (script == nullptr && scripts.WasFlushed(argv[1])) {
    words[name + 1] = kShaOfNoScript;  // the other node may still have it
  }
  AppendRequest(out, words);
}

void AppendTransaction(Buffer* out, const Services& services, const Transaction& queue,
                       bool is_stamped) {
  const Stamp room;
  const std::array<std::string_view, 1> multi = {"MULTI"};
  const std::array<std::string_view, 2> exec = {WordOf(room), "EXEC"};
  std::vector<std::string_view> views;
  AppendRequest(out, multi);
  for (size_t i = 0; i < queue.size(); ++i) {
    AppendForwarded(out, services, queue.command(i), queue.Args(i, &views), false);
  }
  AppendRequest(out, std::span(exec).subspan(is_stamped ? 0 : 1));
}

}  // namespace torc
