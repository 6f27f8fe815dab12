// CHANGES: what changed since a place, as commands, for caches of caches, indexes and audits. It
// reads the stream that replicas get, so a place is good for as long as that goes back
// (repl-backlog-size), on each server with the same history: behind a restart or a failover, too.
// Whoever comes too late is told so.
//
// A place is "history:position:database". The reply ends where the last transaction or script does.
// In a cluster, node/shared/change_history.h has the changes and says what a place is.

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/replication.h"
#include "command/run_again.h"
#include "command/spec/key_extraction.h"
#include "features/replication/replication_commands.h"
#include "resp/errors.h"
#include "resp/request_parser.h"

namespace torc {
namespace {

constexpr int64_t kLookEveryNs = 5 * kNsPerMs;
constexpr size_t kChunkBytes = size_t{256} << 10;
constexpr int64_t kCountMax = 100'000;

struct ChangesQuery {
  std::vector<std::string_view> prefixes;  // none: all keys
  int64_t count = 1000;
  bool with_available = false;
  int64_t deadline_ns = -1;  // -1: it does not wait; 0: without end
};

std::string PlaceText(const StreamPlace& place) {
  return Format("%s:%llu:%u", place.id.c_str(), static_cast<unsigned long long>(place.position),
                place.db);
}

std::optional<StreamPlace> ParsePlace(std::string_view text) {
  const std::vector<std::string_view> words = Split(text, ':');
  if (words.size() != 3) return std::nullopt;
  const auto position = ParseUint64(words[1]);
  const auto db = ParseUint64(words[2]);
  if (!position || !db || *db > INT32_MAX) return std::nullopt;
  return StreamPlace{std::string(words[0]), *position, static_cast<uint32_t>(*db)};
}

bool IsWanted(const CommandRegistry& commands, const ChangesQuery& query, Argv words) {
  const Command* const command = commands.FindOwnOfCall(words);
  // PING, REPLCONF and messages change nothing. A read such as PFCOUNT is here if it has.
  if (command == nullptr || command->Has(kPubsub)) return false;
  if (!command->Has(kWrite) && !command->Has(kMayReplicate)) return false;
  if (query.prefixes.empty()) return true;
  const auto keys = KeysOf(*command, words);
  if (!keys || keys->empty()) return true;  // FLUSHALL and its kin
  return std::any_of(keys->begin(), keys->end(), [&](const KeyArgument& key) {
    return std::any_of(query.prefixes.begin(), query.prefixes.end(),
                       [&](auto prefix) { return words[key.position].starts_with(prefix); });
  });
}

struct Change {
  uint32_t db;
  std::vector<std::string> words;
};

// What a call has found so far.
struct ChangesFound {
  StreamPlace next;  // behind the last whole unit
  std::vector<Change> changes;
};

class ChangesReader {
 public:
  // `history`: the present one, which may go on from that of the place.
  ChangesReader(const CommandRegistry& commands, const ChangesQuery& query, StreamPlace from,
                std::string history)
      : commands_(commands),
        query_(query),
        history_(std::move(history)),
        at_(from),
        found_{std::move(from), {}} {}

  // False if what lies behind the place is not kept.
  bool Read(ReplicationControl& stream) {
    for (size_t bytes_max = kChunkBytes; !IsFull();) {
      Buffer bytes;
      if (!stream.ReadBehind(at_.id, at_.position, bytes_max, &bytes)) return false;
      at_.id = found_.next.id = history_;
      const size_t used = Take(bytes.view());
      if (used == 0 && bytes.size() < bytes_max) break;  // that is all there is
      if (used == 0) bytes_max *= 2;                     // a change longer than that
    }
    return true;
  }
  ChangesFound& found() { return found_; }

 private:
  bool IsFull() const { return static_cast<int64_t>(found_.changes.size()) >= query_.count; }

  // Looks at the whole commands; how many bytes they were.
  size_t Take(std::string_view bytes) {
    size_t used = 0;
    while (!IsFull()) {
      RequestParser parser;
      RequestBatch batch;
      size_t consumed = 0;
      if (parser.Next(bytes.substr(used), {}, &batch, &consumed) !=
          RequestParser::Result::kComplete) {
        break;
      }
      used += consumed;
      at_.position += consumed;
      Note(batch.Args(batch.commands[0]));
    }
    return used;
  }

  void Note(Argv words) {
    if (words[0] == "SELECT") {
      at_.db = static_cast<uint32_t>(ParseUint64(words[1]).value_or(0));
    } else if (words[0] == "MULTI") {
      in_unit_ = true;
    } else if (words[0] == "EXEC") {
      in_unit_ = false;
    } else if (IsWanted(commands_, query_, words)) {
      unit_.push_back({at_.db, {words.begin(), words.end()}});
    }
    if (in_unit_) return;
    std::move(unit_.begin(), unit_.end(), std::back_inserter(found_.changes));
    unit_.clear();
    found_.next = at_;
  }

