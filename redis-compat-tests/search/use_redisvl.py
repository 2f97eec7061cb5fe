"""RedisVL's indexes, queries and extensions, on the server at REDIS_URL."""

import os

from redis.commands.search.aggregation import AggregateRequest
from redis.commands.search.query import Query
from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import MessageHistory
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.index import SearchIndex
from redisvl.query import AggregateHybridQuery, CountQuery, FilterQuery, TextQuery, VectorQuery, VectorRangeQuery
from redisvl.query.filter import Geo, GeoRadius, Num, Tag, Text
from redisvl.redis.utils import array_to_buffer
from redisvl.utils.vectorize import CustomVectorizer

URL = os.environ["REDIS_URL"]
DRINKS = [{"name": "sencha", "text": "steamed green tea", "price": 9, "place": "138,35", "v": [1, 0], "sale": "y"},
          {"name": "earl-grey", "text": "scented black tea", "price": 5, "place": "0,51", "v": [1, 1]},
          {"name": "mocha", "text": "black coffee", "price": 7, "place": "43,13", "v": [0, 1]}]


def use_redis_py(search, storage):
    def texts(query):
        return [document.text for document in search.search(query.return_field("text")).docs]

    assert texts(Query("steaming").highlight(["text"], ["[", "]"])) == ["[steamed] green tea"]
    assert texts(Query("tea steamed").slop(1)) == ["steamed green tea"]
    assert texts(Query("tea steamed").slop(0)) == texts(Query("tea steamed").slop(1).in_order()) == []
    assert texts(Query("coffee").dialect(3)) == ['["black coffee"]' if storage == "json" else "black coffee"]
    first = search.aggregate(AggregateRequest("*").sort_by("@price").cursor(count=2, max_idle=1.5))
    rest = search.aggregate(first.cursor)
    assert [[int(row[1]) for row in batch.rows] for batch in (first, rest)] == [[5, 7], [9]] and rest.cursor.cid == 0


def use_index(storage, algorithm):
    index = SearchIndex.from_dict({
        "index": {"name": storage, "prefix": storage, "storage_type": storage},
        "fields": [{"name": "name", "type": "tag"}, {"name": "text", "type": "text"},
                   {"name": "sale", "type": "tag", "attrs": {"index_missing": True}},
                   {"name": "price", "type": "numeric", "attrs": {"sortable": True}},
                   {"name": "place", "type": "geo"},
                   {"name": "v", "type": "vector", "attrs": {"dims": 2, "algorithm": algorithm}}]}, redis_url=URL)
    index.create()
    keys = index.load([drink if storage == "json" else {**drink, "v": array_to_buffer(drink["v"], "float32")}
                       for drink in DRINKS], id_field="name")
    assert index.info()["num_docs"] == 3
    assert SearchIndex.from_existing(storage, redis_url=URL).schema.fields["v"].attrs.dims == 2

    def names(query):
        return " ".join(result["name"] for result in index.query(query))

    for condition, expected in ((Tag("name") == ["earl-grey", "mocha"], "earl-grey mocha"),
                                ((Num("price") > 5) & (Tag("name") != "mocha"), "sencha"),
                                ((Text("text") == "black tea") | (Text("text") % "cof*"), "earl-grey mocha"),
                                (Geo("place") == GeoRadius(0, 50, 200, "km"), "earl-grey"),
                                (Tag("sale").is_missing(), "earl-grey mocha")):
        assert names(FilterQuery(condition, ["name"], sort_by="price")) == expected, condition
        assert index.query(CountQuery(condition)) == len(expected.split())
    assert names(VectorQuery([1, 0.1], "v", ["name"], num_results=2)) == "sencha earl-grey"
    assert names(VectorQuery([1, 0.1], "v", ["name"], Num("price") < 9)) == "earl-grey mocha"
    assert names(VectorRangeQuery([0, 1], "v", ["name"], distance_threshold=0.5)) == "mocha earl-grey"
    assert names(TextQuery("black teas", "text", filter_expression=Num("price") < 9, return_fields=["name"],
                           stopwords=None)) == "earl-grey mocha"
    assert names(AggregateHybridQuery("coffee", "text", [1, 0], "v", alpha=0.1, return_fields=["name"],
                                      stopwords=None)) == "mocha sencha earl-grey"
    for scorer in ("BM25", "BM25STD.NORM", "BM25STD.TANH", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE"):
        (found,) = index.query(TextQuery("coffee", "text", scorer, return_fields=["name"], stopwords=None))
        assert found["name"] == "mocha" and found["score"] > 0, scorer
    use_redis_py(index.client.ft(storage), storage)
    assert [len(page) for page in index.paginate(FilterQuery(return_fields=["name"]), page_size=2)] == [2, 1]
    assert [len(found) for found in index.batch_query([FilterQuery(Num("price") > n) for n in (5, 7)])] == [2, 1]
    index.delete(drop=True)
    assert not index.exists() and index.client.exists(*keys) == 0


def use_extensions():
    vectorizer = CustomVectorizer(lambda text, **_: [float("tea" in text), float("rain" in text), 0.1])
    cache = SemanticCache("cache", vectorizer=vectorizer, redis_url=URL, ttl=600)
    cache.store("how hot should tea be", "80 degrees")
    assert [hit["response"] for hit in cache.check("tea temperature")] == ["80 degrees"]
    assert cache.check("will it rain") == []
    # It compares its schema with FT.INFO.
    assert SemanticCache("cache", vectorizer=vectorizer, redis_url=URL).check("tea")

    history = MessageHistory("history", redis_url=URL)
    for number in range(3):
        history.add_message({"role": "user", "content": str(number)})
    assert history.get_recent(top_k=2, as_text=True) == ["1", "2"]

    routes = [Route(name="drinks", references=["tea", "iced tea"]), Route(name="weather", references=["rain"])]
    router = SemanticRouter("router", routes, vectorizer, redis_url=URL)
    assert router("more rain").name == "weather" and router("neither").name is None


use_index("hash", "flat")
use_index("json", "hnsw")
use_extensions()
