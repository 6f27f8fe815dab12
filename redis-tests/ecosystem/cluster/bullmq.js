'use strict';
// Job queues in a cluster through BullMQ, whose prefix has a hash tag. cluster_clients_test.py starts it.

const assert = require('node:assert');
const { Cluster } = require('ioredis');
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');
const { ports, range, until, run } = require('./common.js');

const kPrefix = '{jobs}';
// Events count from the first on, not from whenever their reader gets to ask. A job that was taken by a request whose reply
// died with its node is found again in seconds, not in a minute.
const kOptions = { lastEventId: '0-0', lockDuration: 3000, stalledInterval: 1000 };
const connect = () => new Cluster(ports.map((port) => ({ host: '127.0.0.1', port })), {
  redisOptions: { maxRetriesPerRequest: null },
});
const redis = connect();
const make = (Kind, ...words) => {
  const made = new Kind(...words, { connection: connect(), prefix: kPrefix, ...kOptions });
  made.on('error', () => {});
  return made;
};
const sums = make(Queue, 'sums');
const results = make(QueueEvents, 'sums');
make(Worker, 'sums', async (job) => job.data.a + job.data.b);
const flows = make(FlowProducer);
make(Worker, 'flows', async (job) => Object.values(await job.getChildrenValues()).reduce((a, b) => a + b, 0));
const writes = make(Queue, 'writes');
make(Worker, 'writes', async (job) => { await redis.set(job.data.key, job.data.value); });

async function tasks() {
  await results.waitUntilReady();
  const jobs = await sums.addBulk(range(50).map((i) => ({ name: 'sum', data: { a: i, b: i } })));
  assert.deepEqual(await Promise.all(jobs.map((job) => job.waitUntilFinished(results, 20_000))), range(50).map((i) => 2 * i));
  const delayed = await sums.add('later', { a: 1, b: 2 }, { delay: 50 });
  assert.equal(await delayed.waitUntilFinished(results, 20_000), 3);
  const flow = await flows.add({
    name: 'total', queueName: 'flows', children: range(5).map((i) => ({ name: 'part', queueName: 'sums', data: { a: i, b: 1 } })),
  });
  await until(async () => (await flow.job.getState()) === 'completed');
  // What was acknowledged in the trickle is a job, which a worker does some time: the test looks for its key.
  await until(async () => {
    const counts = await writes.getJobCounts('wait', 'active', 'delayed', 'failed');
    return Object.values(counts).every((count) => count === 0);
  });
}

run(tasks, (key, value) => writes.add('write', { key, value }, { attempts: 10, backoff: 100 }));
