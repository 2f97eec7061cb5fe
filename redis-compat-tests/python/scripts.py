"""EVAL, EVALSHA and SCRIPT: what scripts may do, what they answer, and what libraries do with them."""

import threading

import redis

from compat import case, connect, equal, eventually, key, main, raw, refused

r = connect()


def says(script, *arguments, keys=()):
    """The reply as redis-py has it, or the error's text."""
    try:
        return r.eval(script, len(keys), *keys, *arguments)
    except redis.ResponseError as error:
        return f"(error) {error}"


@case("values of Lua as replies")
def replies():
    for script in ["return 1", "return 3.99", "return 'text'", "return true", "return false", "",
                   "return nil", "return {1, 2, {3, 'four'}}", "return {1, nil, 3}", "return {}",
                   "return {ok = 'fine'}", "return {err = 'WRONG thing'}", "return {a = 1}",
                   "return redis.status_reply('x')", "return redis.error_reply('MY error')",
                   "return redis.error_reply('word')", "return -0.5", "return '\\0\\255'"]:
        answer = says(script)
        equal(answer, EXPECTED[script])


EXPECTED = {
    "return 1": 1, "return 3.99": 3, "return 'text'": b"text", "return true": 1,
    "return false": None, "": None, "return nil": None,
    "return {1, 2, {3, 'four'}}": [1, 2, [3, b"four"]], "return {1, nil, 3}": [1], "return {}": [],
    "return {ok = 'fine'}": b"fine", "return {err = 'WRONG thing'}": "(error) WRONG thing",
    "return {a = 1}": [], "return redis.status_reply('x')": b"x",
    "return redis.error_reply('MY error')": "(error) MY error",
    "return redis.error_reply('word')": "(error) word", "return -0.5": 0,
    "return '\\0\\255'": b"\0\xff",
}


@case("replies of Redis as values of Lua")
def values():
    k = key("v")
    script = """
        local seen = {}
        local function see(value) seen[#seen + 1] = type(value) == 'table' and
            (value.ok and 'ok ' .. value.ok or value.err and 'err ' .. value.err or 'list ' .. #value)
            or tostring(value) end
        see(redis.call('set', KEYS[1], 5))
        see(redis.call('get', KEYS[1]))
        see(redis.call('get', KEYS[2]))
        see(redis.call('incr', KEYS[1]))
        see(redis.call('mget', KEYS[1], KEYS[2]))
        see(redis.call('set', KEYS[1], 'x', 'nx'))
        see(redis.pcall('incrby', KEYS[1], 'x'))
        see(redis.call('strlen', KEYS[1]))
        return seen"""
    equal(says(script, keys=[k, k + "2"]),
          [b"ok OK", b"5", b"false", b"6", b"list 2", b"false",
           b"err ERR value is not an integer or out of range", b"1"])


@case("an error ends the script, and what it did before stays")
def errors():
    k = key("e")
    answer = says("redis.call('set', KEYS[1], 'kept') return redis.call('incr', KEYS[1])", keys=[k])
    equal(answer.startswith("(error) value is not an integer or out of range script: "), True)
    equal(answer.endswith(", on @user_script:1."), True)
    equal(r.get(k), b"kept")
    refused("user_script:2: oh script: ", r.eval, "\nerror('oh')", 0)
    refused("Error compiling script (new function): user_script:1:", r.eval, "return (", 0)
    refused("Number of keys can't be greater than number of args", r.eval, "return 1", 2, "k")
    refused("Number of keys can't be negative", r.eval, "return 1", -1)
    refused("value is not an integer or out of range", r.eval, "return 1", "x")


@case("globals stay as they are")
def sandbox():
    for script in ["x = 1", "function f() end", "redis.call = nil", "string.len = 1"]:
        refused("Attempt to modify a readonly table", r.eval, script, 0)
    refused("Script attempted to access nonexistent global variable 'nothing'", r.eval,
            "return nothing", 0)
    for name in ["print", "dofile", "io", "require"]:
        refused("nonexistent global variable", r.eval, f"return {name}.x", 0)
    refused("user_script:1: ", r.eval, "return os.getenv('HOME')", 0)  # since 7.4 there is os.clock


@case("EVALSHA, and the scripts that are known")
def digests():
    script = f"return '{key('sha')}'"
    digest = raw(r, "SCRIPT", "LOAD", script).decode()
    equal(r.evalsha(digest, 0), key("sha").encode())
    equal(r.evalsha(digest.upper(), 0), key("sha").encode())
    equal(r.script_exists(digest, "0" * 40), [True, False])
    refused("No matching script. Please use EVAL.", r.evalsha, "0" * 40, 0)
    refused("No matching script. Please use EVAL.", r.evalsha, "short", 0)
    other = f"return '{key('eval')}'"
    r.eval(other, 0)
    equal(r.evalsha(redis.commands.core.Script(r, other).sha, 0), key("eval").encode())


@case("a loaded script is known at every node")
def spread():
    script = f"return '{key('spread')}'"
    digest = connect(0).script_load(script)
    for node in range(3):
        equal(connect(node).evalsha(digest, 0), key("spread").encode())


@case("scripts that only read")
def read_only():
    k = key("ro")
    r.set(k, 7)
    equal(raw(r, "EVAL_RO", "return redis.call('get', KEYS[1])", 1, k), b"7")
    answer = raw(r, "EVAL_RO", "return redis.call('set', KEYS[1], 8)", 1, k)
    equal("Write commands are not allowed from read-only scripts" in answer, True)
    equal(r.get(k), b"7")


