"""RedisVL: indexes, its kinds of query, and the caches, history and router that it builds on them.

With TORC_TEST_CLUSTER set, the port is that of a node, and the client a cluster client.
"""
import asyncio
import os
import unittest
import zlib

import numpy
import redis
from redisvl.extensions.cache.embeddings import EmbeddingsCache
from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import SemanticMessageHistory
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.index import AsyncSearchIndex, SearchIndex
from redisvl.query import (AggregateHybridQuery, CountQuery, FilterQuery, HybridQuery, MultiVectorQuery, TextQuery, Vector,
                           VectorQuery, VectorRangeQuery)
from redisvl.query.filter import Geo, GeoRadius, Num, Tag, Text
from redisvl.redis.connection import supports_svs
from redisvl.utils.vectorize import CustomVectorizer

URL = f"redis://127.0.0.1:{os.environ['TORC_TEST_PORT']}"
IS_CLUSTER = bool(os.environ.get("TORC_TEST_CLUSTER"))
PEOPLE = (
    {"name": "ann", "job": "engineer of bridges", "age": 31, "team": "red,blue", "home": "13.4,52.5", "v": [1, 0, 0]},
    {"name": "bob", "job": "software engineering", "age": 45, "team": "blue", "home": "2.35,48.85", "v": [1, 1, 0]},
    {"name": "cy", "job": "baker", "age": 19, "team": "a-b c", "home": "13.5,52.4", "v": [0, 1, 0]},
    {"name": "di", "job": "doctor", "age": 60, "home": "-74,40.7", "v": [-1, 0, 1]})


def embed(text):
    """Texts are near one another if they share words."""
    vector = [0.0] * 256
    for word in text.lower().split():
        vector[zlib.crc32(word.encode()) % len(vector)] += 1
    return vector


class Case(unittest.TestCase):
    def setUp(self):
        self.client = (redis.RedisCluster if IS_CLUSTER else redis.Redis).from_url(URL)
        self.addCleanup(self.client.close)


class Hashes(Case):
    storage = "hash"
    algorithm = "flat"

    def setUp(self):
        super().setUp()
        vector = {"dims": 3, "algorithm": self.algorithm, "distance_metric": "cosine", "datatype": "float32"}
        self.index = SearchIndex.from_dict({
            "index": {"name": "people", "prefix": "person", "storage_type": self.storage},
            "fields": [{"name": "name", "type": "tag"}, {"name": "job", "type": "text"}, {"name": "home", "type": "geo"},
                       {"name": "age", "type": "numeric", "attrs": {"sortable": True}},
                       {"name": "team", "type": "tag", "attrs": {"index_missing": True}},
                       {"name": "v", "type": "vector", "attrs": vector}]}, redis_client=self.client)
        self.index.create(overwrite=True, drop=True)
        self.addCleanup(self.index.delete, drop=True)
        packs = self.storage == "hash"
        people = [{**one, "v": numpy.float32(one["v"]).tobytes() if packs else one["v"]} for one in PEOPLE]
        self.index.load(people, id_field="name")

    def names(self, query):
        return [row["name"] for row in self.index.query(query)]

    def test_filters(self):
        for condition, expected in (
                (Tag("team") == "red", "ann"), (Tag("team") == ["red", "a-b c"], "cy ann"), (Tag("team") != "blue", "cy di"),
                (Tag("team").is_missing(), "di"), (Num("age").between(19, 45, inclusive="right"), "ann bob"),
                (Num("age") != 31, "cy bob di"), (Text("job") % "engineers", "ann bob"), (Text("job") % "bak*|%docter%", "cy di"),
                (Text("job") == "software engineering", "bob"), (Geo("home") == GeoRadius(13, 52, 100, "km"), "cy ann"),
                ((Num("age") > 50) | ((Tag("team") == "blue") & (Num("age") < 40)), "ann di")):
            with self.subTest(str(condition)):
                self.assertEqual(self.names(FilterQuery(condition, ["name"], sort_by="age")), expected.split())
                self.assertEqual(self.index.query(CountQuery(condition)), len(expected.split()))

    def test_vectors(self):
        rows = self.index.query(VectorQuery([1, 0, 0], "v", ["name"], num_results=3))
        self.assertEqual([(row["name"], round(float(row["vector_distance"]), 3)) for row in rows],
                         [("ann", 0), ("bob", 0.293), ("cy", 1)])
        older = VectorQuery([1, 0, 0], "v", ["name"], Num("age") > 40, hybrid_policy="BATCHES")
        self.assertEqual(self.names(older), ["bob", "di"])
        self.assertEqual(self.names(VectorRangeQuery([0, 1, 0], "v", ["name"], distance_threshold=0.5)), ["cy", "bob"])
        weighted = MultiVectorQuery([Vector(vector=[0, 1, 0], field_name="v")], ["name"], num_results=1)
        self.assertEqual(self.names(weighted), ["cy"])

    def test_text_alone_and_with_vectors(self):
        self.assertEqual(self.names(TextQuery("bridges engineer", "job", return_fields=["name"], stopwords=None)), ["ann", "bob"])
        # redis-py has FT.HYBRID since 7.1.
        for kind in (AggregateHybridQuery, HybridQuery) if redis.VERSION >= (7, 1) else (AggregateHybridQuery,):
            query = kind("software", "job", [1, 1, 0], "v", return_fields=["name"], num_results=2, stopwords=None)
            self.assertEqual(self.names(query)[0], "bob", kind)

    def test_batches_and_pages(self):
        pages = self.index.paginate(FilterQuery(return_fields=["name"], sort_by="age"), page_size=3)
        self.assertEqual([[row["name"] for row in page] for page in pages], [["cy", "ann", "bob"], ["di"]])
        if not IS_CLUSTER:  # redis-py has no search in the pipeline of a cluster client
            batch = self.index.batch_query([FilterQuery(Tag("name") == name, ["age"]) for name in ("cy", "di")])
            self.assertEqual([rows[0]["age"] for rows in batch], ["19", "60"])

    def test_the_schema_is_read_back(self):
        self.assertIn("people", self.index.listall())
        self.assertEqual(self.index.info()["num_docs"], 4)
        found = SearchIndex.from_existing("people", redis_client=self.client).schema
        self.assertEqual((found.index.prefix, found.index.storage_type.value), ("person", self.storage))
        self.assertEqual(found.field_names, self.index.schema.field_names)
        self.assertEqual(found.fields["v"].attrs, self.index.schema.fields["v"].attrs)
        self.assertTrue(found.fields["age"].attrs.sortable)

    def test_documents_go(self):
        self.index.drop_keys(self.index.key("ann"))
        self.index.expire_keys(self.index.key("bob"), 0)
        self.assertEqual(self.names(FilterQuery(return_fields=["name"], sort_by="age")), ["cy", "di"])
        self.assertEqual(self.index.clear(), 2)
        self.assertEqual(self.index.query(CountQuery()), 0)

    def test_asyncio(self):
        async def nearest():
            client = (redis.asyncio.RedisCluster if IS_CLUSTER else redis.asyncio.Redis).from_url(URL)
            async with client:
                return await AsyncSearchIndex(self.index.schema, redis_client=client).query(VectorQuery([0, 1, 0], "v", ["name"]))
        self.assertEqual(asyncio.run(nearest())[0]["name"], "cy")


