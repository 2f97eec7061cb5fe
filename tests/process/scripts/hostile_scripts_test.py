"""Scripts that overflow, recurse, allocate or compute without a bound get an error or can be killed.
The node stays up, serves other clients meanwhile, and keeps nothing of one call for the next."""

import time

from kindred import SLOWNESS, Cluster, ReplyError, check_time, run, wait_until

MANY_REFERENCES = "local s, t = ('x'):rep(2^20), {} for i = 1, 2500 do t[i] = s end "


def one_node(directory):
    return Cluster(directory, 1).start()[0]


def reply_to(client, *command):
    return client.pipeline([command])[0]


def assert_error(reply, part):
    assert isinstance(reply, ReplyError) and part in str(reply), (part, str(reply)[:200])


def peak_megabytes(server):
    with open(f"/proc/{server.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) // 1024


def test_no_node_crashes(directory):
    cluster = Cluster(directory).start()
    errors = {
        "return {unpack({1,2,3},0,2147483647)}": "too many results to unpack",
        "getmetatable(newproxy(true)).__gc = error": "nonexistent global variable 'newproxy'",
        "return string.match(('a'):rep(300000), ('a?'):rep(300000))": "pattern too complex",
        "cjson.decode_max_depth(1e9) cjson.decode(('['):rep(1e6))": "too many nested",
        "return loadstring(string.dump(function() end))()": "attempt to call a nil value",
    }
    for server in cluster:
        with server.client() as client:
            for keys in ((0,), (1, "k")):
                for script, error in errors.items():
                    assert_error(reply_to(client, "eval", script, *keys), error)
                assert client("eval", "return bit.tohex(255,2^31)", *keys) == b"000000FF"
    assert all(server.answers() for server in cluster)


def test_a_reply_that_contains_itself_ends_in_an_error(directory):
    with one_node(directory).client() as client:
        client.send("eval", "local t = {} t[1] = t return t", 0)
        while (line := client.file.readline()) == b"*1\r\n":
            pass
        assert line == b"-ERR reached lua stack limit\r\n", line
        assert client("ping") == "PONG"


def test_others_are_served_and_the_script_can_be_killed(directory):
    server = one_node(directory)
    spin = "local function spin() while true do end end "
    for script, *arguments in (
            ("for i = 1, 100 do string.match(ARGV[1],'(.*)=(.*)') end", "x" * 40_000),
            ("while true do ARGV[1]:find(ARGV[2], 1, true) end", "a" * 2_000_000,
             "a" * 1_000_000 + "b"),
            ("while true do local _ = ARGV[1] < ARGV[2] end", "\0" * 500_000, "\0" * 500_001),
            ("while true do local _ = ARGV[1]:upper() end", "x" * 5_000_000),
            ("table.insert({}, -2^31, 1)",),
            (spin + "while true do xpcall(spin, spin) end",),
            (spin + "while true do coroutine.resume(coroutine.create(spin)) end",),
            (("x = " + "a and " * 50_000 + "a ") * 20,)):  # compiles in quadratic time
        with server.client() as slow:
            slow.send("eval", script, 1, "k", *arguments)
            assert_serves_until_killed(server, script[:80])
            assert_error(slow.read(), "Script killed by user")
            assert slow("ping") == "PONG"


def assert_serves_until_killed(server, what):
    def is_killed():
        # Connections are dealt to all loops, so some share the script's.
        for _ in range(8):
            began = time.monotonic()
            with server.client() as other:
                assert other("ping") == "PONG"
            check_time(time.monotonic() - began, SLOWNESS, f"a PING beside {what}")
        with server.client() as other:
            return reply_to(other, "script", "kill") == "OK"

    wait_until(is_killed, what=f"{what} can be killed")


def test_a_slow_match_gives_its_result(directory):
    with one_node(directory).client() as client:
        script = "return {string.match(ARGV[1], '(.*)=(.*)')}"
        assert client("eval", script, 0, "x" * 3000) == []
        assert client("eval", script, 0, "k=" + "x" * 400_000) == [b"k", b"x" * 400_000]


def test_a_library_that_does_not_end_is_refused(directory):
    code = "#!lua name=slow\nlocal _ = ('a'):rep(60):find(('a*'):rep(30) .. 'b')"
    with one_node(directory).client() as client:
        assert_error(reply_to(client, "function", "load", code), "FUNCTION LOAD timeout")


def test_encoders_and_replies_stop_at_the_memory_limit(directory):
    server = one_node(directory)
    with server.client(timeout=30.0) as client:
        for script in ("return cjson.encode(t)", "return cmsgpack.pack(t)", "return t",
                       "t = {} for i = 1, 5 do t[i] = t end return cmsgpack.pack(t)",
                       "t = {} for i = 1, 5 do t[i] = t end return t",
                       "return struct.pack(('c0'):rep(2500), unpack(t))",
                       "return redis.call('mset', unpack(t))"):
            assert_error(reply_to(client, "eval", MANY_REFERENCES + script, 0), "not enough memory")
        assert client("eval", "return 1", 0) == 1
    if SLOWNESS == 1:  # sanitizers keep freed memory
        assert peak_megabytes(server) < 1500, peak_megabytes(server)


def test_many_large_scripts_run_and_are_flushed(directory):
    with one_node(directory).client() as client:
        for number in range(3000):
            assert client("eval", f"return #'{number:05}{'x' * 100_000}'", 0) == 100_005
        assert client("script", "flush") == "OK"
        assert b"used_memory_scripts_eval:0\r\n" in client("info", "memory")
        assert client("eval", "return #('x'):rep(200 * 2^20)", 0) == 200 << 20


def test_a_function_does_not_get_the_keys_of_a_script(directory):
    code = ("#!lua name=typo\n"
            "redis.register_function('f', function(keys) return redis.call('set', KEYS[1], 1) end)")
    with one_node(directory).client() as client:
        client("function", "load", code)
        client("eval", "return redis.call('set', KEYS[1], 'mine')", 1, "other")
        assert_error(reply_to(client, "fcall", "f", 1, "own"), "nonexistent global variable 'KEYS'")
        assert client("mget", "other", "own") == [b"mine", None]


def test_numbers_are_stored_as_redis_stores_them(directory):
    with one_node(directory).client() as client:
        client("eval", "redis.call('set', 'k', 19.99)", 0)
        assert client("get", "k") == b"19.99"


if __name__ == "__main__":
    run(globals())