  const CommandRegistry& commands_;
  const ChangesQuery& query_;
  const std::string history_;
  StreamPlace at_;
  ChangesFound found_;
  bool in_unit_ = false;
  std::vector<Change> unit_;
};

ChangesQuery ParseQuery(CommandContext& context, ArgCursor& args) {
  ChangesQuery query;
  while (args.ok() && !args.AtEnd()) {
    if (args.TakeWith("COUNT", 1)) {
      query.count = args.IntegerIn(1, kCountMax, "ERR COUNT must be between 1 and 100000");
    } else if (args.TakeWith("PREFIX", 1)) {
      query.prefixes.push_back(args.Next());
    } else if (args.Take("WITHAVAILABLE")) {
      query.with_available = true;
    } else if (args.TakeWith("BLOCK", 1)) {
      const int64_t ms = args.IntegerIn(0, INT32_MAX, "ERR timeout is out of range");
      query.deadline_ns = ms == 0 ? 0 : context.services.process->clock->MonoNs() + ms * kNsPerMs;
    } else {
      args.FailSyntax();
    }
  }
  return query;
}

void Wait(CommandContext& context, const std::string& place, int64_t deadline_ns) {
  const int64_t look_ns = context.services.process->clock->MonoNs() + kLookEveryNs;
  const int64_t next_ns = deadline_ns == 0 ? look_ns : std::min(deadline_ns, look_ns);
  const std::string notes[] = {place, std::to_string(deadline_ns)};
  RunAgainAt(context, next_ns, notes);
}

// Both move `*place` on.
ChangesRead ReadOfServer(CommandContext& context, const ChangesQuery& query, std::string* place,
                         std::vector<Change>* changes) {
  ReplicationControl& stream = *context.services.process->replication;
  const bool begins = *place == "$";
  const StreamPlace end = begins ? stream.BeginReading() : stream.Place();
  const auto from = begins ? std::optional(end) : ParsePlace(*place);
  if (!from) return ChangesRead::kNoPlace;
  ChangesReader reader(*context.services.process->commands, query, *from, end.id);
  if (!reader.Read(stream)) return ChangesRead::kGap;
  *place = PlaceText(reader.found().next);
  *changes = std::move(reader.found().changes);
  return ChangesRead::kOk;
}

ChangesRead ReadOfCluster(CommandContext& context, const ChangesQuery& query, std::string* place,
                          std::vector<Change>* changes) {
  return context.services.cluster->ReadChanges(
      place, query.with_available, [&](DbIndex db, Argv words) {
        if (IsWanted(*context.services.process->commands, query, words)) {
          changes->push_back({db.value(), {words.begin(), words.end()}});
        }
        return static_cast<int64_t>(changes->size()) < query.count;
      });
}

std::string_view ChangesError(ChangesRead result) {
  if (result == ChangesRead::kNotKept) {
    return "ERR This node keeps no changes: set cluster-changes-memory on all nodes";
  }
  if (result == ChangesRead::kNoCluster) return errors::kClusterDown;
  if (result == ChangesRead::kNoPlace)
    return "ERR A place is $, or what an earlier CHANGES returned";
  return "GAP What changed behind this place is not kept any more: read the keys anew, and go on "
         "from $";
}

void Changes(CommandContext& context, ArgCursor args) {
  const bool is_node = context.services.cluster != nullptr;
  if (!is_node && context.services.process->replication == nullptr) {
    return context.reply.Error("ERR CHANGES needs a server");
  }
  const bool again = context.session.blocked != nullptr;
  std::string_view text = args.Next();
  ArgCursor options = args;
  int64_t deadline_ns = -1;
  if (again) {
    const Argv words = context.argv;
    options = ArgCursor(words.first(words.size() - 2), 2);
    text = words[words.size() - 2];
    deadline_ns = ParseInt64(words.back()).value_or(-1);
  }
  ChangesQuery query = ParseQuery(context, options);
  if (!options.Done(context.reply)) return;
  if (again) query.deadline_ns = deadline_ns;

  std::string place(text);
  std::vector<Change> changes;
  const ChangesRead result =
      (is_node ? ReadOfCluster : ReadOfServer)(context, query, &place, &changes);
  if (result != ChangesRead::kOk) return context.reply.Error(ChangesError(result));
  const bool is_over =
      query.deadline_ns > 0 && context.services.process->clock->MonoNs() >= query.deadline_ns;
  if (changes.empty() && query.deadline_ns >= 0 && !is_over && context.may_block()) {
    return Wait(context, place, query.deadline_ns);
  }
  context.reply.Array(2);
  context.reply.Bulk(place);
  context.reply.Array(changes.size());
  for (const Change& change : changes) {
    context.reply.Array(2);
    context.reply.Integer(change.db);
    context.reply.Array(change.words.size());
    for (const std::string& word : change.words) context.reply.Bulk(word);
  }
}

constexpr CommandSpec kChanges = {
    .name = "changes",
    .arity = AtLeast(2),
    .group = Group::kServer,
    .since = "7.2.0",
    .flags = kAdmin | kNoScript | kBlocking,
    .syntax =
        "<place | $> [COUNT count] [PREFIX prefix [PREFIX prefix ...]] [BLOCK milliseconds] "
        "[WITHAVAILABLE]",
    .complexity = "O(N) with N the bytes of the changes behind the place",
    .summary = "Returns what changed since a place, and where to go on.",
    .traits = kIsPolled,
    .fanout = Fanout::kOfOneNode};

}  // namespace

void RegisterChangesCommand(CommandRegistry& registry) {
  registry.Add(kChanges, Changes);
}

}  // namespace torc
