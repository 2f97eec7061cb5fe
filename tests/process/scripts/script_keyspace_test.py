"""Scripts over the whole keyspace and over very many keys, and the server's commands in scripts: on
one node and on several, with the same replies as a real Redis."""

import threading

from kindred import (SLOWNESS, Client, Cluster, RedisServer, ReplyError, free_port, run,
                     wait_until)

OPTIONS = () if SLOWNESS == 1 else ("--request-timeout-ms", 10_000, "--suspect-after-ms", 10_000,
                                    "--vnodes", 64)
MANY = 100_000 if SLOWNESS == 1 else 10_000

SCAN_AND_DELETE = """
    local cursor, deleted = '0', 0
    repeat
        local page = redis.call('scan', cursor, 'match', ARGV[1])
        cursor = page[1]
        for _, key in ipairs(page[2]) do deleted = deleted + redis.call('del', key) end
    until cursor == '0'
    return deleted"""
SCAN_AND_SUM = """
    local cursor, sum = '0', 0
    repeat
        local page = redis.call('scan', cursor)
        cursor = page[1]
        for _, key in ipairs(page[2]) do sum = sum + redis.call('get', key) end
    until cursor == '0'
    return sum"""
FOLLOW_CHAIN = """
    local key, links = ARGV[1], 0
    while true do
        key = redis.call('get', key)
        if not key then return links end
        links = links + 1
    end"""

# Each script begins with these keys: old:0 to old:699 in database 0, and `other` in database 1.
PRELUDE = """
    local call = redis.call
    local function keys(pattern) local all = call('keys', pattern) table.sort(all) return all end
    local function scan(...)
        local cursor, all = '0', {}
        repeat
            local page = call('scan', cursor, ...)
            cursor = page[1]
            for _, key in ipairs(page[2]) do all[#all + 1] = key end
        until cursor == '0'
        table.sort(all)
        return all
    end
    """
SCRIPTS = [
    "call('set', 'a', 1) return {keys('a'), scan('match', 'a'), call('dbsize')}",
    "call('del', 'old:1', 'old:1') call('rename', 'old:10', 'new') "
    "return {keys('old:1?'), keys('old:1'), keys('n*'), call('dbsize'), #scan('count', 7)}",
    "local before = call('dbsize') call('mset', 'a', 1, 'a', 2, 'old:3', 3) "
    "call('pexpireat', 'old:4', 1) call('incr', 'b') return {before, call('dbsize')}",
    "local n = 0 while true do local all = call('keys', 'old:1*') if #all == 0 then return n end "
    "n = n + call('del', all[1]) end",
    "local n = 0 while call('dbsize') > 0 do n = n + call('del', call('randomkey')) end "
    "return {n, call('randomkey')}",
    "call('flushdb') local none = {call('dbsize'), keys('*'), call('get', 'old:5')} "
    "call('set', 'a', 1) return {none, keys('*'), call('randomkey'), scan('type', 'string')}",
    "call('set', 'a', 1) call('flushall', 'async') call('select', 1) call('set', 'b', 1) "
    "return keys('*')",
    "call('select', 1) call('set', 'a', 1) local there = keys('*') call('select', 0) "
    "return {there, keys('a'), call('dbsize'), scan('type', 'list')}",
    "call('set', 'other', 'here', 'pxat', 99999999999999) call('swapdb', 0, 1) "
    "local here = {keys('*'), call('get', 'other')} call('select', 1) "
    "return {here, call('dbsize'), call('get', 'other'), call('pexpiretime', 'other')}",
    "return {call('move', 'old:1', 1), call('move', 'none', 1), call('copy', 'old:2', 'c', 'db', 1),"
    " keys('old:1'), call('dbsize'), redis.pcall('move', 'old:2', 0).err}",
    "local n = {} for i = 0, 30 do call('set', 'old:' .. i .. 'x', 1) "
    "n[#n + 1] = #keys('old:' .. i .. '*') + #scan('match', '*' .. i) end return n",
    "local all = {} for _, p in ipairs({'old:1?', 'old:1', 'old:[12]', 'o*:69?', '*:5', 'old\\\\:7', '', "
    "'old:1?*', 'none*', 'old:70'}) do all[#all + 1] = {keys(p), scan('match', p)} "
    "call('del', 'old:12') call('set', 'none', 1) end return all",
    "local i = 1 while #keys('old:' .. i .. '?') == 10 do i = i + 1 end return i",
    "local n = 0 for i = 1, 4100 do n = n + #call('keys', 'old:' .. i .. '*') end return n",
    "call('set', 'a', 1) call('del', 'old:1') "
    "return {call('memory', 'usage', 'a') > 0, call('memory', 'usage', 'old:1')}",
    "local i = 0 repeat i = i + 1 call('set', i, i) until call('dbsize') >= 750 return i",
    "return #call('scan', 0, 'count', 100000)[2]",
    "call('flushall') error('the flush stays')",
    "return {redis.pcall('flushall', 'x').err, redis.pcall('swapdb', 0, 99).err, "
    "redis.pcall('scan', 'x').err, redis.pcall('ping', 1, 2).err, redis.pcall('memory', 'x').err, "
    "redis.pcall('config', 'get', 'port').err, redis.pcall('cluster', 'keyslot', 'a').err}",
    "return {call('info', 'server'):match('redis_mode:%a+'), call('command', 'getkeys', 'get', 'k'),"
    " call('pubsub', 'numsub', 'c'), call('slowlog', 'reset'), call('slowlog', 'len'), "
    "call('object', 'encoding', 'old:1'), call('memory', 'usage', 'none'), call('lastsave') > 0}",
]


