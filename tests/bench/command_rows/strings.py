"""Rows for strings, bitmaps, HyperLogLogs, and keys of any type."""

from .row import Family, Row, on_copy, rows, whole_key

STRINGS = Family("string", [
    *rows("""
        GET <key>
        MGET <ten_keys>
        MGET <hundred_keys>
        STRLEN <key>
        EXISTS <key>
        EXISTS <ten_keys>
        TOUCH <key>
        TYPE <key>
        OBJECT REFCOUNT <key>
        OBJECT IDLETIME <key>
        SIBLINGS <key>
        WITH R ONE GET <key>
        SET <key> <value>
        SET <key> <value> XX GET
        SET <key> <value> EX <day>
        SETEX <key> <day> <value>
        PSETEX <key> <day_ms> <value>
        GETSET <key> <value>
        GETEX <key> EX <day>
        MSET <ten_pairs>
        MSET <hundred_pairs>
        MSETEX 10 <ten_pairs> EX <day>
        EXPIRE <key> <day>
        PEXPIRE <key> <day_ms>
        EXPIREAT <key> <date>
        PEXPIREAT <key> <date_ms>
        TTL <key>
        PTTL <key>
        EXPIRETIME <key>
        PEXPIRETIME <key>
        GETDEL <key> | SET <key> <value>
        DEL <key> | SETNX <key> <value>
        UNLINK <key> <key2> | MSETNX <key> <value> <key2> <value>
        RENAMENX <key> <new> | RENAMENX <new> <key>
        SET <fresh_key> <value> NX PX 30000 | DELEX <fresh_key> IFEQ <value>
        SET <fresh_key> <value> NX PX 30000 | DELIFEQ <fresh_key> <value>
        GET <string>
        SET <string> <n_bytes>
        GETRANGE <string> <ranks>
        SUBSTR <string> <ranks>
        SETRANGE <string> <rank> <word>
        DIGEST <string>"""),
    *rows("GET <fresh_key>", misses=True),
    *rows("""
        INCR <counter>
        DECR <counter>
        INCRBY <counter> <i>
        DECRBY <counter> 7
        INCREX <counter> BYINT 3 EX <day>
        INCRBYFLOAT <new> 0.25
        LCS <string> <string2>
        LCS <string> <string2> IDX""", size="small"),
    *on_copy("string", "APPEND <new> <value>"),
    *whole_key("string"),
])

BITMAPS = Family("bitmap", [
    *rows("""
        GETBIT <bitmap> <bit>
        SETBIT <bitmap> <bit> 1 | SETBIT <bitmap> <bit> 0
        BITCOUNT <bitmap>
        BITCOUNT <bitmap> <ranks>
        BITPOS <zeros> 1
        BITFIELD <bitmap> INCRBY u16 <bit> 1 GET u8 0
        BITFIELD_RO <bitmap> GET i32 <bit>
        BITOP AND <new> <bitmap> <bitmap2> | BITOP OR <new> <bitmap> <bitmap2>
        BITOP XOR <new> <bitmap> <bitmap2> <zeros>
        BITOP NOT <new> <bitmap>"""),
])

HYPERLOGLOGS = Family("hyperloglog", [
    *rows("""
        PFCOUNT <hll>
        PFCOUNT <hll> <hll2>
        PFADD <hll> <member>
        PFMERGE <new> <hll> <hll2>"""),
    *rows("""
        PFADD <hll> <ten_fresh>
        PFADD <hll> <fresh> | PFCOUNT <hll>""", size="large"),
    *on_copy("hll", "PFADD <new> <ten_fresh> | PFCOUNT <new>"),
])

KEYSPACE = Family("keyspace", [
    *rows("""
        DBSIZE
        RANDOMKEY
        KEYS *
        SCAN 0
        SCAN <cursor> COUNT 1000""", setup="EXISTS <key>"),
    *rows("""
        KEYS <key>*
        KEYS *:<i>
        SCAN <cursor> MATCH <key>* COUNT 1000
        SCAN <cursor> TYPE hash COUNT 1000""", setup="EXISTS <key>"),
    Row("SCAN <cursor>", size="small", setup="EXISTS <key>"),
    *rows("""
        CLUSTERSCAN 0
        CLUSTER COUNTKEYSINSLOT 1000
        CLUSTER GETKEYSINSLOT 1000 10""", setup="EXISTS <key>", port="cluster", misses=True),
    *rows("""
        MOVE <key> 1 | SELECT 1 ; MOVE <key> 0 ; SELECT 0
        SELECT 2 ; SET <key> <value> ; RANDOMKEY ; DEL <key> ; SELECT 0""", port="standalone"),
    Row("SWAPDB 0 1 | SWAPDB 0 1", setup="EXISTS <key>", port="standalone"),
], whole_database=True)

FLUSHES = Family("flush", rows("""
    SET <new> <value> | FLUSHDB
    SET <new> <value> | FLUSHALL"""), whole_database=True)
