#include "redis-tests/differential/groups/groups.h"

namespace torc::differential {

// What Valkey 8.0 to 9.1 has and Redis lacks. It makes its own data. Where both have a command,
// mistakes are reported in Redis's words, so such rules are not spoiled.
Group Valkey9Group() {
  static constexpr Rule kRules[] = {
      Unspoiled(10, "SET skey word [IFEQ word] [GET]"),
      {10, "DELIFEQ skey word"},
      Unspoiled(5, "MSETEX 2 skey word skey word [NX|XX] [EX 500000|KEEPTTL]"),
      Unspoiled(10, "HSETEX hkey [NX|XX] [FNX|FXX] FIELDS 2 field value field value"),
      Unspoiled(3, "DEL (hkey|gkey)"),
      Unspoiled(5, "ZADD zkey (1|2|3) member"),
      Unspoiled(3, "(ZSCAN zkey 0 NOSCORES|HSCAN hkey 0 NOVALUES) COUNT 10000 [MATCH pattern]",
                Check::kUnordered),
      Unspoiled(20, "GEOADD gkey (degrees degrees member)+"),
      Unspoiled(15,
                "GEOSEARCH gkey BYPOLYGON (3|4 degrees degrees) degrees degrees degrees degrees "
                "degrees degrees [WITHHASH] [WITHDIST]",
                Check::kUnordered),
      Unspoiled(3,
                "GEOSEARCH gkey [FROMLONLAT 1 1] BYPOLYGON (2|3|9|-1|'x') 1 1 2 2 (3|300|'x') 1 "
                "[BYRADIUS 1 M]"),
      Unspoiled(3, "GEOSEARCHSTORE gkey gkey BYPOLYGON 3 10 10 18 10 degrees 18"),
      Unspoiled(1, "SCRIPT (LOAD 'return 1'|FLUSH)"),
      {2, "SCRIPT SHOW ('e0e1f9fabfc9d4800c877a703b823ac0578ff8db'|word)"},
      {3, "COMMANDLOG (LEN|RESET|GET count) (LARGE-REQUEST|LARGE-REPLY|word)"},
      Unspoiled(1, "BGSAVE CANCEL [word]"),
      {2, "CLIENT CAPA word+"},
      Unspoiled(10,
                "CLIENT (LIST|KILL) NAME 'nobody' ((ID|NOT-ID) (1|2 3)|(TYPE|NOT-TYPE) "
                "(NORMAL|PRIMARY|word)|(USER|NOT-USER) ('default'|word)|(MAXAGE|IDLE) count|"
                "(DB|NOT-DB) (0|1)|(FLAGS|NOT-FLAGS|CAPA|NOT-CAPA) ('r'|'N'|'?')|SKIPME (YES|word)|"
                "(ADDR|LADDR|IP|LIB-NAME|LIB-VER|NOT-ADDR|NOT-LADDR|NOT-IP|NOT-NAME|NOT-LIB-NAME|"
                "NOT-LIB-VER) word)"),
      Unspoiled(6,
                "ACL SETUSER 'u1' ON NOPASS '~*' '+@all' ('db=0'|'db=0,1'|'DB=2,1'|'alldbs'|"
                "'resetdbs'|'db='|'db=x'|'db=1,'|'db=99'|'clearselectors'|"
                "'(db=1 ~* +@all)')"),
      Unspoiled(10,
                "ACL SETUSER 'u1' ON NOPASS ;; AUTH 'u1' 'x' ;; (SELECT (0|1|2)|GET skey|SWAPDB 1 "
                "2|DBSIZE|PING) ;; AUTH 'default' 'x'"),
      // Out of a database that the user may use: Valkey does not ask for that, Torc does.
      Unspoiled(4,
                "ACL SETUSER 'u2' ON NOPASS '~*' '+@all' 'db=0,1' ;; SELECT 0 ;; AUTH 'u2' 'x' ;; "
                "(MOVE skey (1|2)|COPY skey skey DB (1|2)|FLUSHALL) ;; AUTH 'default' 'x'"),
      Unspoiled(4, "ACL DRYRUN 'u1' (SELECT (0|1)|SWAPDB 0 1)"),
  };
  return {.name = "valkey-9", .share = 10, .rules = kRules, .since = "Valkey 9.1"};
}

}  // namespace torc::differential
