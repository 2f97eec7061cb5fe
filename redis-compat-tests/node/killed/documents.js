// Uses the JSON and Bloom filter methods of node-redis on the standalone port and on the cluster
// port, in RESP2 and RESP3, until its standard input ends. documents_test.py kills a node meanwhile;
// each line from it is answered when the work has gone on.
'use strict';

const readline = require('node:readline');
const {setTimeout: pause} = require('node:timers/promises');
const {createClient, createCluster} = require('redis');
const {assert, eventually, host, main, ports} = require('../compat.js');

const stride = 10;  // so many rounds of each client show that it goes on
let isOver = false;
let isBreaking = false;

async function useJson({json}, key) {
  const other = `${key}other`;
  assert.equal(await json.set(key, '$', {n: 1, s: 'é', on: true, list: [1], deep: {n: 2.5}}), 'OK');
  assert.equal(await json.mSet([{key: other, path: '$', value: {n: 7}}, {key, path: '$.x', value: 0}]), 'OK');
  assert.equal(await json.merge(key, '$', {x: null, deep: {m: 1}}), 'OK');
  assert.deepEqual(await json.numIncrBy(key, '$..n', 2), [3, 4.5]);
  assert.deepEqual(await json.numMultBy(key, '$.n', 2), [6]);
  assert.deepEqual(await json.strAppend(key, '!', {path: '$.s'}), [3]);
  assert.deepEqual(await json.toggle(key, '$.on'), [0]);
  assert.deepEqual(await json.arrAppend(key, '$.list', 'a', null), [3]);
  assert.deepEqual(await json.arrInsert(key, '$.list', 0, {}), [4]);
  assert.deepEqual(await json.arrIndex(key, '$.list', 'a'), [2]);
  assert.deepEqual(await json.arrPop(key, {path: '$.list', index: 0}), [{}]);
  assert.deepEqual(await json.arrTrim(key, '$.list', 0, 1), [2]);
  assert.deepEqual(await json.type(key, {path: '$.list'}), ['array']);
  assert.deepEqual(await json.objKeys(key, {path: '$.deep'}), [['n', 'm']]);
  assert.deepEqual(await json.mGet([key, other], '$.n'), [[6], [7]]);
  assert.equal(await json.clear(key, {path: '$.deep'}), 1);
  assert.equal(await json.del(key, {path: '$.on'}), 1);
  assert.deepEqual(await json.get(key), {n: 6, s: 'é!', list: [1, 'a'], deep: {}});
  assert.ok(await json.debugMemory(key) > 0);
}

async function useFilters({bf}, key) {
  assert.equal(await bf.reserve(key, 0.0001, 2, {EXPANSION: 4}), 'OK');
  assert.equal(await bf.add(key, 'a'), true);
  assert.deepEqual(await bf.mAdd(key, ['a', 'b']), [false, true]);
  assert.deepEqual(await bf.insert(key, ['c'], {NOCREATE: true}), [true]);
  assert.deepEqual(await bf.mExists(key, ['c', 'd']), [true, false]);
  assert.equal(await bf.card(key), 3);
  assert.equal((await bf.info(key))['Number of filters'], 2);
}

// Only a cluster client has a connection to the killed node. A round in which that breaks is given
// up. node-redis 5 asks for a new map only after MOVED, so such rounds fail until the node is back.
async function keepWorking(worker, name) {
  for (let round = 0; !isOver; round += 1) {
    const wasBreaking = isBreaking;
    try {
      await useJson(worker.client, `{${name}:${round}}document`);
      await useFilters(worker.client, `{${name}:${round}}filter`);
      worker.done += 1;
      worker.inRow += 1;
    } catch (error) {
      if (!worker.isCluster || !(wasBreaking || isBreaking)) throw error;
      worker.inRow = 0;
      await pause(10);
    }
  }
  worker.client.destroy();
}

async function follow(workers) {
  for await (const line of readline.createInterface({input: process.stdin})) {
    isBreaking = line.startsWith('kill');
    const before = workers.map(({done}) => done);
    await eventually(async () => workers.every(({done}, i) => done >= before[i] + stride), true);
    if (line.endsWith('back')) await eventually(async () => workers.every(({inRow}) => inRow > 5 * stride), true);
    console.log(`${line}: goes on`);
  }
  isOver = true;
}

main(async () => {
  const workers = [2, 3].flatMap((RESP) => [
    {client: createClient({RESP, socket: {host, port: ports[0]}}), done: 0, inRow: 0},
    {client: createCluster({RESP, rootNodes: [{socket: {host, port: ports[1]}}],
      defaults: {disableOfflineQueue: true}}), done: 0, inRow: 0, isCluster: true}]);
  for (const {client} of workers) await client.on('error', () => {}).connect();
  await Promise.all([follow(workers), ...workers.map(keepWorking)]);
});
