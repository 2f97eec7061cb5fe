"""The version of Redis that a node reports, and what clients use because of it."""

import contextlib

from kindred import Cluster, Server, free_port, info, run, run_binary, wait_until

LIBRARY = """#!lua name=versions
local version = redis.REDIS_VERSION
redis.register_function('loaded_under', function() return version end)"""


def check_version(server, text, number):
    with server.client() as client:
        assert info(server, "server")["redis_version"] == text.decode()
        assert client("lolwut") == b"Redis ver. %s\n" % text
        assert client("eval", "return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}", 0) == [text, number]
        assert client("fcall", "loaded_under", 0) == client("hello", 3)[b"version"] == text


def test_the_setting_changes_the_version_everywhere(directory):
    server = Server(f"{directory}/node", free_port())
    server.start().wait_ready()
    server.client()("function", "load", LIBRARY)
    check_version(server, b"7.4.0", 0x070400)
    for setting, text, number in (("7.2.4", b"7.2.4", 0x070204), ("8.10", b"8.10.0", 0x080a00)):
        server.stop()
        server.start("--redis-version", setting).wait_ready()
        check_version(server, text, number)


def test_a_version_that_clients_could_not_parse_is_refused(directory):
    for text in ("7", "7.", "7..1", "7.4.0.1", "7.256", "7.-1", "7.4-rc1"):
        code, _, errors = run_binary("server", "--port", free_port(), "--dir", directory, "--redis-version", text)
        assert code != 0 and "must be a version" in errors, (text, errors)


def test_a_field_that_redis_om_lets_expire_leaves_the_cache_of_jedis(directory):
    cluster = Cluster(directory, 2).start()
    model, cache = (server.client() for server in cluster)
    assert model("httl", "login", "fields", 2, "user", "token") == [-2, -2]
    model("hset", "login", "user", "ann", "token", "t")
    assert cache("hello", 3)[b"server"] == b"redis"
    cache("client", "tracking", "on")
    assert model("hpexpire", "login", 300, "fields", 1, "token") == [1]
    while (cached := cache("hgetall", "login")) == {b"user": b"ann", b"token": b"t"}:
        assert cache.read() == [b"invalidate", [b"login"]]
    assert cached == {b"user": b"ann"}


def test_info_and_scripts_have_what_came_with_7_4(directory):
    server = Server(f"{directory}/node", free_port(), "--client-query-buffer-limit", "1mb",
                    "--client-output-buffer-limit", "normal 1mb 0 0")
    server.start().wait_ready()
    client = server.client()
    assert client("eval", "return redis.call('waitaof', 0, 0, 0)", 0) == client("waitaof", 0, 0, 0)
    for command, watching in ((("watch", "a", "b"), "1"), (("unwatch",), "0")):
        client(*command)
        assert info(server, "clients")["watching_clients"] == watching

    def disconnections():
        return [info(server, "stats")[f"client_{kind}_buffer_limit_disconnections"] for kind in ("query", "output")]

    client("setrange", "large", 2 << 20, "x")
    for command, counts in ((("echo", "x" * (2 << 20)), ["1", "0"]), (("get", "large"), ["1", "1"])):
        with contextlib.suppress(ConnectionError), server.client() as greedy:
            greedy(*command)
        wait_until(lambda: disconnections() == counts)


if __name__ == "__main__":
    run(globals())
