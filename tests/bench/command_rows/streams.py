"""Rows for streams and for Pub/Sub."""

from .row import Family, Row, on_copy, rows, whole_key

ADD = "XADD <log> MAXLEN <n> <fresh_id> event <value>"
READ = "XREADGROUP GROUP workers worker0 COUNT 1 STREAMS <log> >"
AT_THE_END = "XGROUP SETID <log> workers $"

STREAMS = Family("stream", [
    *rows(f"""
        XLEN <stream>
        XRANGE <stream> <id> + COUNT 10
        XREVRANGE <stream> + - COUNT 10
        XREAD COUNT 10 STREAMS <stream> <rank>
        XINFO STREAM <stream>
        XINFO GROUPS <pending>
        XINFO CONSUMERS <pending> workers
        XPENDING <pending> workers
        XPENDING <pending> workers <id> + 10
        XPENDING <pending> workers - + 10 worker0
        XREADGROUP GROUP workers worker0 COUNT 10 STREAMS <pending> 0
        {ADD}
        XADD <log> <fresh_id> event <value> | XTRIM <log> MAXLEN <n>
        XADD <log> <fresh_id> event <value> | XDEL <log> <fresh_id>
        XADD <log> <fresh_id> event <value> | XDELEX <log> DELREF IDS 1 <fresh_id>
        {ADD} | XIDMPRECORD <log> producer <fresh> <fresh_id>
        XCFGSET <log> IDMP-MAXSIZE 100 | XCFGSET <log> IDMP-MAXSIZE 200
        XSETID <log> <fresh_id>
        XGROUP CREATE <stream> others $ | XGROUP DESTROY <stream> others
        XGROUP SETID <stream> workers <id>
        XGROUP CREATECONSUMER <pending> workers other | XGROUP DELCONSUMER <pending> workers other
        XCLAIM <pending> workers worker1 0 <id>
        XAUTOCLAIM <pending> workers worker2 0 <id> COUNT 10
        XAUTOCLAIM <pending> workers worker2 <day_ms> 0 COUNT 10
        XACK <pending> workers <id> | XCLAIM <pending> workers worker1 0 <id> FORCE JUSTID
        XNACK <pending> workers FAIL IDS 1 <id> | XCLAIM <pending> workers worker1 0 <id> JUSTID
        XADD <pending> ACKED MAXLEN 10 <fresh_id> event <value> | XDEL <pending> <fresh_id>
        XRANGE <stream> - +"""),
    Row("XPENDING <pending> workers IDLE <day_ms> - + 10", misses=True),
    Row(f"{ADD} | {READ} | XACK <log> workers <fresh_id>", "XADD log MAXLEN n | XREADGROUP | XACK",
        setup=AT_THE_END),
    Row(f"XADD <log> <fresh_id> event <value> | {READ} | XACKDEL <log> workers IDS 1 <fresh_id>",
        "XADD log | XREADGROUP | XACKDEL", setup=AT_THE_END),
    *on_copy("stream", "XTRIM <new> MAXLEN <half>"),
    *whole_key("stream"),
])

PUBSUB = Family("pubsub", [
    *rows("""
        PUBLISH nobody <value>
        SUBSCRIBE <fresh> | UNSUBSCRIBE <fresh>
        PSUBSCRIBE <fresh>* | PUNSUBSCRIBE <fresh>*
        SSUBSCRIBE <new> | SUNSUBSCRIBE <new>"""),
    *rows("""
        PUBLISH news <value>
        PUBSUB NUMSUB news""", listener="SUBSCRIBE news"),
    Row("PUBLISH news.sport <value>", listener="PSUBSCRIBE news.*"),
    Row("SPUBLISH <new> <value>", listener="SSUBSCRIBE <new>"),
])
