"""Rows for JSON, Bloom filters and search, which Redis has in modules."""

from .row import Family, Row, on_copy, rows

JSON = Family("json", [
    *rows("""
        JSON.GET <json> $.address.city
        JSON.GET <json> $.items[<i>]
        JSON.GET <json>
        JSON.MGET <json> <new> $.name
        JSON.TYPE <json> $.count
        JSON.STRLEN <json> $.name
        JSON.OBJLEN <json> $.address
        JSON.OBJKEYS <json> $.address
        JSON.ARRLEN <json> $.items
        JSON.ARRINDEX <json> $.items '"<member>"'
        JSON.RESP <json> $.address
        JSON.DEBUG MEMORY <json> $.address
        JSON.SET <json> $.count <serial>
        JSON.SET <new> $ '{"name":"<value>","tags":[1,2,3]}'
        JSON.MSET <json> $.count <serial> <new> $ <serial>
        JSON.MERGE <json> $.address '{"zip":<serial>}'
        JSON.NUMINCRBY <json> $.count 1
        JSON.NUMMULTBY <json> $.one -1
        JSON.NUMPOWBY <json> $.one 3
        JSON.TOGGLE <json> $.open
        JSON.STRAPPEND <json> $.name '"s"' | JSON.SET <json> $.name '"a name"'
        JSON.ARRAPPEND <json> $.items 1 | JSON.ARRPOP <json> $.items
        JSON.ARRINSERT <json> $.tags 0 <serial> | JSON.ARRTRIM <json> $.tags 0 2
        JSON.CLEAR <json> $.tags | JSON.SET <json> $.tags [1,2,3]
        JSON.SET <json> $.more 1 | JSON.DEL <json> $.more
        JSON.SET <json> $.more 1 | JSON.FORGET <json> $.more"""),
])

BLOOM = Family("bloom", [
    *rows("""
        BF.EXISTS <bloom> <member>
        BF.MEXISTS <bloom> <ten_fresh>
        BF.CARD <bloom>
        BF.INFO <bloom>
        BF.SCANDUMP <bloom> 1
        BF.ADD <bloom> <member>
        BF.RESERVE <new> 0.01 1000 | DEL <new>"""),
    *on_copy("bloom", """
        BF.ADD <new> <fresh>
        BF.MADD <new> <ten_fresh>
        BF.INSERT <new> NOCREATE ITEMS <ten_fresh>"""),
])

SEARCH = Family("search", [
    *rows("""
        FT.SEARCH <documents> @owner:{o<group>}
        FT.SEARCH <documents> <word>
        FT.SEARCH <documents> '@kind:{k1} @price:[<group> +inf]' SORTBY price LIMIT 0 10
        FT.AGGREGATE <documents> * GROUPBY 1 @kind REDUCE AVG 1 @price
        FT.TAGVALS <documents> kind
        FT.INFO <documents>
        HSET <document> price <i> title '<word> <value>'"""),
    Row("FT.SEARCH <documents> '*=>[KNN 10 @v $V]' PARAMS 2 V <vector> NOCONTENT DIALECT 2",
        "FT.SEARCH documents KNN 10"),
    Row("FT.HYBRID <documents> SEARCH <word> VSIM @v $V KNN 2 K 10 PARAMS 2 V <vector>",
        "FT.HYBRID documents SEARCH word VSIM KNN 10"),
], whole_database=True)
