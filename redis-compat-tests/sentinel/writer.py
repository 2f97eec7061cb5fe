"""writer.py PORT...: redis-py with these Sentinel ports. For each line of its input it writes a key,
trying again until that succeeds, and prints the port of the node that has taken the write."""

import sys
import time

import redis
from redis.sentinel import Sentinel

sentinel = Sentinel([("127.0.0.1", int(port)) for port in sys.argv[1:]], min_other_sentinels=2,
                    socket_timeout=0.5)
master = sentinel.master_for("mymaster", socket_timeout=0.5)
for line in sys.stdin:
    while True:
        try:
            master.set("redis-py", line.strip())
            print(master.info("server")["tcp_port"], flush=True)
            break
        except redis.RedisError:
            time.sleep(0.02)
