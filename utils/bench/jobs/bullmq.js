'use strict';
// bullmq.js PORT NAME COUNT: so many empty jobs go through the queue of that name. Started by standalone.py.

const { Queue, Worker } = require('bullmq');

const [port, name, count] = process.argv.slice(2);
const connection = { host: '127.0.0.1', port: Number(port) };

async function main() {
  const queue = new Queue(name, { connection });
  const worker = new Worker(name, async () => {}, { connection, concurrency: 10 });
  let left = Number(count);
  const done = new Promise((resolve) => worker.on('completed', () => --left === 0 && resolve()));
  for (let i = 0; i < Number(count); ++i) await queue.add('job', { i }, { removeOnComplete: true });
  await done;
  await Promise.all([worker.close(), queue.close()]);
}

main();
