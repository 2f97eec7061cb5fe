// bottleneck_jobs.js PORT JOBS: four clients share a limiter that lets 20 jobs run at a time.
'use strict';
const Bottleneck = require('bottleneck');

const CLIENTS = 4;
const CALLERS = 5; // of each
const [port, jobs] = process.argv.slice(2).map(Number);

async function main() {
  const limiters = [];
  for (let i = 0; i < CLIENTS; i++) {
    const limiter = new Bottleneck({
      id: 'limiter',
      maxConcurrent: CLIENTS * CALLERS,
      datastore: 'ioredis',
      clientOptions: { port },
    });
    await limiter.ready();
    limiters.push(limiter);
  }
  let left = jobs;
  const call = async (limiter) => {
    while (left-- > 0) await limiter.schedule(async () => {});
  };
  await Promise.all(limiters.flatMap((each) => Array.from({ length: CALLERS }, () => call(each))));
  await Promise.all(limiters.map((each) => each.disconnect()));
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
