// The search commands of node-redis. COMPAT_PORTS has a standalone port and a cluster port.
'use strict';

const {assert, connected, host, key, main, ports, refused, runAll, runVersions} = require('../compat');

const blob = (...components) => Buffer.from(Float32Array.from(components).buffer);
const values = (reply) => reply.documents.map(({value}) => ({...value}));

async function filledIndex(client) {
  await client.ft.create(key('index'), {
    kind: 'TAG',
    price: {type: 'NUMERIC', SORTABLE: true},
    v: {type: 'VECTOR', ALGORITHM: 'HNSW', TYPE: 'FLOAT32', DIM: 2, DISTANCE_METRIC: 'L2'},
  }, {ON: 'HASH', PREFIX: key('')});
  for (const [price, kind] of ['tea', 'tea', 'coffee'].entries()) {
    await client.hSet(key(price), {kind, price, text: `cups of ${kind}`, v: blob(price, 0)});
  }
  return key('index');
}

const cases = {
  async 'searches'(client) {
    const index = await filledIndex(client);
    const page = await client.ft.search(index, '@kind:{$kind}', {
      PARAMS: {kind: 'tea'}, SORTBY: {BY: 'price', DIRECTION: 'DESC'}, LIMIT: {from: 0, size: 1},
      RETURN: ['price'], TIMEOUT: 5000});
    assert.deepEqual([page.total, values(page)], [2, [{price: '1'}]]);
    assert.deepEqual((await client.ft.searchNoContent(index, '-@kind:{tea}')).documents, [key(2)]);
    const nearest = await client.ft.search(index, '*=>[KNN 2 @v $v AS d]', {
      PARAMS: {v: blob(3, 0)}, SORTBY: 'd', RETURN: ['d', 'kind']});
    assert.deepEqual(values(nearest), [{d: '1', kind: 'coffee'}, {d: '4', kind: 'tea'}]);
  },

  async 'returns JSON'(client) {
    await client.ft.create(key('index'), {'$.a[*]': {type: 'NUMERIC', AS: 'a'}}, {ON: 'JSON', PREFIX: key('')});
    await client.json.set(key('one'), '$', {a: [1, 5], b: 'é'});
    assert.deepEqual(values(await client.ft.search(key('index'), '@a:[4 6]')), [{a: [1, 5], b: 'é'}]);
  },

  async 'aggregates'(client) {
    const {results} = await client.ft.aggregate(await filledIndex(client), '*', {STEPS: [
      {type: 'GROUPBY', properties: '@kind', REDUCE: {type: 'AVG', property: '@price', AS: 'mean'}},
      {type: 'APPLY', expression: 'upper(@kind)', AS: 'kind'},
      {type: 'SORTBY', BY: '@mean'},
    ]});
    assert.deepEqual(results.map((row) => ({...row})), [{kind: 'TEA', mean: '0.5'}, {kind: 'COFFEE', mean: '2'}]);
  },

  async 'manages an index'(client) {
    const index = await filledIndex(client);
    assert.ok((await client.ft._list()).includes(index));
    assert.equal((await client.ft.info(index)).num_docs, 3);
    assert.deepEqual(await client.ft.tagVals(index, 'kind'), ['coffee', 'tea']);
    await client.ft.alter(index, {text: 'TEXT'});
    await client.ft.aliasAdd(key('alias'), index);
    assert.equal((await client.ft.search(key('alias'), 'cup tea')).total, 2);
    await client.ft.dropIndex(index, {DD: true});
    assert.equal(await client.exists(key(0)), 0);
    await refused(client.ft.info(key('alias')), 'Unknown index name');
  },
};

// Version 5 speaks RESP2 by default, and version 6 RESP3.
main(() => runVersions('node-redis', [['5', 'redis', 18], ['6', 'redis6', 20]], async (label, redis) => {
  const close = (client) => client.close();
  await runAll(label, cases, () => connected(redis.createClient({socket: {host, port: ports[0]}})), close);
  const rootNodes = [{socket: {host, port: ports[1]}}];
  await runAll(`${label}, cluster`, cases, () => connected(redis.createCluster({rootNodes})), close);
}));
