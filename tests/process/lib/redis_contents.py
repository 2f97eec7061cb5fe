"""All that a server holds, in a form that is equal for a Redis and a Kindred with the same data."""

DATABASES = 16


def pairs(flat):
    return dict(zip(flat[::2], flat[1::2]))


def group_of(flat, consumer_times):
    group = pairs(flat)
    consumers = {one[b"name"]: (one[b"pending"], consumer_times and one[b"seen-time"])
                 for one in map(pairs, group[b"consumers"])}
    return (group[b"name"], group[b"last-delivered-id"], group[b"entries-read"], group[b"pending"],
            consumers)


def stream_of(client, key, consumer_times):
    stream = pairs(client("xinfo", "stream", key, "full", "count", 0))
    names = (b"last-generated-id", b"max-deleted-entry-id", b"entries-added", b"entries")
    return ([stream[name] for name in names],
            [group_of(group, consumer_times) for group in stream[b"groups"]])


def value_of(client, key, consumer_times):
    return {
        "string": lambda: client("get", key),
        "list": lambda: client("lrange", key, 0, -1),
        "set": lambda: set(client("smembers", key)),
        "hash": lambda: pairs(client("hgetall", key)),
        "zset": lambda: {member: float(score) for member, score
                         in pairs(client("zrange", key, 0, -1, "withscores")).items()},
        "stream": lambda: stream_of(client, key, consumer_times),
    }[client("type", key)]()


def contents(server, consumer_times=True):
    """An AOF does not record when consumers were seen."""
    with server.client(timeout=60.0) as client:
        held = {"functions": {pairs(library)[b"library_code"]
                              for library in client("function", "list", "withcode")}}
        for database in range(DATABASES):
            client("select", database)
            for key in client("keys", "*"):
                held[database, key] = (client("pexpiretime", key),
                                       value_of(client, key, consumer_times))
        return held


def check_same_contents(server, redis, consumer_times=True):
    got, wanted = contents(server, consumer_times), contents(redis, consumer_times)
    different = [(key, str(got.get(key))[:300], str(wanted.get(key))[:300])
                 for key in {*got, *wanted} if got.get(key) != wanted.get(key)]
    assert not different, different[:5]
