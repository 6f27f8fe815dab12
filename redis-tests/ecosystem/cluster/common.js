'use strict';
// What the programs in this folder share. cluster_clients_test.py starts them, and says what they print and why.

const fs = require('node:fs');

const ports = process.env.TORC_TEST_PORTS.split(',').map(Number);
const range = (count) => Array.from({ length: count }, (_, i) => i);
const pause = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });

// Asks every few milliseconds until `done` answers true; fails after twenty seconds.
async function until(done) {
  const deadline = Date.now() + 20_000;
  while (!(await done())) {
    if (Date.now() > deadline) throw new Error(`waited in vain: ${done}`);
    await pause(5);
  }
}

// Writes one value after the other and says how each write ended, until the test says that it is over.
async function trickle(write) {
  for (let number = 1; !fs.existsSync(process.env.TORC_TEST_OVER); ++number) {
    try {
      await write(`trickle:${number}`, String(number));
      console.log(`+ ${number}`);
    } catch (error) {
      console.log(`- ${number} ${error}`);
    }
    await pause(1);  // a steady trickle, no flood
  }
}

// Tasks, the trickle, the same tasks again with the same clients, and the end.
async function run(tasks, write) {
  for (const name of ['before', 'after']) {
    if (!process.env.TORC_TEST_ONLY_WRITES) await tasks(name);
    console.log(`ok ${name}`);
    if (name === 'before') await trickle(write);
  }
  console.log('done');
  process.exit(0);
}

module.exports = { ports, range, until, run };
