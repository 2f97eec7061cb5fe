// A cluster client that map_changes_test.py drives: client.js LIBRARY PORT KEYS. It reads a word a
// line, and answers each with a line of numbers.
'use strict';

const readline = require('node:readline');

const [library, port, count] = process.argv.slice(2);
const keys = Array.from({length: Number(count)}, (_, i) => `key:${i}`);

async function openIoredis() {
  const Redis = require(library);
  const cluster = new Redis.Cluster([{host: '127.0.0.1', port}], {slotsRefreshTimeout: 20000});
  await new Promise((resolve) => cluster.once('ready', resolve));
  return {
    get: (key) => cluster.get(key),
    masters: () => cluster.nodes('master'),
    scan: (node) => node.scanStream({count: 100}),
    // ioredis gives a MOVED within a pipeline to the application.
    pipeline: async () => {
      const groups = new Map();
      for (const key of keys) {
        const group = cluster.slots[require('cluster-key-slot')(key)].join();
        groups.set(group, [...groups.get(group) ?? [], ['get', key]]);
      }
      const replies = [];
      for (const commands of groups.values()) replies.push(...await cluster.pipeline(commands).exec());
      return replies.filter(([error, value]) => !error && value === 'v').length;
    },
  };
}

async function openNodeRedis() {
  const cluster = require(library).createCluster({rootNodes: [{url: `redis://127.0.0.1:${port}`}]});
  await cluster.connect();
  return {
    get: (key) => cluster.get(key),
    masters: () => cluster.masters,
    scan: async (node) => (await cluster.nodeClient(node)).scanIterator({COUNT: 100}),
  };
}

async function main() {
  const client = await (library.startsWith('ioredis') ? openIoredis() : openNodeRedis());
  console.log(client.masters().length);
  for await (const word of readline.createInterface({input: process.stdin})) {
    if (word === 'get') {
      let found = 0;
      for (const key of keys) found += await client.get(key) === 'v' ? 1 : 0;
      console.log(found, client.masters().length);
    } else if (word === 'pipeline') {
      console.log(await client.pipeline());
    } else {
      const found = [];
      for (const node of client.masters()) {
        for await (const page of await client.scan(node)) found.push(...page);
      }
      console.log(new Set(found).size, found.length);
    }
  }
}

main().then(() => process.exit(0), (error) => {
  console.error(error);
  process.exit(1);
});
