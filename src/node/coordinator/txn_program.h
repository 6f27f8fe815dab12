#pragma once

// TxnProgram: what a client has asked for, one command or the queue of an EXEC, as it runs in one
// attempt. Commands that concern only the client's connection run after the commit, in Conclude.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/coordinator/call_list.h"
#include "node/coordinator/command_table.h"
#include "node/coordinator/script_driver.h"

namespace torc::cluster {

// What stays the same over all attempts.
struct TxnRequest {
  struct Item {
    const Command* command = nullptr;
    Words args;
    DbIndex db;
    CommandTable::Row row;
    std::string refusal{};  // its reply, in place of a run
  };
  // Takes the reply, which is empty if the outcome is unknown.
  using OnReply = std::function<void(std::string_view)>;

  const Command* command = nullptr;  // as the client has sent it
  OnReply on_reply;                  // null: the client waits, and the reply is its next
  std::vector<Item> items;
  bool is_queue = false;
  bool is_unseen = false;                  // a step of DELMATCH
  bool is_too_large = false;               // by its arguments alone; a queue has no items then
  std::shared_ptr<RemoteWatches> watches;  // of EXEC; null: none
  uint64_t interest = 0;                   // of WATCH, or of a blocking command
  Words awaited;                           // the args of PlanAwait
  bool has_waited = false;
  // The attempt keeps no lock, and only finds out whether the command has to wait (PlanProbe).
  bool only_probes = false;
  bool drops_indexes = false;  // its calls do so at the commit, and it has the lock for that
};

class TxnProgram {
 public:
  struct Parts {
    Stage::Parts stage;
    CallLink* link = nullptr;
    const CommandTable* table = nullptr;
    ScriptCommons* scripts = nullptr;
    TxnRequest* request = nullptr;
  };
  // All parts must outlive it; the client only as long as Advance is called.
  explicit TxnProgram(Parts parts);

  enum class Progress : uint8_t {
    kAsks,  // the attempt has steps to send
    kNeedsAllShards,
    kDone,
    kWatchFailed,
    kOutOfMemory,
    kScriptTooLong,
  };
  // While the attempt is idle.
  Progress Advance();
  // After kAsks: whether nothing but the commit follows the answers, unless memory is full.
  bool has_asked_last() const;

  // --- When it is done
  // Null for one that runs on the connection.
  const std::string* ReplyOf(size_t item);
  // The calls of a script, or the one of another command.
  std::pair<size_t, size_t> CallsOf(size_t item) const {
    return {runs_[item].first, runs_[item].end};
  }
  CallList& calls() { return calls_; }
  // Whether a call of the item, or of any, drops indexes if the transaction commits.
  bool DropsIndexes(size_t item);
  bool DropsIndexes();
  // For a client that tracks, with all shards, while the locks are held. Returns the keys it has read.
  Words RememberReads(Session& client);
  // After the commit: sends the messages that were published inside.
  void Publish();

 private:
  struct ItemRun {
    size_t first = 0;  // its calls
    size_t end = 0;
    std::optional<std::string> reply{};  // of a script
  };
  // It may do what cannot be voided, or needs the replies before it.
  static bool RunsAlone(const TxnRequest::Item& item);
  void AddPreludes();
  void AddCalls();
  std::optional<Progress> RunScript();

  Parts parts_;
  CallList calls_;
  std::vector<ItemRun> runs_;  // of the items that have begun
  std::unique_ptr<ScriptDriver> script_;
  std::optional<size_t> watch_call_;
  std::optional<size_t> last_ids_call_;
};

}  // namespace torc::cluster
