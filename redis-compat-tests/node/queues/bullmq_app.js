// BullMQ, unmodified, as a worker or a producer of queues/queues_test.py.
'use strict';

const fs = require('node:fs');
const readline = require('node:readline');
const {Queue, QueueEvents, Worker} = require('bullmq');

const [role, port] = process.argv.slice(2);
const connection = {host: '127.0.0.1', port: Number(port)};
const note = (line) => fs.appendFileSync('ledger', `${line}\n`);

// A job whose fetch had an unknown outcome is given out again when its lock has expired.
function work() {
  const options =
      {connection, lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 100, runRetryDelay: 100};
  new Worker('jobs', async (job) => {
    note(`done ${job.data.number}`);
    return job.data.number;
  }, options).on('error', console.error);
}

async function produce() {
  const queue = new Queue('jobs', {connection, defaultJobOptions: {attempts: 3}}).on('error', console.error);
  const events = new QueueEvents('jobs', {connection}).on('error', console.error);
  const questions = {
    workers: async () => (await queue.getWorkers()).length,
    unfinished: () => queue.getJobCountByTypes('waiting', 'active', 'delayed', 'failed'),
    result: async () =>
      (await queue.add('job', {number: -1}, {delay: 50})).waitUntilFinished(events),
  };
  for await (const line of readline.createInterface({input: process.stdin})) {
    if (line in questions) {
      console.log(await questions[line]());
    } else {
      await queue.add('job', {number: Number(line)}).then(
        () => note(`acknowledged ${line}`), (error) => note(`refused ${line} ${error.message}`));
    }
  }
}

({work, produce})[role]();
