"""Rows for scripts, transactions, the REST API, and what client libraries send by themselves."""

import hashlib
import shlex

from .row import Family, Row, rows

UNLOCK = 'if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) end'
RATE_LIMIT = """
    redis.call("zremrangebyrank", KEYS[1], 0, 0)
    local count = redis.call("zcard", KEYS[1])
    redis.call("zadd", KEYS[1], ARGV[1], ARGV[2])
    redis.call("expire", KEYS[1], 86400)
    return count"""
TAKE_JOB = """
    local id = redis.call("lpop", KEYS[1])
    local job = ARGV[1] .. id
    redis.call("hset", job, "state", "active", "data", cjson.encode({id = id, tries = 1}))
    local fields = redis.call("hgetall", job)
    redis.call("del", job)
    redis.call("rpush", KEYS[1], ARGV[2])
    return fields"""
READ_EACH = """
    local bytes = 0
    for i = 0, 99 do bytes = bytes + #redis.call("get", ARGV[1] .. ":" .. i) end
    return bytes"""
READ_FIELDS = """
    local bytes = 0
    for _, field in ipairs(ARGV) do bytes = bytes + #redis.call("hget", KEYS[1], field) end
    return bytes"""
REWRITE_MATCHES = """
    local keys = redis.call("keys", ARGV[1])
    for _, key in ipairs(keys) do redis.call("set", key, ARGV[2]) end
    return #keys"""
COMPUTE = "local sum = 0 for i = 1, 10000 do sum = sum + i % 7 end return sum"
READ = 'return redis.call("get", KEYS[1])'
LOAD_LIBRARY = "FUNCTION LOAD REPLACE " + shlex.quote("""#!lua name=bench
    redis.register_function("put", function(keys, args)
        return redis.call("set", keys[1], args[1]) end)
    redis.register_function{function_name="read", flags={"no-writes"},
        callback=function(keys) return redis.call("get", keys[1]) end}""")


def script(title, source, arguments, command="EVALSHA", before="", **options):
    return Row(f"{before}{command} {hashlib.sha1(source.encode()).hexdigest()} {arguments}",
               f"{command}: {title}", setup=f"SCRIPT LOAD {shlex.quote(source)}", **options)


SCRIPTS = Family("script", [
    Row("EVAL 'return 1' 0"),
    Row(f"EVAL_RO '{READ}' 1 <key>", "EVAL_RO: GET"),
    Row("SCRIPT LOAD 'return 1'"),
    Row("FCALL put 1 <key> <value>", setup=LOAD_LIBRARY),
    Row("FCALL_RO read 1 <key>", setup=LOAD_LIBRARY),
    script("GET", READ, "1 <key>", "EVALSHA_RO"),
    script("a loop of 10,000 additions", COMPUTE, "0", "EVALSHA_RO"),
    script("unlock, after SET NX", UNLOCK, "1 <new> <fresh>", before="SET <new> <fresh> NX | "),
    script("a sliding window", RATE_LIMIT, "1 <heap> <due> <fresh>"),
    script("take a job, whose key is undeclared", TAKE_JOB, "1 <queue> <new> <fresh>"),
    script("HGET of 10 fields", READ_FIELDS, "1 <hash> <ten_members>", "EVALSHA_RO"),
    script("GET of 100 undeclared keys", READ_EACH, "0 <keys>", "EVALSHA_RO", port="standalone"),
    script("KEYS, and SET of a hundredth of all", REWRITE_MATCHES, "0 <keys>:*42 <value>",
           port="standalone"),
])

TRANSACTIONS = Family("transaction", rows("""
    MULTI ; GET <key> ; GET <key2> ; EXEC
    MULTI ; SET <key> <value> ; EXEC
    MULTI ; SET <key> <value> ; SET <key2> <value> ; EXEC
    MULTI ; HSET <hash> <member> <value> ; EXPIRE <hash> <day> ; EXEC
    MULTI ; LPOP <queue> ; RPUSH <queue> <value> ; ZINCRBY <board> 1 <member> ; EXEC
    WATCH <key> | GET <key> | MULTI ; SET <key> <value> ; EXEC
    WATCH <ten_keys> | UNWATCH
    MULTI ; SET <key> <value> ; DISCARD"""))

BATCH = """'{"atomic": %s, "operations": [{"op": "put", "key": "<key>", "value": "dmFsdWU="},
                                          {"op": "get", "key": "<key2>"}]}'"""
REST = Family("rest", [
    Row(text, title, peer=peer, port="standalone") for text, title, peer in (
        ("GET /kv/<key>", "", "GET <key>"),
        ("GET /kv/<string>", "", "GET <string>"),
        ("PUT /kv/<key> <value>", "", "SET <key> <value>"),
        ("PUT /kv/<string> <n_bytes>", "", "SET <string> <n_bytes>"),
        ("POST /kv/<new>/incr", "", "INCR <new>"),
        ("POST /kv/<new>/append <value> | DELETE /kv/<new>", "", "APPEND <new> <value> | DEL <new>"),
        ("GET /kv?prefix=<keys>&limit=100", "", "SCAN 0 MATCH <keys>* COUNT 100"),
        (f"POST /batch {BATCH % 'false'}", "POST /batch: put and get",
         "SET <key> value ; GET <key2>"),
        (f"POST /batch {BATCH % 'true'}", "POST /batch: put and get, atomic",
         "MULTI ; SET <key> value ; GET <key2> ; EXEC"))
], whole_database=True)

CONNECTIONS = Family("connection", [
    *rows("""
        PING
        ECHO <value>
        TIME
        HELLO 2
        SELECT 0
        RESET
        ROLE
        CLIENT ID
        CLIENT SETNAME <fresh>
        CLIENT LIST
        CONFIG GET maxmemory-policy
        COMMAND INFO get
        INFO
        INFO keyspace
        WAIT 0 0
        WAITAOF 1 0 0"""),
    Row("CLUSTER SLOTS", port="cluster"),
])
