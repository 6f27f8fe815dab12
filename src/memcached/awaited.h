#pragma once

// Awaited: what a connection remembers of a request until it is answered.

#include <cstdint>

namespace torc::memcached {

enum class Dialect : uint8_t { kClassic, kMeta, kBinary };

// In an order: up to kDiscard the reply is fixed, and up to kTouch it is about an item that was read.
enum class Operation : uint8_t {
  kNone,     // no command was sent: the reply is the text that was kept
  kDiscard,  // the same reply, in place of a command's
  kGet,
  kGetAndTouch,
  kTouch,
  kInspect,  // me
  kStore,
  kCompareAndStore,
  kDelete,
  kIncrement,
  kDecrement,
  kFlush,
  kStats,
  kResetStats,
  kLogin,
};

enum AwaitedOption : uint8_t {
  kQuiet = 1,    // noreply, the q flag, a quiet opcode
  kLastKey = 2,  // of a classic retrieval command: END follows
  kWithCas = 4,  // gets, gats
  kCloses = 8,   // the connection ends after the reply
};

struct Awaited {
  bool Has(AwaitedOption option) const { return (options & option) != 0; }

  Dialect dialect = Dialect::kClassic;
  Operation operation = Operation::kNone;
  uint8_t options = 0;
  uint8_t opcode = 0;       // binary
  uint16_t status = 0;      // binary, with kNone and kDiscard
  uint16_t text_bytes = 0;  // of what is kept with it: a reply, a key, or a key and meta flags
  uint32_t opaque = 0;      // binary, in the client's byte order
};

}  // namespace torc::memcached
