// Valkey GLIDE's client for clusters, in RESP2 and RESP3. It sends to all masters at the same time.
'use strict';

const {
  ClusterBatch,
  ClusterScanCursor,
  Decoder,
  GlideClusterClient,
  Logger,
  ProtocolVersion,
  Script,
} = require('@valkey/valkey-glide');
const {assert, host, key, main, ports, refused, runAll} = require('./compat.js');

const LIBRARY = '#!lua name=glide\nredis.register_function(\'first\', function(k) return k[1] end)';

async function fill(client, count) {
  const keys = Array.from({length: count}, (_, i) => key(`k:${i}`)).sort();
  assert.equal(await client.mset(Object.fromEntries(keys.map((k) => [k, k]))), 'OK');
  return keys;
}

const cases = {
  'many keys are split': async (client) => {
    const keys = await fill(client, 50);
    assert.deepEqual(await client.mget(keys), keys);
    assert.equal(await client.del(keys), 50);
  },
  'a scan finds each key once': async (client) => {
    assert.equal(await client.flushall(), 'OK');
    const keys = await fill(client, 300);
    const found = [];
    for (let cursor = new ClusterScanCursor(), page; !cursor.isFinished(); found.push(...page)) {
      [cursor, page] = await client.scan(cursor, {count: 40});
    }
    assert.deepEqual(found.sort(), keys);
    assert.deepEqual((await client.customCommand(['KEYS', '*'])).sort(), keys);
    assert.equal(await client.dbsize(), 300);
    assert.ok(keys.includes(await client.randomKey()));
  },
  'pipelines and transactions': async (client) => {
    for (const isAtomic of [false, true]) {
      const batch = new ClusterBatch(isAtomic).set(key('n'), '1').incr(key('n')).get(key('n'));
      assert.deepEqual(await client.exec(batch, true), ['OK', 2, '2']);
    }
  },
  'scripts': async (client) => {
    const script = new Script('return redis.call(\'incr\', KEYS[1])');
    assert.equal(await client.scriptFlush(), 'OK');
    assert.deepEqual(await client.scriptExists([script.getHash()]), [false]);
    assert.equal(await client.invokeScript(script, {keys: [key('n')]}), 1);
    assert.deepEqual(await client.scriptExists([script.getHash()]), [true]);
  },
  'functions': async (client) => {
    assert.equal(await client.functionFlush(), 'OK');
    assert.equal(await client.functionLoad(LIBRARY), 'glide');
    const dump = await client.customCommand(
        ['FUNCTION', 'DUMP'], {route: 'randomNode', decoder: Decoder.Bytes});
    assert.equal(await client.functionDelete('glide'), 'OK');
    assert.equal(await client.functionRestore(dump), 'OK');
    assert.equal(await client.fcall('first', [key('k')], []), key('k'));
    assert.equal(await client.functionDelete('glide'), 'OK');
    await refused(client.functionDelete('absent'), 'Library not found');
  },
  'users and statistics of all nodes': async (client) => {
    assert.equal(await client.customCommand(['ACL', 'SETUSER', 'glide']), 'OK');
    assert.equal(await client.customCommand(['ACL', 'DELUSER', 'glide']), 1);
    assert.equal(await client.configResetStat(), 'OK');
    assert.equal(Object.keys(await client.info()).length, ports.length);
  },
};

main(async () => {
  Logger.init('off');
  for (const [protocol, readFrom] of [['RESP2', 'primary'], ['RESP3', 'preferReplica']]) {
    const open = () => GlideClusterClient.createClient({
      addresses: [{host, port: ports[0]}],
      protocol: ProtocolVersion[protocol],
      readFrom,
      requestTimeout: 20000,
      advancedConfiguration: {connectionTimeout: 10000},
    });
    await runAll(`GLIDE ${protocol}`, cases, open, (client) => client.close());
  }
});
