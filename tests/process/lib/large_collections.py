"""Large collections of all types for the process tests: fill them, and check that they are whole."""

from kindred import ReplyError, info

# Tiny pages make trees of many levels from few elements.
OPTIONS = ("--vnodes", 64, "--request-timeout-ms", 20_000, "--collection-page-bytes", 64)
TYPES = ("hash", "set", "list", "zset", "stream")
PORTION = 200


def element(number):
    return b"element:%d" % number


def fill(client, kind, key, end, begin=0):
    """Adds the elements with these numbers."""
    for first in range(begin, end, PORTION):
        numbers = range(first, min(first + PORTION, end))
        if kind == "stream":
            commands = [("xadd", key, number + 1, "f", element(number)) for number in numbers]
        else:
            name, words_of = {"hash": ("hset", lambda n: (element(n), n)),
                              "set": ("sadd", lambda n: (element(n),)),
                              "list": ("rpush", lambda n: (element(n),)),
                              "zset": ("zadd", lambda n: (n, element(n)))}[kind]
            commands = [(name, key, *(word for n in numbers for word in words_of(n)))]
        errors = [reply for reply in client.pipeline(commands) if isinstance(reply, ReplyError)]
        assert not errors, errors[0]


def is_whole(client, kind, key, size, *level):
    """It has what fill() has added up to `size`. `level` goes before the command."""
    wanted = [element(number) for number in range(size)]
    if kind == "hash":
        words = client(*level, "hgetall", key)
        return dict(zip(words[::2], words[1::2])) == {e: b"%d" % n for n, e in enumerate(wanted)}
    if kind == "set":
        return sorted(client(*level, "smembers", key)) == sorted(wanted)
    if kind == "stream":
        return [words[1] for _, words in client(*level, "xrange", key, "-", "+")] == wanted
    return client(*level, {"list": "lrange", "zset": "zrange"}[kind], key, 0, -1) == wanted


def pages_of(client, key):
    return int(client("debug", "object", key).rpartition(" pages:")[2])


def reaped_pages(servers):
    """Since they were started."""
    return sum(int(info(server, "kindred")["reaped_pages"]) for server in servers)


def error_of(client, *command):
    """Empty if there is none."""
    (reply,) = client.pipeline([command])
    return str(reply) if isinstance(reply, ReplyError) else ""
