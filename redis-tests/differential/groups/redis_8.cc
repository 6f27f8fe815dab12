// What Redis 8.0 to 8.8 added to the types of 7.2. Each group goes with that of its type, which
// makes most of the data.

#include "redis-tests/differential/groups/groups.h"

namespace torc::differential {

Group String8Group() {
  static constexpr Rule kRules[] = {
      {15, "SET skey word"},
      // Redis overlooks a malformed digest and a second condition in some places; Torc never does.
      Unspoiled(
          20,
          "SET skey word (IFEQ word|IFNE word|IFDEQ digest|IFDNE digest) [GET] [EX ttl_s|KEEPTTL]"),
      Unspoiled(3, "SET skey word (NX|XX|IFEQ word) (IFNE word|IFDEQ digest|IFDNE)"),
      {15, "DELEX skey [IFEQ word|IFNE word|IFDEQ digest|IFDNE digest]"},
      {8, "DIGEST skey"},
      {15,
       "MSETEX (1 skey value|2 skey value key value) [NX|XX] "
       "[EX ttl_s|PX ttl_ms|EXAT at_s|PXAT at_ms|KEEPTTL]"},
      {5, "MSETEX count (skey value)+ (NX|XX|EX ttl_s|PX past|EXAT at_s|KEEPTTL|GET|PERSIST)*"},
      // NX and XX, which are among the nonsense, are options here that Redis lacks.
      Unspoiled(25, "INCREX ikey [BYINT int] [LBOUND int] [UBOUND int] [SATURATE]"),
      Unspoiled(20, "INCREX ikey BYFLOAT double [SATURATE] [LBOUND double] [UBOUND double]"),
      Unspoiled(20,
                "INCREX ikey [UBOUND int] [SATURATE] (EX ttl_s|PX ttl_ms|EXAT at_s|PXAT at_ms|EX "
                "past|PXAT past_at|PERSIST) [ENX]"),
      Unspoiled(8,
                "INCREX ikey (BYINT int|BYFLOAT double|LBOUND int|UBOUND double|SATURATE|EX ttl_s|"
                "PXAT at_ms|PERSIST|ENX|word)* [BYINT|UBOUND|EX]"),
      {10, "TTL (ikey|skey)", Check::kNear, 5},
      {5, "SET bkey value"},
      {15, "BITOP (DIFF|DIFF1|ANDOR|ONE) bkey bkey+ ;; GET bkey"},
  };
  return {.name = "string-8", .share = 10, .rules = kRules, .since = "8.8"};
}

Group Hash8Group() {
  static constexpr Rule kRules[] = {
      {30,
       "HSETEX hkey [FNX|FXX] [EX ttl_s|PX ttl_ms|EXAT at_s|PXAT at_ms|KEEPTTL] FIELDS "
       "(1 field value|2 field value field value)"},
      {5, "HSETEX hkey [FNX|FXX] (EX past|PXAT past_at) FIELDS 2 field value field value"},
      {4, "HSETEX hkey (FNX|FXX|EX ttl_s|PXAT at_ms|KEEPTTL|PERSIST)* FIELDS count (field value)+"},
      {4, "HSETEX hkey FIELDS 1 field value (FNX|FXX|EX ttl_s|KEEPTTL|FIELDS 1 field value)+"},
      {25,
       "HGETEX hkey [EX ttl_s|PX ttl_ms|EXAT at_s|PXAT at_ms|PERSIST] FIELDS "
       "(1 field|3 field field field)"},
      {5, "HGETEX hkey (PX past|EXAT past_at) FIELDS 2 field field"},
      {4, "HGETEX hkey (EX ttl_s|PXAT at_ms|KEEPTTL|PERSIST|FNX)* FIELDS count field+"},
      {4, "HGETEX hkey FIELDS 1 field (EX ttl_s|PERSIST|FIELDS 1 field)+"},
      {4, "HEXPIRE hkey ttl_s FIELDS 1 field (NX|XX|GT|LT|FIELDS 1 field)+"},
      {15, "HGETDEL hkey FIELDS (1 field|3 field field field)"},
      {3, "HGETDEL hkey FIELDS count field*"},
      Unspoiled(3, "HSCAN hkey 0 COUNT 10000 NOVALUES [MATCH pattern]", Check::kUnordered),
  };
  return {.name = "hash-8", .share = 8, .rules = kRules, .since = "8.8"};
}

Group Zset8Group() {
  static constexpr Rule kRules[] = {
      {10, "(ZUNION|ZINTER) 2 zkey (zkey|ckey) [WEIGHTS score score] AGGREGATE COUNT [WITHSCORES]"},
      {5, "(ZUNIONSTORE|ZINTERSTORE) zkey 3 zkey zkey zkey AGGREGATE COUNT [WEIGHTS 1 2 -3]"},
  };
  return {.name = "zset-8", .share = 2, .rules = kRules, .since = "8.8"};
}

// IDMP wants ids from the clock, which differ between the servers. A stream whose last id is far
// in the future counts on from there instead.
//
// XNACK, CLAIM and trimming with DELREF drop what is pending but deleted, where Redis keeps it: they
// work on streams that have none of it.
Group Stream8Group() {
  static constexpr Rule kRules[] = {
      Unspoiled(8,
                "XADD (xkey KEEPREF|jkey DELREF|jkey ACKED) MAXLEN [~|=] count newid field value"),
      Unspoiled(2,
                "XADD jkey (DELREF|ACKED) (KEEPREF|NOMKSTREAM|MINID entryid)+ newid field value"),
      Unspoiled(6, "XTRIM jkey (MAXLEN [~] count|MINID [~] entryid) (DELREF|ACKED)"),
      Unspoiled(2, "XTRIM (xkey KEEPREF|jkey DELREF) MAXLEN ~ count LIMIT (0|2|10)"),
      {15, "XDELEX xkey [KEEPREF|DELREF|ACKED] IDS (1 entryid|3 entryid entryid entryid)"},
      {3, "XDELEX xkey (KEEPREF|DELREF|ACKED|IDS count entryid+|IDS 1 entryid)+"},
      {20, "XACKDEL xkey ('g1'|'g2') [KEEPREF|DELREF|ACKED] IDS 3 entryid entryid entryid"},
      {3, "XACKDEL xkey 'g1' (KEEPREF|DELREF|ACKED|IDS count entryid+|IDS 1 entryid)+"},
      Unspoiled(3, "XGROUP CREATE jkey ('g1'|'g2') 0 MKSTREAM"),
      {25,
       "XNACK jkey ('g1'|'g2') (SILENT|FAIL|FATAL) IDS 3 entryid entryid entryid [RETRYCOUNT "
       "smallindex] [FORCE]"},
      {3, "XNACK jkey 'g1' (FAIL|word) (FORCE|RETRYCOUNT 2|IDS count entryid+|IDS 1 entryid)+"},
      Unspoiled(30,
                "XADD jkey nextid 'a' 1 ;; XREADGROUP GROUP 'g1' 'c1' STREAMS samekey > ;; "
                "(XNACK samekey 'g1' (SILENT|FAIL|FATAL) IDS 1|XACK samekey 'g1'|XACKDEL samekey "
                "'g1' (DELREF|ACKED) IDS 1) sameid"),
      Unspoiled(15,
                "XADD xkey nextid 'a' 1 ;; XREADGROUP GROUP 'g1' 'c1' STREAMS samekey > ;; "
                "(XACKDEL samekey 'g1'|XDELEX samekey) (KEEPREF|DELREF|ACKED) IDS 1 sameid"),
      Unspoiled(15,
                "XREADGROUP GROUP ('g1'|'g2') ('c1'|'c2') [COUNT count] [NOACK] CLAIM "
                "(36000000|36000000|36000000|-1|'abc') STREAMS jkey (>|>|0)",
                Check::kStream),
      Unspoiled(4, "XAUTOCLAIM jkey 'g1' 'c2' 36000000 - [JUSTID]"),
      Unspoiled(8, "(XINFO STREAM jkey FULL|XPENDING jkey 'g1' [- '+' count])", Check::kStream),
      {5, "XREAD [COUNT count] STREAMS xkey xkey '+' ('+'|0)"},
      Unspoiled(15,
                "XADD futurekey 9000000000000-1 'a' 1 ;; XADD samekey (IDMP word word|IDMPAUTO "
                "word) [MAXLEN count] '*' (word word|'a' 1 'b' 2|'b' 2 'a' 1)"),
      Unspoiled(2, "XADD futurekey (IDMP word word|IDMPAUTO word)+ (5-1|'5-*') 'a' 1"),
      Unspoiled(3,
                "XCFGSET (futurekey|xkey) (IDMP-DURATION (1000|86400|86401|0|'x')|IDMP-MAXSIZE "
                "count|IDMP-MAXSIZE count|word)*"),
      {3, "XIDMPRECORD (futurekey|xkey) word word (9000000000000-1|9000000000000-3|entryid)"},
      {3, "XINFO STREAM futurekey"},
  };
  return {.name = "stream-8", .share = 5, .rules = kRules, .since = "8.8"};
}

// In place of the group `pubsub`: all events there are, and clients that hear them. Beside A, Redis
// forgets n, o and c whenever it refuses a new value, so these come with the classes spelled out.
Group Events8Group() {
  static constexpr Rule kRules[] = {
      Unspoiled(6,
                "CONFIG SET 'notify-keyspace-events' ('Eg$lshztanocSTIV'|'KEA'|'Eoa'|'Kc'|'hxIV')"),
      Unspoiled(1, "CONFIG GET 'notify-keyspace-events'"),
      Unspoiled(3, "PSUBSCRIBE '__*'"),
      {6, "(RENAME key key|COPY key key REPLACE|MSET key 1 key 2|GETSET skey 1)"},
      Unspoiled(6, "PUNSUBSCRIBE"),
  };
  return {.name = "events-8", .share = 1, .rules = kRules, .since = "8.8"};
}

Group Server8Group() {
  static constexpr Rule kRules[] = {
      Unspoiled(9,
                "HOTKEYS START [METRICS (1 CPU|1 NET|2 NET CPU)] [COUNT count] [SAMPLE count] "
                "[DURATION 9000|SLOTS 1 5]"),
      {8, "HOTKEYS (STOP|RESET)"},
      {4, "HOTKEYS GET", Check::kShape},
      Unspoiled(2, "CLIENT KILL MAXAGE (100000|0|-1|'x')"),
      Unspoiled(4,
                "COMMAND GETKEYSANDFLAGS (DELEX key|MSETEX 2 key 1 key 2|INCREX key|DIGEST key|"
                "HGETDEL key FIELDS 1 field|XDELEX key IDS 1 1|XNACK key 'g' FAIL IDS 1 1)"),
  };
  return {.name = "server-8", .share = 1, .rules = kRules, .since = "8.8"};
}

}  // namespace torc::differential
