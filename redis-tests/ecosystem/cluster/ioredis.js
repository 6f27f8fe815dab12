'use strict';
// A cluster through ioredis. cluster_clients_test.py starts it.

const assert = require('node:assert');
const { Cluster } = require('ioredis');
const { ports, range, until, run } = require('./common.js');

const kCount = 500;
const connect = () => new Cluster(ports.map((port) => ({ host: '127.0.0.1', port })), { enableAutoPipelining: true });
const redis = connect();
// Stays subscribed while a node is lost, whichever it listened at.
const listener = connect();
const heard = [];
listener.on('message', (_, text) => heard.push(text));

async function pipelines(name) {
  const keys = range(kCount).map((i) => `${name}:${i}`);
  // It does not follow MOVED for a part of a batch: such a client has to ask where the slots are when a node has returned.
  await new Promise((resolve) => { redis.refreshSlotsCache(resolve); });
  await Promise.all(keys.map((key, i) => redis.set(key, i)));
  assert.deepEqual(await Promise.all(keys.map((key) => redis.get(key))), range(kCount).map(String));
  // ioredis sends a pipeline to one node, so its keys are in one slot.
  const pipeline = redis.pipeline();
  for (const i of range(kCount)) pipeline.incrby(`{${name}}n`, i);
  assert.equal((await pipeline.exec()).at(-1)[1], kCount * (kCount - 1) / 2);
  const seen = new Set();
  for (const node of redis.nodes('master')) {
    for await (const some of node.scanStream({ match: `${name}:*`, count: 50 })) some.forEach((key) => seen.add(key));
  }
  assert.equal(seen.size, kCount);
}

async function oneSlot(name) {
  const [a, b] = [`{${name}}a`, `{${name}}b`];
  assert.deepEqual(await redis.multi().mset(a, 1, b, 2).incr(a).mget(a, b).exec(), [[null, 'OK'], [null, 2], [null, ['2', '2']]]);
  redis.defineCommand('sum', { numberOfKeys: 2, lua: "return redis.call('GET', KEYS[1]) + redis.call('GET', KEYS[2])" });
  assert.equal(await redis.sum(a, b), 4);
  await assert.rejects(redis.mget(a, 'another'), /same slot/);
}

async function waits(name) {
  const waiter = connect();
  const element = waiter.blpop(`${name}:queue`, 20);
  await until(async () => (await Promise.all(redis.nodes('master').map((node) => node.info('clients'))))
    .some((told) => !told.includes('blocked_clients:0')));
  await redis.rpush(`${name}:queue`, 'element');
  assert.deepEqual(await element, [`${name}:queue`, 'element']);
  waiter.disconnect();
}

async function tasks(name) {
  await pipelines(name);
  await oneSlot(name);
  await waits(name);
  await listener.subscribe('news');
  await until(async () => { await redis.publish('news', name); return heard.includes(name); });
}

run(tasks, (key, value) => redis.set(key, value));
