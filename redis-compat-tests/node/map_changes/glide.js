// node glide.js PORT: prints the number of masters. Each line of input is a number of keys: GLIDE's
// scan goes on until it has found so many different ones or has ended, and their number is printed.
'use strict';

const readline = require('node:readline');
const {ClusterScanCursor, GlideClusterClient, Logger} = require('@valkey/valkey-glide');
const {host, main} = require('../compat.js');

main(async () => {
  Logger.init('off');
  const client = await GlideClusterClient.createClient({
    addresses: [{host, port: Number(process.argv[2])}],
    requestTimeout: 20000,
    advancedConfiguration: {connectionTimeout: 10000},
  });
  console.log(Object.keys(await client.info()).length);
  const found = new Set();
  let cursor = new ClusterScanCursor();
  for await (const wanted of readline.createInterface({input: process.stdin})) {
    while (found.size < Number(wanted) && !cursor.isFinished()) {
      const [next, page] = await client.scan(cursor, {count: 20});
      cursor = next;
      for (const name of page) found.add(name);
    }
    console.log(found.size);
  }
});
