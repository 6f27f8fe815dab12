#pragma once

// The end of a coordinated command, on its client's connection: the reply, and what a command that has
// run leaves behind, such as figures and lines for monitors.

#include <optional>
#include <string>
#include <string_view>

#include "node/coordinator/txn_program.h"

namespace torc::cluster {

// A reply that a conclusion leaves here, where it is given one, and not with the client.
struct KeptReply {
  std::string bytes;
  uint64_t awaited = 0;  // for ReplyQueue::HoldNew
};

// Whether that can be done only with all shards of the process.
bool ConclusionNeedsAll(const Services& services, const TxnRequest& request);
// The transaction has committed. Its indexes are dropped now, and an EXEC's commands run that concern
// only the connection or change users, libraries or indexes.
void ConcludeWith(CallLink* link, Session& client, const TxnRequest& request, TxnProgram* program,
                  KeptReply* kept);
// The same changes for a client that has gone meanwhile. `user_name`: nothing if it had all rights.
void ConcludeAlone(CallLink* link, const std::optional<std::string>& user_name,
                   const TxnRequest& request, TxnProgram* program);
// A queue of reads has got these replies without a transaction.
void ConcludeReads(CallLink* link, Session& client, const TxnRequest& request,
                   const Words& replies);
void GiveKeptReply(CallLink* link, Session& client, const KeptReply& kept);
// It has had no effect: `reply` is an error or nil.
void ConcludeWithout(CallLink* link, Session& client, const TxnRequest& request,
                     std::string_view reply, KeptReply* kept);

}  // namespace torc::cluster
