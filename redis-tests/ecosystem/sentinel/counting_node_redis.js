// node-redis for sentinel_clients_test.py. It counts the messages that it hears: a subscriber moves only when it is told to.
const { createSentinel } = require("redis5");

const sentinelRootNodes = process.env.TORC_TEST_PORTS.split(",").map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const redis = createSentinel({ name: "cache", sentinelRootNodes }).on("error", () => {});
redis.connect().then(async () => {
  await redis.subscribe("ticks", () => redis.incr("count:node-redis").catch(() => {}));
  setInterval(() => redis.publish("ticks", "tick").catch(() => {}), 100);
});
setTimeout(() => process.exit(1), 600_000);
