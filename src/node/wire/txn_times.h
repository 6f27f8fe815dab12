#pragma once

// The times of transactions. Only those for which decisions and receipts are kept matter for what is
// right; the others say how soon things go on after a fault.

#include <cstdint>

namespace torc::cluster {

// Between two looks at what waits.
inline constexpr int64_t kTxnLookUs = 50'000;
// A participant gives up locks that are not prepared when it has not heard of them for so long.
inline constexpr int64_t kLockLeaseUs = 800'000;
inline constexpr int64_t kLockKeepUs = 150'000;
// A transaction that moves megabytes has so much more time, for its locks and for answers.
inline constexpr int64_t kWorkUsPerMb = 200'000;
inline constexpr int64_t kWorkUsMax = 4'000'000;
// A secondary asks the primary about an intent of this age, and a primary repeats its kCommit.
inline constexpr int64_t kInDoubtUs = 100'000;
// So long the erasure of a decision waits for a unit to join.
inline constexpr int64_t kSettledUs = 1'000'000;
// A count of keys waits for intents up to this age, and looks at them so often.
inline constexpr int64_t kIntentAwaitedUs = 500'000;
inline constexpr int64_t kIntentLookUs = 1000;
// A forwarded command does not hold up its link for a lock of this age: it is sent again.
inline constexpr int64_t kLockIsStuckUs = 200'000;

// A coordinator begins again when a participant has been silent for so long; it doubles each time.
inline constexpr int64_t kParticipantSilenceUs = 1'000'000;
inline constexpr int64_t kNodeSilenceUs = 3'000'000;
inline constexpr int64_t kTxnRetryUs = 10'000;
// A transaction that is not decided after this long fails with an error.
inline constexpr int64_t kTxnPatienceUs = 10'000'000;

// A batch of writes begins no further one after this long with its locks, which others may wait for.
inline constexpr int64_t kBatchBeginsUs = 20'000;
// A batch that is not decided after this long is given up, and its writes go on alone.
inline constexpr int64_t kBatchPatienceUs = 2'000'000;

// So long messages and invalidations wait for the reply to their client's command.
inline constexpr int64_t kPostponeUs = 200'000;

// The primary keeps a decision so long for a coordinator that has not heard of it. So "no such
// transaction" means "aborted" only if it arrives well within that time after the first kDecide.
inline constexpr int64_t kDecisionKeptUs = 30'000'000;
inline constexpr int64_t kDecisionTrustedUs = 15'000'000;

// A leader keeps the receipts of a silent sender so long, and a write is sent again for half of that.
inline constexpr int64_t kReceiptKeptUs = 600'000'000;
inline constexpr int64_t kReceiptLookUs = 1'000'000;

// The interests of blocked commands are renewed so often, and last so long.
inline constexpr int64_t kWaitRenewUs = 1'000'000;
inline constexpr int64_t kWaitLeaseUs = 3'000'000;
// So long later waiters leave a key to the one that was woken for it. That one may queue for the key's
// lock behind all others.
inline constexpr int64_t kWakeTurnUs = kWaitLeaseUs;
inline constexpr int64_t kWatchRefreshUs = 5'000'000;
inline constexpr int64_t kWatchLeaseUs = 30'000'000;

// A node asks so often to be told of changed keys and of commands, and is told for so long.
inline constexpr int64_t kListenRenewUs = 500'000;
inline constexpr int64_t kListenLeaseUs = 3'000'000;
inline constexpr int64_t kListenStartUs = 300'000;
inline constexpr int64_t kSpeakerSilenceUs = 1'500'000;

}  // namespace torc::cluster
