"""Rows for hashes, lists, sets, sorted sets and geo indexes."""

from .row import Family, Row, on_copy, rows, whole_key

HASHES = Family("hash", [
    *rows("""
        HGET <hash> <member>
        HMGET <hash> <ten_members>
        HEXISTS <hash> <member>
        HSTRLEN <hash> <member>
        HLEN <hash>
        HRANDFIELD <hash>
        HRANDFIELD <hash> 10 WITHVALUES
        HSCAN <hash> 0
        HSET <hash> <member> <value>
        HSET <hash> <ten_fields>
        HMSET <hash> <ten_fields>
        HSETNX <hash> <fresh> <value> | HDEL <hash> <fresh>
        HGETDEL <hash> FIELDS 1 <member> | HSET <hash> <member> <value>
        HSET <fresh_key> <ten_fields> | DEL <fresh_key>
        HINCRBY <counts> <member> 1
        HINCRBYFLOAT <counts> <member> 0.5 | HINCRBYFLOAT <counts> <member> -0.5
        HEXPIRE <hash> <day> FIELDS 1 <member> | HPERSIST <hash> FIELDS 1 <member>
        HPEXPIRE <timed> <day_ms> FIELDS 1 <member>
        HEXPIREAT <timed> <date> FIELDS 10 <ten_members>
        HPEXPIREAT <timed> <date_ms> FIELDS 1 <member>
        HGETEX <timed> EX <day> FIELDS 1 <member>
        HSETEX <timed> EX <day> FIELDS 1 <member> <value>
        HTTL <timed> FIELDS 1 <member>
        HPTTL <timed> FIELDS 10 <ten_members>
        HEXPIRETIME <timed> FIELDS 1 <member>
        HPEXPIRETIME <timed> FIELDS 1 <member>
        HLEN <timed>
        HGETALL <hash>
        HGETALL <timed>
        HKEYS <hash>
        HVALS <hash>
        HSCAN <hash> <cursor> COUNT 1000"""),
    *whole_key("hash"),
])

LISTS = Family("list", [
    *rows("""
        LLEN <list>
        LINDEX <list> <i>
        LRANGE <list> 0 9
        LRANGE <list> <ranks>
        LSET <queue> <i> <value>
        LPOP <queue> | RPUSH <queue> <value>
        RPOP <queue> | LPUSH <queue> <value>
        LPOP <queue> 10 | RPUSHX <queue> <ten_fresh>
        LMPOP 2 <new> <queue> RIGHT COUNT 10 | LPUSHX <queue> <ten_fresh>
        BLPOP <queue> 1 | RPUSH <queue> <value>
        BRPOP <new> <queue> 1 | LPUSH <queue> <value>
        BLMPOP 1 1 <queue> LEFT | RPUSH <queue> <value>
        LPUSH <queue> <value> | LTRIM <queue> 0 -2
        RPUSH <new> <value> | LPOP <new>
        RPOPLPUSH <queue> <queue>
        LMOVE <queue> <new> LEFT RIGHT | LMOVE <new> <queue> LEFT RIGHT
        BLMOVE <queue> <new> LEFT RIGHT 1 | BRPOPLPUSH <new> <queue> 1
        RPUSH <list> <fresh> | LREM <list> -1 <fresh>
        LINSERT <list> BEFORE <member> <fresh> | LREM <list> 0 <fresh>
        LPOS <list> <member>
        LRANGE <list> 0 -1
        SORT_RO <list> ALPHA LIMIT 0 10
        SORT <list> ALPHA STORE <new>"""),
    *on_copy("list", """
        LTRIM <new> <half> -1
        LPOP <new> <half>"""),
    *whole_key("list"),
])

SETS = Family("set", [
    *rows("""
        SCARD <set>
        SISMEMBER <set> <member>
        SISMEMBER <integers> <integer>
        SMISMEMBER <set> <ten_members>
        SRANDMEMBER <set>
        SRANDMEMBER <set> 10
        SRANDMEMBER <set> -10
        SSCAN <set> 0
        SADD <set> <member>
        SADD <set> <fresh> | SREM <set> <fresh>
        SADD <set> <ten_fresh> | SREM <set> <ten_fresh>
        SREM <integers> <integer> | SADD <integers> <integer>
        SPOP <pool> | SADD <pool> <fresh>
        SPOP <pool> 10 | SADD <pool> <ten_fresh>
        SMOVE <set> <new> <member> | SMOVE <new> <set> <member>
        SINTER <few> <set>
        SDIFF <few> <set2>
        SINTERCARD 2 <set> <set2> LIMIT 10
        SMEMBERS <set>
        SMEMBERS <integers>
        SSCAN <set> <cursor> COUNT 1000
        SINTER <set> <set2>
        SINTERCARD 2 <set> <set2>
        SUNION <set> <set2>
        SDIFF <set> <set2>
        SORT <integers> LIMIT 0 10
        SINTERSTORE <new> <set> <set2>
        SUNIONSTORE <new> <set> <set2>
        SDIFFSTORE <new> <set> <set2>"""),
    Row("SORT <integers> BY <keys>:* GET <keys>:*", size="small", port="standalone"),
    *on_copy("set", "SPOP <new> <half>"),
    *whole_key("set"),
])

