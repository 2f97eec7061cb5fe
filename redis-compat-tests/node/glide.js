// Valkey GLIDE's standalone client, in RESP2 and RESP3. It checks the type of each reply.
'use strict';

const {Batch, GlideClient, Logger, ProtocolVersion} = require('@valkey/valkey-glide');
const {assert, host, key, main, ports, runAll} = require('./compat.js');

const cases = {
  'a transaction on collections': async (client) => {
    const [hash, set, sorted] = ['hash', 'set', 'sorted'].map(key);
    const batch = new Batch(true)
                      .hset(hash, {f: 'v'})
                      .hget(hash, 'f')
                      .sadd(set, ['m'])
                      .smembers(set)
                      .zadd(sorted, {m: 1.5})
                      .zscore(sorted, 'm');
    assert.deepEqual(await client.exec(batch, true), [1, 'v', 1, new Set(['m']), 1, 1.5]);
  },
  'a consumer group': async (client) => {
    const stream = key('stream');
    const id = await client.xadd(stream, [['f', 'v']]);
    assert.equal(await client.xgroupCreate(stream, 'g', '0'), 'OK');
    assert.deepEqual(
        await client.xreadgroup('g', 'c', {[stream]: '>'}),
        [{key: stream, value: {[id]: [['f', 'v']]}}]);
    assert.equal((await client.xinfoStream(stream, {fullOptions: true})).groups[0]['pel-count'], 1);
  },
};

main(async () => {
  Logger.init('off');
  for (const protocol of ['RESP2', 'RESP3']) {
    const open = () => GlideClient.createClient({
      addresses: [{host, port: ports[0]}],
      protocol: ProtocolVersion[protocol],
      requestTimeout: 20000,
      advancedConfiguration: {connectionTimeout: 10000},
    });
    await runAll(`GLIDE ${protocol}`, cases, open, (client) => client.close());
  }
});
