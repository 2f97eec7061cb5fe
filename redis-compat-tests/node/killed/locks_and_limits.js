// Takes one lock and counts against one limit from all nodes, until its standard input ends.
// killed_test.py kills nodes meanwhile; each line from it is answered when the work has gone on.
'use strict';

const readline = require('node:readline');
const {setTimeout: pause} = require('node:timers/promises');
const Redis = require('ioredis');
const Redlock = require('redlock');
const {RateLimiterRedis} = require('rate-limiter-flexible');
const {assert, between, eventually, host, key, main, ports} = require('../compat.js');

const lockMs = 1000;
const stride = 50;  // so many locks, and as many counts, show that the work goes on

let isOver = false;
let holder = null;
let locks = 0;
const counts = [];
let unknownCounts = 0;

// What was sent when a connection broke is not sent again, as it may have been done.
function open(port) {
  const client = new Redis({host, port, enableOfflineQueue: false, maxRetriesPerRequest: 0,
    autoResendUnfulfilledCommands: false, retryStrategy: () => 50});
  return client.on('error', () => {});
}

const limiterOf = (client) => new RateLimiterRedis(
  {storeClient: client, keyPrefix: key('limit'), points: 1e9, duration: 1000});

async function keepLocking(client) {
  const redlock = new Redlock([client], {retryCount: 0});
  while (!isOver) {
    const lock = await redlock.lock(key('lock'), lockMs).catch(() => null);
    if (lock && Date.now() < lock.expiration) {
      assert.ok(!holder || holder.expiration <= Date.now(), 'two hold the lock');
      holder = lock;
      locks += 1;
      await pause(2);
      if (holder === lock) holder = null;
      await lock.unlock().catch(() => {});
    }
    await pause(1);
  }
}

async function keepCounting(client) {
  const limiter = limiterOf(client);
  while (!isOver) {
    await pause(1);
    if (client.status !== 'ready') continue;
    await limiter.consume('visitor').then(
      ({consumedPoints}) => counts.push(consumedPoints), () => unknownCounts += 1);
  }
}

async function follow() {
  for await (const line of readline.createInterface({input: process.stdin})) {
    const [fewestLocks, fewestCounts] = [locks + stride, counts.length + stride];
    await eventually(async () => locks >= fewestLocks && counts.length >= fewestCounts, true);
    console.log(`${line}: goes on`);
  }
  isOver = true;
}

main(async () => {
  const clients = ports.map(open);
  await Promise.all([follow(), ...clients.map(keepLocking), ...clients.map(keepCounting)]);
  assert.equal(new Set(counts).size, counts.length, 'two were told the same count');
  const alive = clients.find((client) => client.status === 'ready');
  const {consumedPoints} = await limiterOf(alive).get('visitor');
  between(consumedPoints, counts.length, counts.length + unknownCounts);
  console.log(`${locks} locks; ${consumedPoints} counted of ${counts.length} that were answered, ` +
    `and ${unknownCounts} that were not`);
});
