// ioredis for sentinel_clients_test.py.
const Redis = require("ioredis");

const sentinels = process.env.TORC_TEST_PORTS.split(",").map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const authority = process.env.TORC_TEST_AUTHORITY;
const tls = authority && { ca: require("fs").readFileSync(authority), servername: "server" };
const redis = new Redis({ name: "cache", sentinels, tls, sentinelTLS: tls, enableTLSForSentinelMode: Boolean(tls) }).on("error", () => {});
setInterval(() => redis.incr("count:ioredis").catch(() => {}), 100);
setTimeout(() => process.exit(1), 600_000);
