'use strict';
// BullMQ's jobs or Express's sessions. Started by ../pools.py: jobs.js jobs|sessions PORT put|count COUNT
const { setTimeout: sleep } = require('node:timers/promises');
const { Queue, Worker } = require('bullmq');
const { RedisStore } = require('../../../redis-tests/ecosystem/session_store.js');
const { createClient } = require('redis');

const [kind, port, step, count] = process.argv.slice(2);
const connection = { host: '127.0.0.1', port: Number(port) };
const numbers = Array.from({ length: Number(count) }, (_, i) => i);
const text = 'x'.repeat(500);

async function jobs() {
  const queue = new Queue('mail', { connection });
  if (step === 'put') {
    for (const number of numbers) await queue.add('mail', { number, text });
    return;
  }
  const done = new Set();
  new Worker('mail', async (job) => done.add(job.data.number), { connection, concurrency: 10 }).on('error', () => {});
  for (let i = 0; i < 1200 && await queue.getJobCountByTypes('waiting', 'active') > 0; ++i) await sleep(100);
  console.log(`found ${numbers.filter((number) => done.has(number)).length}`);
}

async function sessions() {
  const store = new RedisStore({ client: await createClient({ socket: connection }).on('error', () => {}).connect() });
  const fail = (error, value) => { if (error) throw error; return value; };
  let found = 0;
  for (const number of numbers) {
    if (step === 'put') await store.set(`user${number}`, { cookie: {}, text }, fail);
    else found += await store.get(`user${number}`, fail) ? 1 : 0;
  }
  console.log(`found ${found}`);
}

({ jobs, sessions })[kind]().then(() => process.exit(0));
