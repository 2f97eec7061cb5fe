"""Every command on a part of a string, with random arguments. A case gives the commands of one
round trip, for a key whose value has at least `size` bytes."""

# Redisson's Bloom filter sets or tests several bits in one script.
ADD = """local known = 0
for i = 1, #ARGV do known = known + redis.call('setbit', KEYS[1], ARGV[i], 1) end
return {known, redis.call('hget', KEYS[2], 'size')}"""
CONTAINS = """local known = 0
for i = 1, #ARGV do known = known + redis.call('getbit', KEYS[1], ARGV[i]) end
return {known, redis.call('hget', KEYS[2], 'size')}"""


def cases(key, size, chance):
    at = chance.randrange(size - 100)
    bit, *bits = (chance.randrange(size * 8 - 64) for _ in range(6))
    setbit, getbit = ("setbit", key, bit, chance.randrange(2)), ("getbit", key, bit)
    setrange = ("setrange", key, at, chance.randbytes(20))
    return {
        "SETBIT": [setbit],
        "GETBIT": [getbit],
        "BITFIELD": [("bitfield", key, "incrby", "u13", bit, 5, "set", "i7", bits[0], -3,
                      "get", "u20", bit)],
        "BITFIELD_RO": [("bitfield_ro", key, "get", "i64", bit)],
        "SETRANGE": [setrange],
        "GETRANGE": [("getrange", key, at, at + 99)],
        "APPEND": [("append", key, chance.randbytes(4))],
        "STRLEN": [("strlen", key)],
        "BITCOUNT": [("bitcount", key, at, at + 99)],
        "BITPOS": [("bitpos", key, 1, at, at + 99)],
        "EXPIRE, PERSIST": [("expire", key, 10_000 + at), ("persist", key)],
        "script that sets": [("eval", ADD, 2, key, f"{{{key}}}:config", *bits)],
        "script that gets": [("eval", CONTAINS, 2, key, f"{{{key}}}:config", *bits)],
        "script on two slots": [("eval", ADD, 2, key, "config", *bits)],
        "MULTI": [("multi",), setbit, getbit, setrange, ("strlen", key), ("exec",)],
        "MULTI on two slots": [("multi",), setrange, getbit, ("incr", "counter"), ("exec",)],
        "MULTI that reads": [("multi",), getbit, ("get", "counter"), ("exec",)],
        "WATCH": [("watch", key), getbit, ("multi",), setrange, ("exec",)],
        "writes between reads": [setrange, getbit, ("type", key), ("exists", key)],
    }
