"""The data that cases work on. A case gets each fixture whose key it names, as in `LLEN <list>`."""
from .case import Case
from .templates import PLACEHOLDER, SIZED

STREAM = "each XADD <KEY> 1-<i> field value:<i> ; XGROUP CREATE <KEY> group 0 ; XREADGROUP GROUP group reader STREAMS <KEY> >"
DOCUMENT = """'{"name":"shoe","count":1,"open":true,"tags":{"a":1,"b":2},"items":[],"text":""}'"""

_TEMPLATES = {
    "string string2": "SET <KEY> <value>",
    "words words2": "SET <KEY> <KEY><text>",
    "number": "SET <KEY> 1000000",
    "keys": "each SET <KEY>:<i> value:<i>",
    "values": "MSET 10[ <KEY>:<i> <value> ]",
    "list list2": "RPUSH <KEY> [ m<i> ]",
    "numbers": "RPUSH <KEY> [ <x> ]",
    "set": "SADD <KEY> [ m<i> ]",
    "set2": "SADD <KEY> [ m<i>0 ]",
    "few": "SADD <KEY> 5[ m<i> ]",
    "integers": "SADD <KEY> [ <i> ]",
    "hash": "HSET <KEY> [ m<i> value:<i> ] count 1000000",
    "expiring": "HSET <KEY> [ m<i> value:<i> ] ; HEXPIRE <KEY> 3600 FIELDS <n> [ m<i> ]",
    "zset": "ZADD <KEY> [ <i> m<i> ]",
    "zset2": "ZADD <KEY> [ <i> m<i>0 ]",
    "lex": "ZADD <KEY> [ 0 m<i> ]",
    "geo": "GEOADD <KEY> [ <x> <y> m<i> ]",
    "hll hll2 hll3": "PFADD <KEY> [ <KEY>:<i> ]",
    "stream": STREAM,
    "array": "ARSET <KEY> 0 [ <i> ]",
    "json": f"""JSON.SET <KEY> $ {DOCUMENT} ; JSON.ARRAPPEND <KEY> $.items [ '{{"id":<i>,"name":"m<i>"}}' ]""",
    "bloom": "BF.RESERVE <KEY> 0.01 <n>0 ; BF.MADD <KEY> [ m<i> ]",
    "cuckoo": "CF.RESERVE <KEY> <n>0 ; CF.INSERT <KEY> ITEMS [ m<i> ]",
    "counts counts2": "CMS.INITBYDIM <KEY> <n> 5 ; CMS.INCRBY <KEY> [ m<i> 1 ]",
    "top": "TOPK.RESERVE <KEY> 10 <n> 5 0.9 ; TOPK.ADD <KEY> [ m<i> ]",
    "digest digest2": "TDIGEST.CREATE <KEY> ; TDIGEST.ADD <KEY> [ <x> ]",
    # A sparse graph, since the default one takes seconds to build.
    "vectors": """each VADD <KEY> VALUES 3 <x> <y> 0.5 m<i> M 4 EF 8 SETATTR '{"id":<i>}'""",
    "suggestions": "each FT.SUGADD <KEY> word<i> <i>",
    "dictionary": "FT.DICTADD <KEY> [ word<i> ]",
    # The query at the end waits until the index is built.
    "index": "FT.CREATE <KEY> PREFIX 1 <KEY>: SCHEMA text TEXT tag TAG price NUMERIC vector VECTOR FLAT 6 TYPE FLOAT32 DIM 2 "
             "DISTANCE_METRIC L2 ; each HSET <KEY>:<i> text 'common word<i>' tag t<i> price <i> vector <x>0 ; "
             "FT.SEARCH <KEY> word1",
}
FIXTURES = {name: text.replace("<KEY>", f"<{name}>") for names, text in _TEMPLATES.items() for name in names.split()}


def fixtures_of(case: Case) -> list[str]:
    return [FIXTURES[name] for name in dict.fromkeys(PLACEHOLDER.findall(case.title)) if name in FIXTURES]


def has_size(case: Case) -> bool:
    return any(SIZED.search(text) for text in (case.request, case.setup, *fixtures_of(case)))