def start(directory, nodes):
    return Cluster(directory, nodes, OPTIONS).start()


def set_all(client, pairs):
    pairs = list(pairs)
    for first in range(0, len(pairs), 1000):
        replies = client.pipeline([("set", *pair) for pair in pairs[first:first + 1000]])
        assert set(replies) == {"OK"}, set(replies)


def outcome(client, commands):
    """The last reply, and the keys that are left."""
    client.pipeline([("flushall",), ("select", 1), ("set", "other", "there"), ("select", 0)])
    set_all(client, ((f"old:{i}", i) for i in range(700)))
    reply = client.pipeline(commands)[-1]
    _, there, _, here = client.pipeline([("select", 1), ("keys", "*"), ("select", 0), ("keys", "*")])
    return "an error" if isinstance(reply, ReplyError) else reply, sorted(here), sorted(there)


def compare_with_redis(directory, nodes):
    redis = RedisServer(f"{directory}/redis", free_port()).start().wait_ready()
    cases = [[("eval", PRELUDE + script, 0)] for script in SCRIPTS]
    cases += [[("eval", PRELUDE + script, 1, "a")] for script in SCRIPTS[:2] + SCRIPTS[-1:]]
    sees = ("eval", PRELUDE + "return {keys('?'), keys('old:1'), call('dbsize')}", 0)
    cases.append([("multi",), ("set", "a", 1), ("del", "old:1"), sees, ("dbsize",),
                  ("eval", "return redis.call('flushdb')", 0), ("get", "a"), ("set", "b", 1), sees,
                  ("keys", "*"), ("randomkey",), ("exec",)])
    cases.append([("multi",), *[("eval", f"return redis.call('get', 'old:{i}')", 0)
                                for i in range(200)], ("exec",)])
    cases.append([("eval_ro", "return redis.call('flushall')", 0)])
    with redis.client() as theirs, start(directory, nodes)[-1].client(timeout=60.0) as ours:
        for commands in cases:
            expected, found = outcome(theirs, commands), outcome(ours, commands)
            assert found == expected, (str(commands).replace(repr(PRELUDE)[1:-1], "")[:500],
                                       found[0], expected[0])


def test_one_node_answers_like_redis(directory):
    compare_with_redis(directory, 1)


def test_three_nodes_answer_like_redis(directory):
    compare_with_redis(directory, 3)


def test_a_swap_carries_large_collections(directory):
    fill = """
        for i = 1, 600 do
            redis.call('select', 0)
            redis.call('hset', 'both', i, i) redis.call('rpush', 'list', i)
            redis.call('xadd', 'log', i .. '-0', 'f', i)
            redis.call('select', 1)
            redis.call('zadd', 'both', i, i) redis.call('sadd', 'set', 'm' .. i)
        end
        redis.call('set', 'list', 'text') redis.call('pexpireat', 'set', 99999999999999)"""
    swap = " redis.call('swapdb', 0, 1) "
    steps = (fill, swap, swap + "redis.call('rpush', 'list', 'last')" + swap, swap,
             "redis.call('flushall')" + fill + swap)
    reads = {"hash": ("hvals",), "list": ("lrange", 0, -1), "stream": ("xrange", "-", "+"),
             "zset": ("zrange", 0, -1), "set": ("sort", "alpha"), "string": ("get",)}

    def contents(client):
        for db in (1, 0):
            client("select", db)
            for key in sorted(client("keys", "*")):
                command, *more = reads[client("type", key)]
                value = client(command, key, *more)
                yield db, key, client("pexpiretime", key), value if more else sorted(value)

    redis = RedisServer(f"{directory}/redis", free_port()).start().wait_ready()
    with redis.client() as theirs, start(directory, 3)[-1].client(timeout=60.0) as ours:
        for script in steps:
            assert ours("eval", script, 0) == theirs("eval", script, 0)
            assert list(contents(ours)) == list(contents(theirs)), script


