// bullmq_bench.js PORT JOBS: prints how many jobs a second ten BullMQ workers complete at the server
// on that loopback port. The jobs are empty, and are all enqueued before the clock starts.
// With a third argument `add` it prints how many jobs a second addBulk enqueues, 1000 at a time.
'use strict';

const crypto = require('node:crypto');
const {Queue, Worker} = require('bullmq');

const workerCount = 10;
const bulkSize = 1000;
const silenceMsMax = 60000;

function fail(error) {
  console.error(`error: ${error.message}`);
  process.exit(1);
}

async function measure(port, jobs, onlyAdds) {
  const watchdog = setTimeout(fail, silenceMsMax, new Error(`no progress in ${silenceMsMax} ms`));
  const name = `bench-${crypto.randomBytes(4).toString('hex')}`;
  const connection = {host: '127.0.0.1', port};
  const queue = new Queue(name, {connection}).on('error', fail);
  const add = async (count) => {
    for (let added = 0; added < count; added += bulkSize) {
      await queue.addBulk(Array.from({length: Math.min(bulkSize, count - added)},
        (_, i) => ({name: 'job', data: {number: added + i}, opts: {removeOnComplete: true}})));
      watchdog.refresh();
    }
  };
  if (onlyAdds) await add(bulkSize);  // loads the script
  const secondsToAdd = await timed(() => add(jobs));
  const seconds = onlyAdds ? secondsToAdd : await work(name, connection, jobs, watchdog);
  await queue.obliterate({force: true});
  await queue.close();
  clearTimeout(watchdog);
  return jobs / seconds;
}

async function timed(action) {
  const begun = performance.now();
  await action();
  return (performance.now() - begun) / 1000;
}

async function work(name, connection, jobs, watchdog) {
  const workers = Array.from({length: workerCount}, () =>
    new Worker(name, async () => {}, {connection, autorun: false}).on('error', fail));
  await Promise.all(workers.map((worker) => worker.waitUntilReady()));
  const seconds = await timed(() => new Promise((resolve) => {
    let completed = 0;
    for (const worker of workers) {
      worker.on('completed', () => ++completed === jobs ? resolve() : watchdog.refresh());
      worker.run().catch(fail);
    }
  }));
  await Promise.all(workers.map((worker) => worker.close()));
  return seconds;
}

const numbers = process.argv.slice(2, 4).map(Number);
if (numbers.length !== 2 || !numbers.every((number) => Number.isInteger(number) && number > 0)) {
  fail(new Error('usage: bullmq_bench.js PORT JOBS [add]'));
}
measure(...numbers, process.argv[4] === 'add').then((rate) => console.log(Math.round(rate)), fail);
