// ioredis for sentinel_clients_test.py.
const Redis = require("ioredis");

const sentinels = process.env.TORC_TEST_PORTS.split(",").map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const redis = new Redis({ name: "cache", sentinels }).on("error", () => {});
setInterval(() => redis.incr("count:ioredis").catch(() => {}), 100);
setTimeout(() => process.exit(1), 600_000);