class Json(Hashes):
    storage = "json"
    algorithm = "hnsw"


class Vamana(Hashes):
    algorithm = "svs-vamana"

    def setUp(self):
        with redis.Redis.from_url(URL) as probe:
            if IS_CLUSTER or not supports_svs(probe):
                self.skipTest("RedisVL asks one server for version 8.2: --server-arg --redis-version --server-arg 8.8.0")
        super().setUp()


class Extensions(Case):
    def test_semantic_cache(self):
        def open_cache():
            return SemanticCache("answers", distance_threshold=0.3, ttl=600, vectorizer=CustomVectorizer(embed),
                                 filterable_fields=[{"name": "user", "type": "tag"}], redis_client=self.client)
        cache = open_cache()
        self.addCleanup(cache.delete)
        key = cache.store("what is the capital of france", "Paris", metadata={"model": "m"}, filters={"user": "ann"})
        cache.store("how tall are giraffes", "5 m", filters={"user": "bob"})
        self.assertGreater(self.client.ttl(key), 500)
        hits = open_cache().check("tell what is the capital of france")
        self.assertEqual([(hit["response"], hit["metadata"]) for hit in hits], [("Paris", {"model": "m"})])
        self.assertEqual(cache.check("why do cats purr"), [])
        self.assertEqual(cache.check("how tall are giraffes", filter_expression=Tag("user") == "ann"), [])
        cache.update(key, response="Paris!")
        self.assertEqual(cache.check("what is the capital of france")[0]["response"], "Paris!")
        cache.drop(keys=[key])
        self.assertEqual(cache.check("what is the capital of france"), [])

    def test_embeddings_cache(self):
        cache = EmbeddingsCache("embeddings", redis_client=self.client)
        key = cache.set("hello", "model", [0.5, 1])
        self.assertEqual(cache.get("hello", "model")["embedding"], [0.5, 1])
        cache.drop_by_key(key)
        self.assertFalse(cache.exists("hello", "model"))

    def test_message_history(self):
        history = SemanticMessageHistory("chat", vectorizer=CustomVectorizer(embed), redis_client=self.client)
        self.addCleanup(history.delete)
        history.store("how tall are giraffes", "five metres")
        history.store("why do cats purr", "nobody knows")
        self.assertEqual(history.get_recent(top_k=1, as_text=True), ["nobody knows"])
        self.assertEqual(history.get_relevant("are giraffes tall", as_text=True), ["how tall are giraffes"])

    def test_router(self):
        routes = [Route(name="animals", references=["why do cats purr", "how tall are giraffes"]),
                  Route(name="places", references=["what is the capital of france"])]
        router = SemanticRouter("topics", routes, CustomVectorizer(embed), redis_client=self.client)
        self.addCleanup(router.delete)
        self.assertEqual([router(text).name for text in ("do cats purr", "the capital of france", "hello")],
                         ["animals", "places", None])


if __name__ == "__main__":
    with redis.Redis.from_url(URL) as probe:
        if not any(module[b"name"] == b"search" for module in probe.module_list()):
            print("needs FT.SEARCH")
            raise SystemExit
    unittest.main()
