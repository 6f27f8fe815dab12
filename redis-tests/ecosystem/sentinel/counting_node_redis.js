// node-redis for sentinel_clients_test.py. It counts the messages that it hears: a subscriber moves only when it is told to.
const { createSentinel } = require("redis");

const sentinelRootNodes = process.env.TORC_TEST_PORTS.split(",").map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const authority = process.env.TORC_TEST_AUTHORITY;
const options = () => authority && { socket: { tls: true, ca: require("fs").readFileSync(authority), servername: "server" } };
const redis = createSentinel({ name: "cache", sentinelRootNodes, nodeClientOptions: options(), sentinelClientOptions: options() })
  .on("error", () => {});
redis.connect().then(async () => {
  await redis.subscribe("ticks", () => redis.incr("count:node-redis").catch(() => {}));
  setInterval(() => redis.publish("ticks", "tick").catch(() => {}), 100);
});
setTimeout(() => process.exit(1), 600_000);
