"""The rows of commands.py, and why some commands have none. row.py says how a row is written."""

from . import containers, modules, programs, streams, strings

FAMILIES = [strings.STRINGS, strings.BITMAPS, strings.HYPERLOGLOGS, strings.KEYSPACE,
            strings.FLUSHES, containers.HASHES, containers.LISTS, containers.SETS,
            containers.SORTED_SETS, containers.GEO, streams.STREAMS, streams.PUBSUB, modules.JSON,
            modules.BLOOM, modules.SEARCH, programs.SCRIPTS, programs.TRANSACTIONS, programs.REST,
            programs.CONNECTIONS]

# A command stands for its subcommands too, except for those that take a key or write.
WITHOUT_ROW = {
    "It manages or describes the server, and uses no key.":
        """acl commandlog config cluster command debug function kindred lastsave latency lolwut
        memory module owners pubsub script sentinel shutdown slowlog""",
    "It sets the state of a connection, or ends it.":
        "asking auth client consistency monitor quit readonly readwrite replconf",
    "It changes a definition of the whole cluster, as a deployment does once.":
        """function|delete function|flush function|load function|restore ft.aliasadd ft.aliasdel
        ft.aliasupdate ft.alter ft.dropindex""",
    "It builds or lists indexes. search.py measures the build.": "ft.create ft._list",
    "It returns rows that FT.AGGREGATE has computed, by an id from its reply.": "ft.cursor",
    "It moves a whole data set. transfers.py measures backups and imports.":
        "bf.loadchunk bgsave save sync zbuild",
    "It is DUMP here and RESTORE at another server, which both have rows.": "migrate",
    "It is for debugging.": "bf.debug pfdebug pfselftest",
    "It needs an LFU policy, and then asks what OBJECT IDLETIME asks.": "object|freq",
    "It does nothing, or is refused.": "bgrewriteaof failover replicaof slaveof",
}
