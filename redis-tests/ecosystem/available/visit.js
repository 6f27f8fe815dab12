'use strict';
// visit.js HOST PORT [COOKIE]: one visit, with express-session's sessions in the server. Prints the cookie and its visits.

const express = require('express');
const session = require('express-session');
const { RedisStore } = require('../session_store.js');
const { createClient } = require('redis');

const [host, port, cookie = ''] = process.argv.slice(2);
const client = createClient({ socket: { host, port: Number(port) } });
const store = new RedisStore({ client });
const app = express();
app.use(session({ store, secret: 'a secret', resave: false, saveUninitialized: false }));
app.get('/', (request, response) => response.json(request.session.visits = (request.session.visits ?? 0) + 1));
const server = app.listen(0, '127.0.0.1', async () => {
  await client.connect();
  const response = await fetch(`http://127.0.0.1:${server.address().port}`, { headers: { cookie } });
  console.log(response.headers.get('set-cookie')?.split(';')[0] ?? cookie, await response.json());
  process.exit(0);
});
