"""Cases for what Redis has in modules: JSON, sketches, vector sets and search."""
from .case import Case, table

POP = "JSON.ARRPOP <json> $.items"
APPEND = "JSON.ARRAPPEND <json> $.items 1"
SET_TAGS = """JSON.SET <json> $.tags '{"a":1,"b":2}'"""

JSON = table(
    "JSON.GET/JSON.RESP <json>", "JSON.GET <json> $.items[<mid>].name", "JSON.GET <json> $.items[?(@.id==<mid>)]",
    "JSON.MGET <json> <missing> $.name", "JSON.TYPE/JSON.STRLEN <json> $.name", "JSON.OBJKEYS/JSON.OBJLEN <json> $.tags",
    "JSON.ARRLEN <json> $.items", "JSON.ARRINDEX <json> $.items 1", "JSON.DEBUG MEMORY <json>",
    SET_TAGS, "JSON.MSET <json> $.count 2 <new> $ 3", """JSON.MERGE <json> $.tags '{"a":2}'""", "JSON.TOGGLE <json> $.open",
    "JSON.NUMINCRBY/JSON.NUMMULTBY <json> $.count 1",
    Case("JSON.SET <new> $ <reply>", setup="JSON.GET <json>"),
    Case("JSON.DEL/JSON.FORGET/JSON.CLEAR <json> $.tags", SET_TAGS),
    Case("""JSON.STRAPPEND <json> $.text '"more"'""", """JSON.SET <json> $.text '""'"""),
    Case(APPEND, POP), Case("JSON.ARRINSERT <json> $.items <mid> 1", POP),
    Case(POP + " 0", APPEND), Case("JSON.ARRTRIM <json> $.items 1 -1", APPEND),
)

DROP = "DEL <new>"
FORGET = "CF.DEL <cuckoo> new"

SKETCHES = table(
    "BF.ADD/BF.EXISTS <bloom> m1", "BF.MADD/BF.MEXISTS <bloom> 10[ m<i> ]", "BF.INSERT <bloom> ITEMS 10[ m<i> ]",
    "BF.CARD/BF.INFO/BF.DEBUG <bloom>", "BF.SCANDUMP <bloom> 1",
    Case("BF.RESERVE <new> 0.01 <n>", DROP),
    Case("BF.LOADCHUNK <new> <reply0> <reply1>", DROP, setup="BF.SCANDUMP <bloom> 0"),
    "CF.EXISTS/CF.COUNT <cuckoo> m1", "CF.MEXISTS <cuckoo> 10[ m<i> ]", "CF.INFO <cuckoo>", "CF.SCANDUMP <cuckoo> 1",
    Case("CF.ADD/CF.ADDNX <cuckoo> new", FORGET),
    Case("CF.INSERT/CF.INSERTNX <cuckoo> ITEMS new", FORGET),
    Case("CF.DEL <cuckoo> m1", "CF.ADD <cuckoo> m1"),
    Case("CF.RESERVE <new> <n>", DROP),
    Case("CF.LOADCHUNK <new> <reply0> <reply1>", DROP, setup="CF.SCANDUMP <cuckoo> 0"),
    "CMS.INCRBY <counts> m1 1", "CMS.QUERY <counts> 10[ m<i> ]", "CMS.INFO <counts>", "CMS.MERGE <counts> 1 <counts2>",
    Case("CMS.INITBYDIM <new> <n> 5", DROP), Case("CMS.INITBYPROB <new> 0.001 0.01", DROP),
    "TOPK.ADD/TOPK.QUERY/TOPK.COUNT <top> 10[ m<i> ]", "TOPK.INCRBY <top> m1 2", "TOPK.LIST/TOPK.INFO <top>",
    Case("TOPK.RESERVE <new> 10 <n> 5 0.9", DROP),
    "TDIGEST.ADD/TDIGEST.CDF/TDIGEST.QUANTILE/TDIGEST.RANK/TDIGEST.REVRANK <digest> 0.5",
    "TDIGEST.BYRANK/TDIGEST.BYREVRANK <digest> <mid>", "TDIGEST.MIN/TDIGEST.MAX/TDIGEST.INFO <digest>",
    "TDIGEST.TRIMMED_MEAN <digest> 0.1 0.9", "TDIGEST.MERGE <new> 2 <digest> <digest2> OVERRIDE",
    Case("TDIGEST.CREATE <new>", DROP), Case("TDIGEST.RESET <digest>", "TDIGEST.ADD <digest> [ <x> ]"),
)

