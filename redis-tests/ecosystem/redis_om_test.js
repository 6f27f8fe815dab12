'use strict';
// Entities that are found by their fields: redis-om, over hashes and over JSON. With TORC_TEST_CLUSTER set, the port is that
// of a node, and the client a cluster client.

const assert = require('node:assert');
const { test, before, after } = require('node:test');
// The node-redis that redis-om is made for, and brings along.
const { createClient, createCluster } = require(require.resolve('redis', { paths: [require.resolve('redis-om')] }));
const { Schema, Repository, EntityId } = require('redis-om');
const { port, lacks } = require('./common.js');

const url = `redis://127.0.0.1:${port}`;
const client = process.env.TORC_TEST_CLUSTER ? createCluster({ rootNodes: [{ url }] }) : createClient({ url });
const send = (...words) => (process.env.TORC_TEST_CLUSTER ? client.sendCommand(undefined, false, words) : client.sendCommand(words));
before(() => client.connect());
after(() => client.disconnect());

const FIELDS = {
  maker: { type: 'string' },
  code: { type: 'string', caseSensitive: true },
  title: { type: 'text', sortable: true, weight: 2 },
  notes: { type: 'text', stemming: false },
  inventor: { type: 'text', matcher: 'dm:en' },
  price: { type: 'number', sortable: true },
  sold: { type: 'boolean' },
  made: { type: 'date', sortable: true },
  shop: { type: 'point' },
  labels: { type: 'string[]' },
  secret: { type: 'string', indexed: false },
};
const BIKES = {
  a: { maker: 'Wheel & Co.', code: 'Ab-1', title: 'Racing bikes for the road', notes: 'running', inventor: 'John Smith', price: 900,
    sold: true, made: new Date('2020-05-01'), shop: { longitude: 13.4, latitude: 52.5 }, labels: ['light', 'fast'], secret: 'x' },
  b: { maker: 'Wheel & Co.', code: 'ab-1', title: 'A folding bike', notes: 'runs', inventor: 'Mary Jones', price: 450.5,
    sold: false, made: new Date('2022-01-01'), shop: { longitude: 2.35, latitude: 48.85 }, labels: ['light', 'in town'] },
  c: { maker: 'me@example.org', code: 'C', title: 'Cargo tricycle', price: -1, sold: false, made: new Date('2024-12-24'), labels: ['slow'] },
};
const ids = (entities) => entities.map((entity) => entity[EntityId]);

// A test with a repository of its own, which has the three bikes.
function withBikes(name, dataStructure, body) {
  test(`${name} (${dataStructure})`, async (t) => {
    if (await lacks(t, send, 'ft.search', 'json.set')) return;
    const bikes = new Repository(new Schema('bike', FIELDS, { dataStructure }), client);
    await bikes.createIndex();
    try {
      for (const [id, bike] of Object.entries(BIKES)) await bikes.save(id, bike);
      await body(bikes);
    } finally {
      for (const id of await bikes.search().return.allIds()) await bikes.remove(id);
      await bikes.dropIndex();
    }
  });
}

for (const structure of ['HASH', 'JSON']) {
  withBikes('entities are saved, changed and removed', structure, async (bikes) => {
    const bike = await bikes.fetch('a');
    assert.deepStrictEqual(Object.fromEntries(Object.entries(bike)), BIKES.a);
    await bikes.save({ ...bike, price: 5, labels: ['old'] });
    assert.deepStrictEqual(await bikes.search().where('labels').contains('old').return.allIds(), ['a']);
    assert.strictEqual(await bikes.search().where('price').gt(500).return.count(), 0);
    await bikes.remove('a');
    await bikes.expire('b', 0);
    assert.deepStrictEqual(ids(await bikes.search().return.all()), ['c']);
  });

  withBikes('every kind of field is searched', structure, async (bikes) => {
    const cases = [
      [(s) => s.where('maker').eq('wheel & co.'), 'ab'],
      [(s) => s.where('maker').eq('me@example.org'), 'c'],
      [(s) => s.where('maker').not.eq('me@example.org'), 'ab'],
      [(s) => s.where('code').eq('Ab-1'), 'a'],
      [(s) => s.where('price').between(400, 900), 'ab'],
      [(s) => s.where('price').lt(450.5), 'c'],
      [(s) => s.where('price').eq(-1), 'c'],
      [(s) => s.where('price').not.gte(0), 'c'],
      [(s) => s.where('sold').true(), 'a'],
      [(s) => s.where('sold').false(), 'bc'],
      [(s) => s.where('made').after(new Date('2022-01-01')), 'c'],
      [(s) => s.where('made').onOrBefore('2022-01-01'), 'ab'],
      [(s) => s.where('labels').contains('in town'), 'b'],
      [(s) => s.where('labels').containsOneOf('fast', 'slow'), 'ac'],
      [(s) => s.where('shop').inRadius((circle) => circle.origin(13, 52).radius(100).kilometers), 'a'],
      [(s) => s.where('title').match('bike'), 'ab'],
      [(s) => s.where('title').match('road racing'), 'a'],
      [(s) => s.where('title').match('tri*'), 'c'],
      [(s) => s.where('title').not.match('bike'), 'c'],
      [(s) => s.where('title').matchExact('folding bike'), 'b'],
      [(s) => s.where('title').matchExact('bike folding'), ''],
      [(s) => s.where('title').match('kargo', { fuzzyMatching: true, levenshteinDistance: 1 }), 'c'],
      [(s) => s.where('notes').match('running'), 'a'],
      [(s) => s.where('inventor').match('Jon Smyth'), 'a'],
      [(s) => s.where('sold').true().or('price').lt(0), 'ac'],
      [(s) => s.where('labels').contains('light').and((inner) => inner.where('sold').false().or('price').gt(1000)), 'b'],
    ];
    for (const [narrow, expected] of cases) {
      const search = narrow(bikes.search());
      assert.strictEqual(ids(await search.return.all()).sort().join(''), expected, search.query);
    }
    assert.strictEqual(await bikes.searchRaw('@price:[0 +inf] -@labels:{fast}').return.firstId(), 'b');
  });

  withBikes('results are sorted, counted and paged', structure, async (bikes) => {
    assert.deepStrictEqual(await bikes.search().sortDescending('price').return.allIds(), ['a', 'b', 'c']);
    assert.deepStrictEqual(await bikes.search().sortAscending('title').return.allIds(), ['b', 'c', 'a']);
    assert.strictEqual(await bikes.search().return.maxId('made'), 'c');
    assert.strictEqual((await bikes.search().return.min('price')).price, -1);
    for (let i = 0; i < 40; ++i) await bikes.save({ maker: 'many', price: i });
    const many = () => bikes.search().where('maker').eq('many');
    assert.strictEqual(await many().return.count(), 40);
    assert.strictEqual(new Set(await many().return.allIds({ pageSize: 7 })).size, 40);
    assert.deepStrictEqual((await many().sortBy('price').return.page(10, 3)).map((bike) => bike.price), [10, 11, 12]);
  });

  withBikes('another schema replaces the index', structure, async (bikes) => {
    await bikes.createIndex();
    const schema = new Schema('bike', { ...FIELDS, secret: { type: 'string' } }, { dataStructure: structure, useStopWords: 'OFF' });
    const changed = new Repository(schema, client);
    await changed.createIndex();
    assert.deepStrictEqual(await changed.search().where('secret').eq('x').and('title').match('the').return.allIds(), ['a']);
  });
}
