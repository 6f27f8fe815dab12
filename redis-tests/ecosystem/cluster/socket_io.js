'use strict';
// Two chat servers that know each other only through a cluster: socket.io's sharded adapter over ioredis.
// cluster_clients_test.py starts it. A write of its trickle is a message that a visitor of the other server hears.

const assert = require('node:assert');
const http = require('node:http');
const { createShardedAdapter } = require('@socket.io/redis-adapter');
const { Cluster } = require('ioredis');
const { Server } = require('socket.io');
const { io: connectTo } = require('socket.io-client');
const { ports, until, run } = require('./common.js');

async function connect() {
  const cluster = new Cluster(ports.map((port) => ({ host: '127.0.0.1', port })), { shardedSubscribers: true });
  // Before that it does not know at which node a channel is.
  await new Promise((resolve) => { cluster.once('ready', resolve); });
  return cluster;
}

async function chatServer() {
  const listener = http.createServer();
  const io = new Server(listener, { adapter: createShardedAdapter(await connect(), await connect()), serveClient: false });
  io.on('connection', (socket) => {
    socket.on('join', (room, done) => { Promise.resolve(socket.join(room)).then(() => done()); });
  });
  await new Promise((resolve) => { listener.listen(0, '127.0.0.1', resolve); });
  return { io, url: `http://127.0.0.1:${listener.address().port}` };
}

async function visitor(url) {
  const socket = connectTo(url, { transports: ['websocket'], forceNew: true });
  const heard = new Set();
  socket.on('said', (text) => heard.add(text));
  await new Promise((resolve, reject) => { socket.on('connect', resolve); socket.on('connect_error', reject); });
  return { heard, join: (room) => socket.emitWithAck('join', room) };
}

async function main() {
  const servers = [await chatServer(), await chatServer()];
  const [ann, bob] = [await visitor(servers[0].url), await visitor(servers[1].url)];
  // Again and again: pub/sub keeps nothing for a server that is still subscribing.
  const say = (room, text) => until(() => { servers[0].io.to(room).emit('said', text); return bob.heard.has(text); });
  const tasks = async (name) => {
    // The adapter counts servers at the nodes that its client knows, which learns of one that has returned by a MOVED.
    const count = ({ io }) => { io.emit('said', 'to all'); return io.of('/').adapter.serverCount(); };
    await until(async () => (await Promise.all(servers.map(count))).every((counted) => counted === 2));
    await Promise.all([ann.join(name), bob.join(name)]);
    await say(name, `hello ${name}`);
    assert.equal((await servers[0].io.in(name).fetchSockets()).length, 2);
  };
  await run(tasks, (key) => say('before', key));
}

main();