def scan_many(directory, nodes):
    cluster = start(directory, nodes)
    with cluster[0].client(timeout=120.0) as client:
        set_all(client, [("stays", 0)] + [(f"key:{i}", i) for i in range(MANY)])
        assert client("eval", SCAN_AND_SUM, 0) == MANY * (MANY - 1) // 2
        assert client("eval", SCAN_AND_DELETE, 0, "key:*") == MANY
        assert client("keys", "*") == [b"stays"]
    for server in cluster:
        with server.client() as client:
            assert client("dbsize") == 1


def test_a_scan_loop_over_many_keys_on_one_node(directory):
    scan_many(directory, 1)


def test_a_scan_loop_over_many_keys_on_three_nodes(directory):
    scan_many(directory, 3)


def test_many_keys_of_one_slot(directory):
    count = MANY // 4
    with start(directory, 3)[0].client(timeout=120.0) as client:
        fill = "for i = 1, ARGV[1] do redis.call('set', '{tag}' .. i, i) end"
        client("eval", fill, 0, count)
        assert client("dbsize") == count
        assert client("eval", SCAN_AND_DELETE, 0, "*") == count
        assert client("dbsize") == 0


def test_a_chain_of_keys_is_followed_to_its_end(directory):
    # Of four nodes none holds all keys, and each link that it lacks costs a run.
    for nodes, links in (1, MANY // 5), (3, MANY // 20), (4, 300):
        cluster = Cluster(directory, nodes, OPTIONS)
        for server in cluster:
            server.directory += f"-of-{nodes}"
        with cluster.start()[0].client(timeout=120.0) as client:
            set_all(client, ((f"link:{i}", f"link:{i + 1}") for i in range(links)))
            assert client("eval", FOLLOW_CHAIN, 0, "link:0") == links
        cluster.stop()


def test_every_command_without_the_noscript_flag_can_be_called(directory):
    server = start(directory, 1)[0]
    own = {b"with", b"consistency", b"siblings"}
    for port in server.port, server.cluster_port:
        with Client(port) as client:
            rows = [each for row in client("command") for each in row[9] or [row]]
            assert len(rows) > 200
            for name, arity, flags, *_ in rows:
                words = name.split(b"|")
                words += [b"1"] * (abs(arity) - len(words))
                script = "local r = redis.pcall(unpack(ARGV)) return type(r) == 'table' and r.err"
                error = client("eval", script, 0, *words) or b""
                is_refused = b"not allowed from script" in error
                assert is_refused == ("noscript" in flags or name in own), (name, error)


def test_at_the_cluster_port_a_script_sees_the_keys_of_its_node(directory):
    cluster = start(directory, 3)
    with cluster[0].client() as client:
        set_all(client, ((f"key:{i}", i) for i in range(300)))
    for server in cluster:
        with Client(server.cluster_port) as client:
            script = "return {redis.call('dbsize'), #redis.call('keys', '*')}"
            assert client("eval", script, 0) == [client("dbsize")] * 2
    with Client(cluster[0].cluster_port) as client:
        script = ("redis.call('set', KEYS[1], 1) local slot = redis.call('cluster', 'keyslot', 'foo') "
                  "return {slot, redis.call('cluster', 'countkeysinslot', slot), "
                  "redis.call('cluster', 'getkeysinslot', slot, 5)}")
        assert client("eval", script, 1, "{foo}a") == [12182, 1, [b"{foo}a"]]


def test_on_one_node_a_slow_script_ends_although_its_keys_keep_changing(directory):
    server = start(directory, 1)[0]
    done, increments = threading.Event(), []
    script = """
        local sum = 0
        for _, key in ipairs(redis.call('keys', 'n:*')) do sum = sum + redis.call('getset', key, 0) end
        for i = 1, 3e6 do end
        return sum"""

    def increment():
        with server.client(timeout=60.0) as client:
            while not done.is_set():
                increments.append(client("incr", f"n:{len(increments) % 1000}"))

    with server.client(timeout=60.0) as client:
        set_all(client, ((f"n:{i}", 0) for i in range(1000)))
        thread = threading.Thread(target=increment)
        thread.start()
        try:
            taken = sum(client("eval", script, 0) for _ in range(2))
        finally:
            done.set()
            thread.join()
        assert taken + client("eval", script, 0) == len(increments)


def test_a_script_that_wants_keys_without_end_can_be_killed(directory):
    server = start(directory, 1)[0]
    replies = []

    def never_end():
        with server.client(timeout=60.0) as client:
            script = "for i = 1, 1e15 do redis.call('set', i, i) for j = 1, 1000 do end end"
            replies.extend(client.pipeline([("eval", script, 0)]))

    thread = threading.Thread(target=never_end)
    thread.start()
    with server.client() as client:
        wait_until(lambda: client.pipeline([("script", "kill")]) == ["OK"], what="it is killed")
        thread.join()
        assert "killed" in str(replies[0]), replies
        assert client("dbsize") == 0


if __name__ == "__main__":
    run(globals())
