// node_redis_writer.js PORT...: the same as sentinel/writer.py, with node-redis.
"use strict";
const readline = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");
const { createSentinel } = require("redis");

const master = createSentinel({
  name: "mymaster",
  sentinelRootNodes: process.argv.slice(2).map((port) => ({ host: "127.0.0.1", port: Number(port) })),
});
master.on("error", () => {});

async function write(value) {
  for (;;) {
    try {
      await master.set("node-redis", value);
      return /tcp_port:(\d+)/.exec(await master.info("server"))[1];
    } catch {
      await sleep(20);
    }
  }
}

(async () => {
  await master.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    console.log(await write(line));
  }
  await master.destroy();
})();