ADD_VECTOR = "VADD <vectors> VALUES 3 0.3 0.6 0.5 new M 4 EF 8"

VECTOR_SETS = table(
    "VCARD/VDIM/VINFO/VRANDMEMBER <vectors>", "VISMEMBER/VGETATTR/VEMB/VLINKS <vectors> m<mid>", "VRANGE <vectors> - + 10",
    "VSIM <vectors> VALUES 3 0.3 0.6 0.5", "VSIM <vectors> ELE m1 FILTER '.id > <mid>'", """VSETATTR <vectors> m1 '{"id":1}'""",
    Case(ADD_VECTOR, "VREM <vectors> new"), Case("VREM <vectors> new", before=ADD_VECTOR),
)

CREATE = "FT.CREATE <new> PREFIX 1 <new>: SCHEMA text TEXT"
DROP_INDEX = "FT.DROPINDEX <new>"
ALIAS = "FT.ALIASADD <alias> <index>"

SEARCH = table(
    "FT.SEARCH <index> word<mid>", "FT.SEARCH <index> 'common @price:[1 <mid>]' SORTBY price",
    "FT.SEARCH <index> '*=>[KNN 5 @vector $q]' PARAMS 2 q 0.500000 DIALECT 2",
    "FT.HYBRID <index> SEARCH word<mid> VSIM @vector $q PARAMS 2 q 0.500000",
    "FT.AGGREGATE <index> * GROUPBY 0 REDUCE AVG 1 @price", "FT.PROFILE <index> SEARCH QUERY word<mid>",
    "FT.EXPLAIN/FT.EXPLAINCLI <index> 'common word1'", "FT.SPELLCHECK <index> wird1", "FT.TAGVALS <index> tag",
    "FT.INFO/FT.SYNDUMP/FT.ALIASLIST <index>", "FT.GET/FT.MGET <index> <index>:1", "FT.SYNUPDATE <index> group common usual",
    Case("FT._LIST/FT._DUMP", setup="FT.INFO <index>"), "FT.CONFIG GET TIMEOUT", "FT.CONFIG SET DEFAULT_DIALECT 1",
    Case("HSET <index>:1 text 'other words'", "HSET <index>:1 text 'common word1'"),
    Case("FT.DEL <index> <index>:1", "HSET <index>:1 text 'common word1'"),
    Case(CREATE, DROP_INDEX, alone=True), Case(DROP_INDEX, before=CREATE, alone=True),
    Case("FT.ALTER <new> SCHEMA ADD tag TAG", DROP_INDEX, before=CREATE, alone=True),
    Case(ALIAS, "FT.ALIASDEL <alias>", alone=True), Case("FT.ALIASDEL <alias>", before=ALIAS, alone=True),
    Case("FT.ALIASUPDATE <alias> <index>", alone=True),
    "FT.DICTDUMP <dictionary>",
    Case("FT.DICTADD <dictionary> new", "FT.DICTDEL <dictionary> new", alone=True),
    Case("FT.DICTDEL <dictionary> word1", "FT.DICTADD <dictionary> word1", alone=True),
    Case("FT.DICTDROP <dictionary>", "FT.DICTADD <dictionary> [ word<i> ]", alone=True),
    "FT.SUGLEN <suggestions>", "FT.SUGGET <suggestions> word1",
    Case("FT.SUGADD <suggestions> new 1", "FT.SUGDEL <suggestions> new"),
    Case("FT.SUGDEL <suggestions> word1", "FT.SUGADD <suggestions> word1 1"),
)

CASES = JSON + SKETCHES + VECTOR_SETS + SEARCH
