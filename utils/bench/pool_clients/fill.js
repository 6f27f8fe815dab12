'use strict';
// Readers of one page that share a connection of ioredis. Started by ../pools.py: fill.js PORT READERS SECONDS
const { setTimeout: sleep } = require('node:timers/promises');
const IoRedis = require('ioredis');

const [port, readers, seconds] = process.argv.slice(2).map(Number);
const redis = new IoRedis({ port, db: 1 });
const end = Date.now() + seconds * 1000;

async function read() {
  while (Date.now() < end) {
    await sleep(Math.random() * 200);
    const began = performance.now();
    const page = await redis.get('page');
    console.log(`read ${performance.now() - began}`);
    if (page !== null) continue;
    console.log(`fill ${Date.now() / 1000}`);
    await sleep(200);
    await redis.set('page', 'page', 'EX', 1);
  }
}

// Grace needs a value that has expired.
redis.set('page', 'page', 'EX', 1).then(() => Promise.all(Array.from({ length: readers }, read))).then(() => redis.quit());
