#pragma once

// How the records of transactions are named in kSystemDb (node/FORMAT.md): a hash tag of their partition,
// then a name whose length tells its kind. Those who only follow a log recognize them here.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "command/spec/arg_cursor.h"
#include "node/wire/call_message.h"

namespace torc::cluster {

// Of an intent or a decision: its TxnId.
inline constexpr size_t kTxnNameBytes = 2 * sizeof(uint64_t);

inline std::string_view NameInKey(std::string_view key) {
  return key.substr(key.find('}') + 1);
}

// The record that an effect in kSystemDb writes, if it does.
inline std::optional<TxnRecord> RecordWrittenBy(Argv effect) {
  const bool writes =
      effect.size() == 3 && effect[0] == "SET" && NameInKey(effect[1]).size() == kTxnNameBytes;
  return writes ? DecodeTxnRecord(effect[2]) : std::nullopt;
}

// What TxnStore::LogHandedInterests has put into this effect in kSystemDb; empty for any other.
inline std::string_view InterestsHandedBy(Argv effect) {
  const bool hands = effect.size() == 3 && effect[0] == "SET" && NameInKey(effect[1]).empty();
  return hands ? effect[2] : std::string_view();
}

}  // namespace torc::cluster
