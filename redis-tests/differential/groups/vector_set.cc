#include "redis-tests/differential/groups/groups.h"

namespace torc::differential {

// Vector sets, each key with one quantization. Scores differ in their last bits, and elements that are
// equally near come in any order, so only 'vfixed' has its order compared. The graph is a server's own.
Group VectorSetGroup() {
  static constexpr Rule kRules[] = {
      Unspoiled(20,
                "VADD 'vq8' VALUES 3 (0|1|2|'-3'|'0.25') (1|7|'-1.5') (0|4|100) word [CAS] [Q8]"),
      Unspoiled(15, "VADD 'vf32' VALUES 2 (0|1|'-3'|'0.1') (0|7|'-1.5') word NOQUANT [EF (1|50)]"),
      Unspoiled(10, "VADD 'vbin' VALUES 3 (0|1|'-3') (7|'-1.5') (4|'-4') word BIN M 8"),
      Unspoiled(10, "VADD 'vreduced' REDUCE 2 VALUES 4 (0|1|'-3') (2|7) (0|4) (1|'-1') word"),
      Unspoiled(15,
                "VADD ('vq8'|'vf32'|'vbin'|'vreduced') [REDUCE (0|2|3)] (VALUES (0|2|3|4) 1 2 3 "
                "4|FP32 'abc') word (BIN M (3|5)|EF 0|M|FOO)"),
      Unspoiled(25,
                "VSETATTR ('vq8'|'vbin') word (''|'junk'|'{\"n\":1,\"s\":\"abc\"}'|'{\"n\":2.5,"
                "\"s\":\"\",\"a\":[1,\"b\"]}'|'{\"n\":null,\"s\":\"2\",\"a\":{}}'|'{\"n\":true}')"),
      Unspoiled(3, "VADD 'vq8' VALUES 3 1 2 3 word SETATTR '{\"n\":0,\"a\":[]}'"),
      Unspoiled(20, "VREM ('vq8'|'vf32'|'vbin'|'vreduced'|skey) word"),
      Unspoiled(25, "VEMB ('vq8'|'vf32'|'vbin'|'vreduced'|skey) word [RAW|FOO]"),
      Unspoiled(15, "(VGETATTR|VISMEMBER) ('vq8'|'vbin'|skey) word"),
      Unspoiled(8, "(VCARD|VDIM|TYPE) ('vq8'|'vreduced'|skey)"),
      Unspoiled(15, "VRANGE ('vq8'|'vf32'|skey) (-|'+'|lexbound) (-|'+'|lexbound) [count]"),
      Unspoiled(3, "VINFO ('vq8'|skey)", Check::kShape),
      Unspoiled(3, "VLINKS ('vq8'|skey) word [WITHSCORES]", Check::kShape),
      Unspoiled(4, "VRANDMEMBER ('vq8'|skey) [0|2|'-3'|FOO]", Check::kShape),
      Unspoiled(3, "VRANDMEMBER 'vq8' 1000", Check::kUnordered),
      Unspoiled(10,
                "VSIM ('vq8'|'vf32'|'vreduced'|skey) (ELE word|VALUES 2 1 2|VALUES 3 1 2 3) TRUTH "
                "COUNT 1000 [NOTHREAD|EF (0|9)|EPSILON (0|1)|FILTER-EF 0|FOO]",
                Check::kUnordered),
      Unspoiled(30,
                "VSIM ('vq8'|'vbin') VALUES 3 1 2 3 TRUTH COUNT 1000 FILTER ('1'|'.n'|'!.s'|'.n>1'|"
                "'.n==null'|'.s==2'|'.n*2%3<=2&&.s!=\"\"'|'\"b\"in.s'|'\"b\"in.a'|'.n in[1,2.5]'|"
                "'.n||.a'|'.n+'|'.n=1')",
                Check::kUnordered),
      Unspoiled(5,
                "VADD 'vfixed' VALUES 2 1 0 'east' ;; VADD 'vfixed' VALUES 2 0 1 'north' SETATTR "
                "'{}' ;; VADD 'vfixed' VALUES 2 '-1' 0 'west' ;; VSIM 'vfixed' (ELE 'east'|VALUES "
                "2 '-5' 0) [WITHSCORES] [WITHATTRIBS] [COUNT 2] [EPSILON ('0.5'|'0.1')]"),
      Unspoiled(2, "SET skey value"),
  };
  return {.name = "vector-set", .share = 10, .rules = kRules, .since = "8.8"};
}

}  // namespace torc::differential
