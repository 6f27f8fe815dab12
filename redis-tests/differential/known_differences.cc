#include "redis-tests/differential/known_differences.h"

#include <string>
#include <utility>

#include "base/glob.h"
#include "base/text.h"
#include "redis-tests/differential/compare.h"
#include "redis-tests/differential/double_form.h"

namespace torc::differential {
namespace {

constexpr std::string_view kTiesReason =
    "Redis's sort does not keep the order of places equally far away";

constexpr KnownDifference kTable[] = {
    {"OBJECT REFCOUNT *", ":2147483647", ":1", "7.",
     "in Redis a copy of a small integer is not the shared one"},
    {"OBJECT REFCOUNT *", ":1", ":[23]", "7.",
     "in Redis a value made inside a transaction is shared with the queued command, and with what "
     "goes to the log, until EXEC ends"},
    {"OBJECT IDLETIME *", "*", "*", "7.",
     "Redis shares the integers 0 to 9999 between keys, and a shared one is as idle as the server "
     "is old"},
    {"OBJECT FREQ *", ":[0-3]", "-ERR An LFU maxmemory policy is not selected*", "7.",
     "S3-FIFO, which Redis lacks and some shipped files have, counts up to three uses of a key"},
    {"OBJECT ENCODING *", "\"listpack\"", "\"quicklist\"", "7.0.",
     "7.2 keeps a small list in one listpack (release notes, #11303)"},
    {"OBJECT ENCODING *", "\"listpack\"", "\"hashtable\"", "7.0.",
     "7.2 keeps a small set of any members in one listpack (release notes, #11290)"},
    {"OBJECT ENCODING *", "\"listpack\"", "\"hashtable\"", "7.2.",
     "what SUNIONSTORE and SDIFFSTORE make of integers and texts depends on the order in which "
     "Redis "
     "happens to walk its hash tables"},
    {"*", "-NOPERM *", "-NOPERM this user has no permissions *", "7.0.",
     "7.2 names the user and the command"},
    {"EXEC*", "-EXECABORT Transaction discarded because of: NOPERM *",
     "-EXECABORT Transaction discarded because of: NOPERM this user *", "7.0.",
     "7.2 names the user and the command"},
    {"ACL DRYRUN *", "\"User * has no permissions *", "\"This user has no permissions *", "7.0.",
     "7.2 names the user"},
    {"COMMAND GETKEYS *", "-ERR The command has no key arguments",
     "-ERR wrong number of arguments for 'command|getkeys' command", "7.0.",
     "7.2 takes a command without arguments there and looks at it"},
    {"OBJECT ENCODING *", "\"listpack\"", "\"intset\"", "7.0.",
     "7.2 chooses the first encoding of a set by the number of arguments, repeated ones included"},
    {"OBJECT ENCODING *", "\"hashtable\"", "\"intset\"", "7.0.",
     "7.2 chooses the first encoding of a set by the number of arguments, repeated ones included"},
    {"OBJECT ENCODING *", "\"skiplist\"", "\"listpack\"", "7.0.",
     "7.2 chooses the first encoding of a sorted set by the number of arguments, repeated ones "
     "included"},
    {"OBJECT ENCODING *", "\"hashtable\"", "\"listpack\"", "7.0.",
     "7.2 chooses the first encoding of a hash by the number of arguments, repeated ones included"},
    {"OBJECT ENCODING *", "\"listpack\"", "\"skiplist\"", "7.",
     "Redis makes a sorted set large to sort it, even for SORT_RO"},
    {"OBJECT ENCODING *", "\"listpack\"", "\"listpackex\"", "7.4.",
     "Redis makes room for deadlines before it knows whether a field gets one, and keeps it when "
     "none "
     "has one any more"},
    {"*SCAN *", "*", "-ERR invalid cursor", "7.4.", "7.2 reads as much of a cursor as is a number"},
    {"*SCAN *", "-ERR invalid cursor", "*", "7.4.", "7.2 takes no white space before a cursor"},
    {"LPOS * RANK -9223372036854775808*", "-ERR value is out of range, value must between *", "*",
     "7.0.", "7.2 refuses the one rank that has no absolute value (release notes, #12167)"},
    {"XREAD*", "-ERR Unbalanced 'xread*", "-ERR Unbalanced XREAD list of streams*", "7.0.",
     "7.2 names the command, and the id that it takes"},
    {"XINFO *", kGroupProgress, kGroupProgress, "7.",
     "8.0 counts right where entries were deleted or trimmed (#13338, #13473)"},
    {"SORT*", "*", "-ERR One or more scores can't be converted into double", "7.",
     "Redis looks at an errno that an earlier number out of range may have left"},
    {"BZ*", kDoubleForm, kDoubleForm, "7.0.",
     "7.2 writes scores with the fewest digits that read back the same (release notes, #10587)"},
    {"Z*", kDoubleForm, kDoubleForm, "7.0.",
     "7.2 writes scores with the fewest digits that read back the same (release notes, #10587); "
     "and a set that is "
     "large from its first ZADD keeps the sign of -0, which 7.0 loses on its way through a "
     "listpack"},
    {"GEO* COUNT *", kTies, kTies, "7.", kTiesReason},
    {"GEO* COUNT *", kTiesCut, kTiesCut, "7.",
     "of places equally far away Redis keeps any within COUNT"},
    {"GEO* ASC*", kTies, kTies, "7.", kTiesReason},
    {"GEO* DESC*", kTies, kTies, "7.", kTiesReason},
    {"CLIENT SETNAME *", "-ERR Client names cannot contain *", "+OK", "7.2.",
     "7.2 judges a name up to its first NUL only, and keeps all of it"},
    {"CLIENT GETNAME", "*", "\"\\\\x00*", "7.2.",
     "7.2 judges a name up to its first NUL only, and keeps all of it"},
    {"*", kDoubleForm, kDoubleForm, "7.2.",
     "Redis's search for the fewest digits (Grisu2) finds one or two too many for about one double "
     "in a thousand, and between two ways of so many digits takes either"},
    {"*", kDoubleForm, kDoubleForm, "8.", "as with 7.2"},
    {"OBJECT ENCODING *", "\"listpack\"", "\"listpackex\"", "8.", "as with 7.4"},
    {"*SCAN *", "*", "-ERR invalid cursor", "8.", "as with 7.4"},
    {"*SCAN *", "-ERR invalid cursor", "*", "8.", "as with 7.4"},
    {"OBJECT ENCODING *", "\"embstr\"", "\"raw\"", "8.",
     "8.2 counts the key into what is embedded"},
    {"*", "-ERR unknown command '*', with args beginning with: ", "-ERR unknown command '*'", "8.",
     "7.2 announces arguments where there are none"},
    {"XREAD*", "-ERR Unbalanced 'xread' *", "-ERR Unbalanced 'xread' *", "8.",
     "7.2 does not name the id +"},
    {"XINFO *", kDeletions, kDeletions, "8.",
     "ours knows a group's lag in more cases, and counts what ACKED trims from the middle as "
     "deleted"},
    {"INCREX *", "-ERR syntax error", "-ERR *ncrement *", "8.",
     "of two mistakes Redis names the first"},
    {"DELEX *", "-ERR must be exactly 16 *", ":0", "8.",
     "Redis checks only the length of a digest"},
    {"OBJECT ENCODING *", "\"listpack\"", "\"skiplist\"", "8.",
     "Redis makes room for all members of a ZADD, even with XX"},
    {"CONFIG SET notify-keyspace-events *", "*Invalid event class*", "*Invalid event class*", "8.",
     "7.2 names fewer letters"},
    {"OBJECT ENCODING *", "\"listpack*", "\"hashtable\"", "8.",
     "Redis makes room for the fields of an HSETEX whose deadline is over"},
    {"*", kDoubleForm, kDoubleForm, "Valkey ", "as with Redis 7.2"},
    {"OBJECT ENCODING *", "\"embstr\"", "\"raw\"", "Valkey ", "as with Redis 8"},
};

// Whether both tell as much of each place, and where they tell a distance first, the same one.
bool SameDistances(const testing::RespValue& ours, const testing::RespValue& peer) {
  if (ours.items.size() != peer.items.size()) return false;
  for (size_t i = 0; i < ours.items.size(); ++i) {
    const auto& our_item = ours.items[i].items;
    const auto& peer_item = peer.items[i].items;
    if (our_item.size() != peer_item.size()) return false;
    if (our_item.size() > 1 && our_item[1] != peer_item[1]) return false;
  }
  return true;
}

bool SameButForTies(const testing::RespValue& ours, const testing::RespValue& peer) {
  return Sorted(ours, false) == Sorted(peer, false) && SameDistances(ours, peer);
}

bool SameButForCutTies(const testing::RespValue& ours, const testing::RespValue& peer) {
  const bool told = !ours.items.empty() && ours.items[0].items.size() > 1;
  return told && SameDistances(ours, peer);
}

testing::RespValue WithoutProgress(testing::RespValue value) {
  for (size_t i = 0; i < value.items.size(); ++i) {
    const bool told =
        i > 0 && (value.items[i - 1].Is("entries-read") || value.items[i - 1].Is("lag"));
    value.items[i] = told ? testing::RespValue() : WithoutProgress(std::move(value.items[i]));
  }
  return value;
}

testing::RespValue WithoutDeletedId(testing::RespValue value) {
  for (size_t i = 1; i < value.items.size(); ++i) {
    if (value.items[i - 1].Is("max-deleted-entry-id")) value.items[i] = {};
  }
  return value;
}

bool SameButForProgress(const Command& command, const testing::RespValue& ours,
                        const testing::RespValue& peer) {
  const testing::RespValue our_rest = WithoutProgress(ours);
  const testing::RespValue peer_rest = WithoutProgress(peer);
  return our_rest == peer_rest ||
         (command.check != Check::kExact && SameValue(command, our_rest, peer_rest));
}

bool Matches(const KnownDifference& known, const Command& command, const testing::RespValue& ours,
             const testing::RespValue& peer) {
  if (known.ours == kGroupProgress) return SameButForProgress(command, ours, peer);
  if (known.ours == kDeletions) {
    return SameButForProgress(command, WithoutDeletedId(ours), WithoutDeletedId(peer));
  }
  if (known.ours == kDoubleForm) return SameButForDoubleForm(ours, peer);
  if (known.ours == kTies) return SameButForTies(ours, peer);
  if (known.ours == kTiesCut) return SameButForCutTies(ours, peer);
  return GlobMatch(known.ours, ours.Print()) && GlobMatch(known.peer, peer.Print());
}

}  // namespace

std::span<const KnownDifference> KnownDifferences() {
  return kTable;
}

const KnownDifference* FindKnownDifference(const Command& command, const testing::RespValue& ours,
                                           const testing::RespValue& peer,
                                           std::string_view peer_version) {
  const std::string line = CliLine(command.args);
  for (const KnownDifference& known : kTable) {
    if (!StartsWith(peer_version, known.peer_version)) continue;
    if (!GlobMatch(known.command, line, GlobCase::kInsensitive)) continue;
    if (Matches(known, command, ours, peer)) return &known;
  }
  return nullptr;
}

}  // namespace torc::differential
