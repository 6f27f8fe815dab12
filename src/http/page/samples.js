// What two looks at the server tell together.

const isClustered = status => status.info.cluster_enabled === 1;
const isWork = command => !MONITORING.has(command.split("|")[0]);

function callsOf(status) {
  let calls = 0;
  for (const [name, figures] of Object.entries(status.commands || {})) if (isWork(name)) calls += figures.calls;
  return calls;
}
// How many calls took how long: {upper bound in µs: calls}, of all commands or of one.
function timesOf(status, command) {
  const times = new Map();
  for (const [name, pairs] of Object.entries(status.latency_us || {})) {
    if (command === undefined ? !isWork(name) : name !== command) continue;
    let before = 0;
    for (const [bound, upTo] of pairs) {
      times.set(bound, (times.get(bound) || 0) + upTo - before);
      before = upTo;
    }
  }
  return times;
}
function percentiles(after, before, wanted) {
  const found = [...after].map(([bound, calls]) => [bound, calls - (before.get(bound) || 0)])
    .filter(([, calls]) => calls > 0).sort((a, b) => a[0] - b[0]);
  const total = found.reduce((sum, [, calls]) => sum + calls, 0);
  return wanted.map(part => {
    let rank = part * total;
    for (const [bound, calls] of found) {
      // A bound is twice the one below it; within them calls are taken to be spread evenly.
      if (rank <= calls) return bound / 2 * (1 + rank / calls);
      rank -= calls;
    }
    return null;
  });
}

function sampleOf(now, before, at) {
  const info = now.info;
  const sample = {at, memory: info.used_memory, limit: info.maxmemory || null, clients: info.connected_clients,
                  blocked: info.blocked_clients};
  if (now.failed.latency_us) sample.noLatency = whyUnknown(now.failed.latency_us, "+latency|histogram");
  if (before === null || before.info.run_id !== info.run_id) return sample;
  const seconds = (now.time_unix_ms - before.time_unix_ms) / 1000;
  const grown = name => info[name] - before.info[name];
  const calls = callsOf(now) - callsOf(before);
  const lookups = grown("keyspace_hits") + grown("keyspace_misses");
  // Less than before: the statistics were reset between the two.
  if (seconds <= 0 || calls < 0 || lookups < 0) return sample;
  sample.operations = calls / seconds;
  sample.noLatency ??= calls > 0 ? "not tracked" : "no commands";
  sample.hits = lookups > 0 ? 100 * grown("keyspace_hits") / lookups : null;
  sample.evicted = grown("evicted_keys") / seconds;
  sample.expired = grown("expired_keys") / seconds;
  [sample.p50, sample.p99, sample.p999] = percentiles(timesOf(now), timesOf(before), [.5, .99, .999]);
  return sample;
}
