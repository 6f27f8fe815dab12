#pragma once

// SearchCall: one FT.SEARCH, FT.AGGREGATE or FT.HYBRID. It says which documents it wants, is given
// them, and replies. It does not know whether they come from one shard or from a whole cluster.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/pace.h"
#include "command/spec/arg_cursor.h"
#include "torc/env.h"
#include "torc/status.h"
#include "types/search/query/query.h"

namespace torc {

class CursorTable;  // aggregate/cursor_table.h
struct TermStats;   // index/scoring.h

enum class Scorer : uint8_t {
  kNone,
  kBm25Std,
  kBm25StdNorm,
  kBm25StdTanh,
  kBm25,
  kTfIdf,
  kTfIdfDocNorm,
  kDisMax,
  kDocScore
};

struct Selection {
  static constexpr uint64_t kNoLimit = UINT64_MAX;
  Query query{};
  std::optional<std::vector<std::string>> in_keys{};
  Scorer scorer = Scorer::kNone;
  // With a limit, or with KNN, hits come in order: by `sort_by`, else the best score first, else the
  // nearest first; equal ones by key. Otherwise they come in any order.
  uint64_t limit = kNoLimit;
  std::string sort_by{};  // like one of `loads`; empty: none
  bool descending = false;
  // Each is a field of the schema, a vector's distance_name, "__key", a hash's field or a JSON path.
  std::vector<std::string> loads{};
  bool loads_all = false;
  bool loads_all_matches = false;  // DIALECT 3: a path's value is the JSON array of its matches
};

struct Hit {
  std::string key{};
  double score = 0;
  double distance = 0;  // KNN
  std::optional<std::string> sort_value{};
  // By Selection::loads; nothing where the document has none. Of JSON a string is its own text,
  // without quotes, and any other value its JSON text.
  std::vector<std::optional<std::string>> values{};
  // With loads_all, names and values in turn: a hash's fields, or "$" and the document.
  std::vector<std::string> all{};
};

class SearchCall {
 public:
  virtual ~SearchCall() = default;
  virtual std::span<const Selection> selections() const = 0;
  // All hits of one selection come before those of the next. An error's message is the reply.
  virtual Status Take(size_t selection, Hit hit) = 0;
  struct Replying {
    ReplyWriter* reply;
    Pace* pace;
    uint64_t total = 0;  // matches of the first selection, whatever its limit
    CursorTable* cursors = nullptr;
    std::string cursor_owner{};  // a cursor is read only by who gives the same
    int64_t now_ms = 0;
    const TermStats* stats = nullptr;  // of the first selection
    Clock* clock = nullptr;
    int64_t began_ns = 0;  // when the client's node began the command

    double ElapsedMs() const {
      return clock == nullptr ? 0 : static_cast<double>(clock->MonoNs() - began_ns) / 1e6;
    }
  };
  virtual void Reply(const Replying& replying) = 0;
};

// `argv` is the whole command. The definition must outlive the call, but not its cursor. Equal
// arguments give equal selections, on any node. An error's message is the client's reply.
using ParsedCall = StatusOr<std::unique_ptr<SearchCall>>;
ParsedCall ParseSearchCall(Argv argv, const IndexDefinition& definition, int dialect);
ParsedCall ParseAggregateCall(Argv argv, const IndexDefinition& definition, int dialect);
ParsedCall ParseHybridCall(Argv argv, const IndexDefinition& definition, int dialect);

// Takes one of DIALECT, PARAMS, VERBATIM, NOSTOPWORDS, LANGUAGE, SLOP, INORDER, INFIELDS and TIMEOUT
// with its arguments, if it is next.
bool TakeQueryOption(ArgCursor& args, QueryOptions* options);
// Takes a scorer's name.
Scorer TakeScorer(ArgCursor& args);

}  // namespace torc
