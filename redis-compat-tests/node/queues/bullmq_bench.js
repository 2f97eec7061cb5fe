// bullmq_bench.js PORT JOBS: prints how many jobs a second ten BullMQ workers complete at the server
// on that loopback port. The jobs are empty, and are all enqueued before the clock starts.
'use strict';

const crypto = require('node:crypto');
const {Queue, Worker} = require('bullmq');

const workerCount = 10;
const bulkSize = 100;
const silenceMsMax = 60000;

function fail(error) {
  console.error(`error: ${error.message}`);
  process.exit(1);
}

async function measure(port, jobs) {
  const watchdog = setTimeout(fail, silenceMsMax, new Error(`no progress in ${silenceMsMax} ms`));
  const name = `bench-${crypto.randomBytes(4).toString('hex')}`;
  const connection = {host: '127.0.0.1', port};
  const queue = new Queue(name, {connection}).on('error', fail);
  for (let added = 0; added < jobs; added += bulkSize) {
    await queue.addBulk(Array.from({length: Math.min(bulkSize, jobs - added)},
      (_, i) => ({name: 'job', data: {number: added + i}, opts: {removeOnComplete: true}})));
    watchdog.refresh();
  }
  const workers = Array.from({length: workerCount}, () =>
    new Worker(name, async () => {}, {connection, autorun: false}).on('error', fail));
  await Promise.all(workers.map((worker) => worker.waitUntilReady()));

  const begun = performance.now();
  await new Promise((resolve) => {
    let completed = 0;
    for (const worker of workers) {
      worker.on('completed', () => ++completed === jobs ? resolve() : watchdog.refresh());
      worker.run().catch(fail);
    }
  });
  const seconds = (performance.now() - begun) / 1000;

  await Promise.all(workers.map((worker) => worker.close()));
  await queue.obliterate({force: true});
  await queue.close();
  clearTimeout(watchdog);
  return jobs / seconds;
}

const numbers = process.argv.slice(2).map(Number);
if (numbers.length !== 2 || !numbers.every((number) => Number.isInteger(number) && number > 0)) {
  fail(new Error('usage: bullmq_bench.js PORT JOBS'));
}
measure(...numbers).then((rate) => console.log(Math.round(rate)), fail);
