// Redis OM's repositories, on hashes and on JSON.
'use strict';

const {EntityId, Repository, Schema} = require('redis-om');
// The version of node-redis that Redis OM depends on.
const {createClient} = require(require.resolve('redis', {paths: [require.resolve('redis-om')]}));
const {assert, connected, host, key, main, ports, runAll} = require('../compat');

const fields = {
  name: {type: 'string'},
  price: {type: 'number', sortable: true},
  hot: {type: 'boolean'},
  text: {type: 'text', weight: 2},
  sizes: {type: 'string[]'},
  added: {type: 'date'},
  origin: {type: 'point'},
};
const drinks = [
  ['earl-grey no. 1', 5, true, 'scented black tea', ['s'], 0],
  ['mocha', 7.5, false, 'black coffee', ['s', 'l'], 43],
  ['sencha', 9, true, 'steamed green tea', ['m'], 138],
].map(([name, price, hot, text, sizes, longitude], i) =>
  ({name, price, hot, text, sizes, added: new Date(2020 + i, 1), origin: {longitude, latitude: 30}}));

async function useRepository(client, dataStructure) {
  const name = key('drink');
  const repository = new Repository(new Schema(name, fields, {dataStructure}), client);
  await repository.createIndex();
  for (const drink of drinks) await repository.save(drink);

  const where = (field) => repository.search().where(field);
  for (const [search, prices] of [
    [repository.search(), [5, 7.5, 9]],
    [where('name').equals('earl-grey no. 1'), [5]],
    [where('name').not.equals('mocha').and('price').gt(5), [9]],
    [where('price').between(6, 8).or('sizes').contains('m'), [7.5, 9]],
    [where('hot').true().and((s) => s.where('price').lt(6).or('name').eq('mocha')), [5]],
    [where('sizes').containsOneOf('l', 'm'), [7.5, 9]],
    [where('text').matches('teas steaming'), [9]],
    [where('text').matches('cof*'), [7.5]],
    [where('text').matches('cofee', {fuzzyMatching: true}), [7.5]],
    [where('text').matchesExactly('black tea'), [5]],
    [where('added').after(new Date(2021, 6)), [9]],
    [where('origin').inRadius((circle) => circle.origin(43, 31).radius(100).miles), [7.5]],
  ]) {
    const found = await search.sortAscending('price').return.all({pageSize: 2});
    assert.deepEqual(found.map((drink) => drink.price), prices, search.query);
    assert.equal(await search.return.count(), prices.length);
  }
  const dearest = await repository.search().return.max('price');
  assert.deepEqual(Object.fromEntries(Object.entries(dearest)), drinks[2]);
  await repository.remove(dearest[EntityId]);

  // A changed schema replaces the index.
  const changed = new Repository(new Schema(name, {name: {type: 'text'}}, {dataStructure}), client);
  await changed.createIndex();
  assert.equal((await changed.search().return.allIds()).length, 2);
  assert.equal(await changed.search().where('name').matches('grey').return.count(), 1);
  await changed.dropIndex();
}

main(() => runAll(
  'Redis OM',
  {hashes: (client) => useRepository(client, 'HASH'), JSON: (client) => useRepository(client, 'JSON')},
  () => connected(createClient({socket: {host, port: ports[0]}})), (client) => client.quit()));
