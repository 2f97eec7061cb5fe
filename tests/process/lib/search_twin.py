"""Random documents and queries, with their answers worked out in the obvious way. A query is its
text and a function that gives a document's score, or None if it does not match."""

import json
import math
import struct

STEMS = {"run": "run", "running": "run", "runs": "run", "fox": "fox", "foxes": "fox", "rain": "rain",
         "strasse": "strass", "σοφοσ": "σοφοσ"}
WORDS = ("run", "Running", "runs", "fox", "FOXES", "rain", "Straße", "σοφος")
TAGS = ("red", "Red", "reddish", "dark red", "a-b", "É")
WEIGHTS = {"title": 3, "body": 1}
FIELDS = {"tags": "TAG INDEXMISSING", "n": "NUMERIC SORTABLE", "kind": "TAG", "place": "GEO",
          "title": "TEXT WEIGHT 3", "body": "TEXT",
          "v": "VECTOR HNSW 6 TYPE FLOAT32 DIM 3 DISTANCE_METRIC L2"}


def blob(vector):
    return struct.pack(f"<{len(vector)}f", *vector)


def create_command(storage):
    path = "$." if storage == "json" else ""
    schema = " ".join(f"{path}{name} AS {name} {kind}" for name, kind in FIELDS.items())
    return f"ft.create {storage} ON {storage} PREFIX 1 {storage}: SCHEMA {schema}".split()


def set_command(storage, key, name, value):
    if storage == "json":
        return "json.set", key, f"$.{name}", json.dumps(value)
    return "hset", key, name, blob(value) if name == "v" else ",".join(value) if name == "tags" else value


def draw_value(draw, name):
    if name in WEIGHTS:
        return " ".join(draw.choices(WORDS + ("the",), k=draw.randint(1, 6)))
    return {"tags": draw.sample(TAGS, 2), "n": draw.randint(-20, 20) / 4, "kind": draw.choice("xyz"),
            "place": f"{draw.randint(-3, 3)},{draw.randint(50, 55)}",
            "v": [draw.randint(-9, 9) for _ in range(3)]}[name]


def words_of(document, field):
    return [word for word in document.get(field, "").casefold().split() if word != "the"]


def squared_distance(document, vector):
    return sum((a - b) ** 2 for a, b in zip(document["v"], vector))


def kilometres(place, other):
    def on_sphere(text):
        longitude, latitude = (math.radians(float(part)) for part in text.split(","))
        return (math.cos(latitude) * math.cos(longitude), math.cos(latitude) * math.sin(longitude),
                math.sin(latitude))
    return 2 * 6372.797560856 * math.asin(math.dist(on_sphere(place), on_sphere(other)) / 2)


def test(holds):
    return lambda document: 0 if holds(document) else None


def negated(part):
    """Two negations cancel, so that the score comes back."""
    opposite = test(lambda document: part(document) is None)
    opposite.negates = part
    return getattr(part, "negates", opposite)


def joined(needed, *parts):
    """`needed` is any or all."""
    def score(document):
        scores = [part(document) for part in parts]
        return sum(filter(None, scores)) if needed(one is not None for one in scores) else None
    return score


class Queries:
    """Their parameter $v is `vector`."""

    def __init__(self, draw, documents):
        self.draw, self.documents, self.vector = draw, list(documents), draw_value(draw, "v")

    def bm25(self, fields, accepts):
        def frequency(document):
            return sum(WEIGHTS[field] for field in fields for word in words_of(document, field) if accepts(word))

        def length(document):
            return sum(len(words_of(document, field)) for field in WEIGHTS)

        having, words = sum(frequency(d) > 0 for d in self.documents), sum(map(length, self.documents))
        idf = math.log(1 + (len(self.documents) - having + 0.5) / (having + 0.5))

        def score(document):
            if not (f := frequency(document)):
                return None
            return idf * f * 2.2 / (f + 1.2 * (0.25 + 0.75 * length(document) * len(self.documents) / words))
        return score

    def text(self):
        scope, fields = self.draw.choice((("", WEIGHTS), ("@title:", ["title"]), ("@body:", ["body"])))
        typed = self.draw.choice(WORDS)
        word, following = typed.casefold(), self.draw.choice(list(STEMS))
        form = self.draw.randrange(4)
        if form == 0:
            return f"{scope}{word[:2]}*", self.bm25(fields, lambda w: w.startswith(word[:2]))
        if form == 1:
            return f"{scope}*{word[-2:]}", self.bm25(fields, lambda w: w.endswith(word[-2:]))
        if form == 2:
            adjacent = test(lambda d: any(f" {word} {following} " in f" {' '.join(words_of(d, f))} " for f in fields))
            return f'{scope}"{typed} {following}"', joined(
                all, adjacent, self.bm25(fields, word.__eq__), self.bm25(fields, following.__eq__))
        forms = [self.bm25(fields, form.__eq__) for form in {word, STEMS[word]}]
        return scope + typed, joined(any, *forms, self.bm25(fields, lambda w: w != STEMS[w] == STEMS[word]))

    def filter(self):
        tag, low = self.draw.choice(TAGS), draw_value(self.draw, "n")
        place, radius = draw_value(self.draw, "place"), self.draw.choice((10, 120, 300))
        escaped = tag.replace("-", "\\-")

        def tags(document):
            return [one.casefold() for one in document.get("tags", ())]

        text, holds = self.draw.choice((
            (f"@tags:{{{escaped}}}", lambda d: tag.casefold() in tags(d)),
            ("@tags:{red* | é}", lambda d: any(t.startswith("red") or t == "é" for t in tags(d))),
            ("ismissing(@tags)", lambda d: "tags" not in d),
            (f"@n:[{low} ({low + 4}]", lambda d: low <= d.get("n", math.nan) < low + 4),
            (f"@place:[{place.replace(',', ' ')} {radius} km]",
             lambda d: "place" in d and kilometres(d["place"], place) <= radius),
            (f"@v:[VECTOR_RANGE {radius} $v]", lambda d: "v" in d and squared_distance(d, self.vector) <= radius)))
        return text, test(holds)

    def query(self, depth):
        if depth == 0:
            return self.draw.choice((self.text, self.filter))()
        (left, a), (right, b) = self.query(depth - 1), self.query(self.draw.randrange(depth))
        return self.draw.choice((
            (f"({left} {right})", joined(all, a, b)), (f"({left} | {right})", joined(any, a, b)),
            (f"({left} ~{right})", joined(all, a, lambda d: b(d) or 0)),
            (f"-({left})", negated(a))))
