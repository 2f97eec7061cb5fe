// writer.js PACKAGE PORT...: the same as sentinel/writer.py, with this version of ioredis.
"use strict";
const readline = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");

const [name, ...ports] = process.argv.slice(2);
const { Redis } = require(name);
const master = new Redis({
  name: "mymaster",
  sentinels: ports.map((port) => ({ host: "127.0.0.1", port: Number(port) })),
  failoverDetector: true,
});
master.on("error", () => {});

async function write(value) {
  for (;;) {
    try {
      await master.set(name, value);
      return /tcp_port:(\d+)/.exec(await master.info("server"))[1];
    } catch {
      await sleep(20);
    }
  }
}

(async () => {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    console.log(await write(line));
  }
  master.disconnect();
})();
