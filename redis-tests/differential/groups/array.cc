#include "redis-tests/differential/groups/groups.h"

namespace torc::differential {

// Arrays. Most of what ARINFO returns describes a server's own memory.
Group ArrayGroup() {
  static constexpr Rule kRules[] = {
      {30, "ARSET akey arrayindex value+"},
      {15, "ARMSET akey (arrayindex (value|shorttext))+"},
      {20, "ARINSERT akey value+"},
      {15, "ARRING akey (count|12|40) value+"},
      {8, "ARSEEK akey arrayindex"},
      {12, "ARDEL akey arrayindex+"},
      {6, "ARDELRANGE akey (arrayindex arrayindex)+"},
      {10, "ARGET akey arrayindex"},
      {8, "ARMGET akey arrayindex+"},
      {10, "ARGETRANGE akey arrayindex arrayindex"},
      {15, "ARSCAN akey arrayindex arrayindex [LIMIT count]"},
      {15, "ARLASTITEMS akey count [REV]"},
      {15, "(ARCOUNT|ARLEN|ARNEXT) akey"},
      {3, "ARINFO akey [FULL]", Check::kShape},
      {25, "AROP akey arrayindex arrayindex (AND|OR|XOR|USED|MATCH value)"},
      {20,
       "ARGREP akey (-|'+'|arrayindex) (-|'+'|arrayindex) (EXACT value|MATCH (value|O|A)|GLOB "
       "pattern|AND|OR|LIMIT count|WITHVALUES|NOCASE)+"},
      // Redis computes with some decimal fractions as doubles, and takes a zero byte for the end of a
      // text: these work on values without either.
      Unspoiled(10, "ARRING 'plain' 20 (shorttext|word|int|'1.5'|'-0.25'|'1e30'|'inf'|HELLO)+"),
      Unspoiled(10, "AROP 'plain' arrayindex arrayindex (SUM|MIN|MAX)"),
      Unspoiled(15, "ARGREP 'plain' - '+' RE regex [NOCASE] [WITHVALUES]"),
      {5, "(COPY akey akey REPLACE|TYPE akey|EXPIRE akey 500000)"},
  };
  return {.name = "array", .share = 10, .rules = kRules, .since = "8.8"};
}

}  // namespace torc::differential
