'use strict';
// A cluster through node-redis. cluster_clients_test.py starts it.

const assert = require('node:assert');
const { createCluster } = require('redis');
const { ports, range, until, run } = require('./common.js');

const kCount = 500;
const heard = [];
let cluster;
let isConnected = false;

// node-redis 4 asks for the slots anew when a node says MOVED, and not when one is lost: what is for that node waits until it
// returns, in a Redis Cluster too. So commands fail at once here, and whoever sees one fail makes a new client.
async function connect() {
  cluster = createCluster({
    rootNodes: ports.map((port) => ({ url: `redis://127.0.0.1:${port}` })),
    defaults: { disableOfflineQueue: true, socket: { reconnectStrategy: false } },
    maxCommandRedirections: 64,  // it overlooks the keys of EVAL, and tries nodes at random
  });
  cluster.on('error', () => {});
  isConnected = false;
  await cluster.connect();
  isConnected = true;
}

async function reconnect() {
  await cluster.disconnect().catch(() => {});
  await connect().catch(() => {});
}

async function write(key, value) {
  // A client that could not reach a node at its start keeps that error for the node's slots, also after its return.
  if (!isConnected) await reconnect();
  try {
    await cluster.set(key, value);
  } catch (error) {
    await reconnect();
    throw error;
  }
}

async function values(name) {
  const keys = range(kCount).map((i) => `${name}:${i}`);
  await Promise.all(keys.map((key, i) => cluster.set(key, i)));
  assert.deepEqual(await Promise.all(keys.map((key) => cluster.get(key))), range(kCount).map(String));
  const seen = new Set();
  for (const node of cluster.masters) {
    const client = await cluster.nodeClient(node);
    for await (const keys of client.scanIterator({ MATCH: `${name}:*`, COUNT: 50 })) keys.forEach((key) => seen.add(key));
  }
  assert.equal(seen.size, kCount);
}

async function oneSlot(name) {
  const [a, b] = [`{${name}}a`, `{${name}}b`];
  assert.deepEqual(await cluster.multi().mSet([a, '1', b, '2']).incr(a).mGet([a, b]).exec(), ['OK', 2, ['2', '2']]);
  const script = "return redis.call('GET', KEYS[1]) + redis.call('GET', KEYS[2])";
  assert.equal(await cluster.eval(script, { keys: [a, b] }), 4);
  // The library splits an MGET by slot, but cannot split this.
  await assert.rejects(cluster.sUnion([a, 'another']), /CROSSSLOT/);
}

async function subscriptions(name) {
  const hear = (text) => heard.push(text);
  await cluster.subscribe(`news:${name}`, hear);
  await until(async () => { await cluster.publish(`news:${name}`, name); return heard.includes(name); });
  await cluster.unsubscribe(`news:${name}`, hear);
  const sharded = `sharded ${name}`;
  await cluster.sSubscribe(`sharded:${name}`, hear);
  await until(async () => { await cluster.sPublish(`sharded:${name}`, sharded); return heard.includes(sharded); });
  await cluster.sUnsubscribe(`sharded:${name}`, hear);
}

async function tasks(name) {
  await values(name);
  await oneSlot(name);
  await subscriptions(name);
}

connect().then(() => run(tasks, write));