SORTED_SETS = Family("sorted-set", [
    *rows("""
        ZCARD <zset>
        ZSCORE <zset> <member>
        ZMSCORE <zset> <ten_members>
        ZRANK <zset> <member>
        ZREVRANK <zset> <member>
        ZCOUNT <zset> <low> +inf
        ZLEXCOUNT <names> <from> +
        ZRANDMEMBER <zset>
        ZRANDMEMBER <zset> 10 WITHSCORES
        ZRANGE <zset> <ranks>
        ZRANGE <zset> <low> +inf BYSCORE LIMIT 0 10 WITHSCORES
        ZREVRANGE <zset> 0 9 WITHSCORES
        ZRANGEBYSCORE <zset> <low> <high>
        ZRANGEBYSCORE <zset> -inf +inf LIMIT <rank> 10
        ZREVRANGEBYSCORE <zset> <high> <low>
        ZRANGEBYLEX <names> <from> <to>
        ZREVRANGEBYLEX <names> <to> <from>
        ZSCAN <zset> 0
        ZADD <board> <fresh_score> <member>
        ZADD <board> <ten_scores>
        ZINCRBY <board> 1 <member>
        ZADD <zset> <fresh_score> <fresh> | ZREM <zset> <fresh>
        ZREMRANGEBYSCORE <zset> <score> <score> | ZADD <zset> <score> <member>
        ZREMRANGEBYLEX <names> [<member> [<member> | ZADD <names> 0 <member>
        ZREMRANGEBYRANK <heap> 0 0 | ZADD <heap> <due> <fresh>
        ZPOPMIN <heap> | ZADD <heap> <due> <fresh>
        ZPOPMAX <heap> | ZADD <heap> <due> <fresh>
        ZMPOP 1 <heap> MIN | ZADD <heap> <due> <fresh>
        BZPOPMIN <heap> 1 | ZADD <heap> <due> <fresh>
        BZPOPMAX <heap> 1 | ZADD <heap> <due> <fresh>
        BZMPOP 1 2 <new> <heap> MIN | ZADD <heap> <due> <fresh>
        ZRANGESTORE <new> <zset> <ranks>
        ZINTER 2 <few> <zset> WITHSCORES
        ZINTERCARD 2 <zset> <zset2> LIMIT 10
        ZRANGE <zset> 0 -1 WITHSCORES
        ZSCAN <zset> <cursor> COUNT 1000
        ZINTER 2 <zset> <zset2>
        ZINTERCARD 2 <zset> <zset2>
        ZUNION 2 <zset> <zset2>
        ZDIFF 2 <zset> <zset2>
        ZRANGESTORE <new> <zset> 0 -1
        ZINTERSTORE <new> 2 <zset> <zset2>
        ZUNIONSTORE <new> 2 <zset> <zset2> WEIGHTS 1 2
        ZDIFFSTORE <new> 2 <zset> <zset2>"""),
    *on_copy("zset", """
        ZREMRANGEBYRANK <new> 0 <half>
        ZPOPMIN <new> <half>"""),
    *whole_key("zset"),
])

GEO = Family("geo", rows("""
    GEOPOS <places> <member>
    GEOHASH <places> <member>
    GEODIST <places> <member> <member2>
    GEOSEARCH <places> FROMLONLAT <lonlat> BYRADIUS <radius> ASC WITHDIST
    GEOSEARCH <places> FROMMEMBER <member> BYBOX 20 20 km ASC COUNT 10
    GEORADIUS <places> <lonlat> <radius>
    GEORADIUS_RO <places> <lonlat> <radius> WITHCOORD
    GEORADIUSBYMEMBER <places> <member> <radius>
    GEORADIUSBYMEMBER_RO <places> <member> <radius> COUNT 3 ANY
    GEOSEARCHSTORE <new> <places> FROMMEMBER <member> BYRADIUS <radius>
    GEOADD <places> <lonlat> <fresh> | ZREM <places> <fresh>"""))