@case("keys that the call does not declare")
def undeclared():
    prefix = key("u")
    script = """
        for i = 1, 20 do redis.call('set', ARGV[1] .. i, i) end
        local sum = 0
        for i = 1, 20 do sum = sum + redis.call('get', ARGV[1] .. i) end
        return sum"""
    equal(r.eval(script, 0, prefix), 210)
    equal(r.get(prefix + "20"), b"20")
    equal(r.eval("return #redis.call('keys', ARGV[1])", 0, prefix + "*"), 20)
    equal(r.eval("return redis.call('del', unpack(redis.call('keys', ARGV[1])))", 0, prefix + "*"),
          20)
    equal(r.exists(prefix + "1", prefix + "20"), 0)


@case("counting by scripts from many connections")
def counting():
    k = key("count")
    script = r.register_script(
        "local n = tonumber(redis.call('get', KEYS[1]) or 0) redis.call('set', KEYS[1], n + 1)")

    def count():
        client = connect()
        for _ in range(50):
            script(keys=[k], client=client)

    threads = [threading.Thread(target=count) for _ in range(6)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    equal(r.get(k), b"300")


@case("a pipeline of scripts keeps its order")
def pipeline():
    k = key("{p}")
    pipe = r.pipeline(transaction=False)
    for i in range(40):
        pipe.eval("return redis.call('append', KEYS[1], ARGV[1])", 1, k, i % 10)
        pipe.append(k, "x")
    pipe.get(k)
    equal(pipe.execute()[-1], "".join(f"{i % 10}x" for i in range(40)).encode())


@case("scripts within a transaction")
def transaction():
    k = key("{m}")
    pipe = r.pipeline(transaction=True)
    pipe.set(k, 1)
    pipe.eval("return redis.call('incrby', KEYS[1], ARGV[1])", 1, k, 5)
    pipe.eval("return 'no keys'", 0)
    pipe.get(k)
    equal(pipe.execute(), [True, 6, b"no keys", b"6"])


@case("a table that occurs several times is encoded each time")
def shared_tables():
    shared = "local s = ('x'):rep(2000) local a = {s} local b = {a, 1, a} local t = {b, a, b} "
    a = [b"x" * 2000]
    for value in ("t", "cjson.decode(cjson.encode(t))", "cmsgpack.unpack(cmsgpack.pack(t))"):
        equal(says(f"{shared} return {value}"), [[a, 1, a], a, [a, 1, a]])
    packed = b"\xc0"
    for _ in range(16):
        packed = b"\x92" + 2 * packed
    equal(says("local t = {} t[1], t[2] = t, t return cmsgpack.pack(t)") == packed, True)


@case("libraries: JSON, MessagePack, structs, bits")
def libraries():
    equal(says("return cjson.encode({a = {1, 2, cjson.null}, b = 'x'}) == '{\"a\":[1,2,null],\"b\":"
               "\"x\"}' or cjson.encode({a = {1, 2, cjson.null}, b = 'x'})") in
          (1, b'{"b":"x","a":[1,2,null]}'), True)
    equal(says("return cjson.decode('{\"a\": [1, 2.5, \"x\"]}').a[3]"), b"x")
    equal(says("return cmsgpack.pack({1, 'a', {true}, 300, -5, 0.25})"),
          b"\x96\x01\xa1a\x91\xc3\xcd\x01,\xfb\xca>\x80\x00\x00")
    equal(says("return cmsgpack.unpack(cmsgpack.pack({1, {2}}))"), [1, [2]])
    equal(says("return struct.pack('>HiBs', 1, -2, 3, 'ab')"), b"\0\1\xff\xff\xff\xfe\3ab\0")
    equal(says("return {struct.unpack('<hc0', '\\2\\0abc')}"), [b"ab", 5])
    equal(says("return {bit.bxor(5, 3), bit.lshift(1, 4), bit.tohex(255, 4)}"), [6, 16, b"00ff"])
    equal(says("return redis.sha1hex('abc')"), b"a9993e364706816aba3e25717850c26c9cd0d89d")


@case("redis-py's lock")
def lock():
    held = r.lock(key("lock"), timeout=20)
    equal(held.acquire(), True)
    equal(connect(1).lock(key("lock"), timeout=20).acquire(blocking=False), False)
    held.extend(5)
    held.reacquire()
    held.release()
    equal(r.exists(key("lock")), 0)


@case("an endless script is killed")
def killed():
    answers = []

    def run():
        answers.append(raw(connect(), "EVAL", "while true do end", 0))

    r.config_set("busy-reply-threshold", 50)
    thread = threading.Thread(target=run)
    thread.start()
    eventually(lambda: raw(r, "PING"), "(error) BUSY Redis is busy running a script. "
                                       "You can only call SCRIPT KILL or SHUTDOWN NOSAVE.")
    eventually(lambda: raw(connect(1), "SCRIPT", "KILL"), b"OK")
    thread.join(20)
    equal("Script killed by user with SCRIPT KILL" in answers[0], True)
    eventually(lambda: raw(r, "SCRIPT", "KILL"),
               "(error) NOTBUSY No scripts in execution right now.")


@case("an endless function is seen, and killed")
def function_killed():
    def running():
        return raw(r, "FUNCTION", "STATS")[1]

    raw(r, "FUNCTION", "LOAD", "REPLACE",
        "#!lua name=endless\nredis.register_function('spin', function() while true do end end)")
    r.config_set("busy-reply-threshold", 50)
    thread = threading.Thread(target=raw, args=(connect(), "fcall", "spin", 0, "fast"))
    thread.start()
    eventually(lambda: (running() or [])[:5],
               [b"name", b"spin", b"command", [b"fcall", b"spin", b"0", b"fast"], b"duration_ms"])
    equal(raw(r, "FUNCTION", "KILL"), b"OK")
    thread.join(20)
    equal(running(), None)
    raw(r, "FUNCTION", "DELETE", "endless")


main()
