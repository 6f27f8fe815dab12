// What needs attention, and the one word for the state.

const isMoving = info => info?.cluster_partitions_moving > 0 || info?.cluster_move_sources;

// The cluster's own findings; for a user who may not ask for them, what CLUSTER INFO counts.
function clusterNotices({health, info}) {
  const sentence = text => `${text[0].toUpperCase()}${text.slice(1)}.`;
  const kinds = {down: "bad", catching_up: isMoving(info) ? "busy" : "warn"};
  if (health) return health.findings.map(({state, cause, remedy}) => [kinds[state] ?? "warn", `${sentence(cause)} ${sentence(remedy)}`]);
  if (info.cluster_health === "safe") return [];
  return [[info.cluster_health === "down" ? "bad" : "warn",
           `Partitions down: ${info.cluster_partitions_down}, at risk: ${info.cluster_partitions_at_risk}. CLUSTER HEALTH says why.`]];
}

function noticesOf(status, before) {
  const info = status.info, found = [];
  const add = (kind, text) => found.push([kind, text]);
  const refusals = status.errors.OOM?.count ?? 0;
  const isRefusing = before !== null && gained(refusals, before.errors.OOM?.count) > 0;
  if (isRefusing) {
    add("bad", "Writes have been refused for lack of memory in the last minute. More memory would help: raise maxmemory, or the max of a full pool.");
  }
  if (info.loading === 1) add("warn", `The data set is being loaded: ${info.loading_loaded_perc ?? "?"}%.`);
  if (info.aof_last_write_status === "err") add("bad", "The last write to the append-only log failed. Look at the disk.");
  if (info.aof_last_bgrewrite_status === "err") add("warn", "The last rewrite of the append-only log failed. Look at the disk.");
  if (info.rdb_last_bgsave_status === "err") add("bad", "The last snapshot could not be saved. Look at the disk.");
  if (info.tier_failing || info.tier_read_errors > 0) add("bad", "The disk of the tier has failed to write or read. The log says why.");
  const pools = Object.entries(status.pools);
  const mayGive = pools.some(([, pool]) => pool.policy !== "noeviction" && (info.maxdisk || pool.used_memory > 1.05 * pool.min_memory));
  const evictsNothing = info.maxmemory_policy === "noeviction" && !mayGive;
  for (const [name, pool] of pools) {
    if (!info.maxdisk && pool.policy === "noeviction" && pool.max_memory > 0 && pool.used_memory > .9 * pool.max_memory) {
      add("warn", `The pool ${name} is nearly full, and evicts nothing: writes to it will be refused. Raise its max.`);
    }
  }
  if (evictsNothing && info.tier_used_bytes > .9 * info.maxdisk) {
    add("warn", "The disk tier is nearly full, and nothing is evicted (maxmemory-policy noeviction): writes will be refused. Raise maxdisk.");
  }
  if (!isRefusing && !info.maxdisk && info.maxmemory > 0 && evictsNothing && info.used_memory > .9 * info.maxmemory) {
    add("warn", "Memory is nearly full, and nothing is evicted (maxmemory-policy noeviction): " +
      (refusals > 0 ? "writes have been refused." : "writes will be refused.") + " More memory would help: raise maxmemory.");
  }
  if (info.role === "slave" && info.master_link_status !== "up") add("bad", `There is no link to the primary ${info.master_host}:${info.master_port}. The log says why.`);
  if (!isClustered(status)) return found;
  status.cluster ? found.push(...clusterNotices(status.cluster)) :
    add("unknown", `Is the cluster healthy? ${whyUnknown(status.failed.cluster, "+cluster|info")}`);
  if (info.available_all_nodes_reached === 0) {
    add("warn", "Some nodes are out of reach. Available keys are served, and what is written apart is merged when they are back.");
  }
  return found;
}

let noticesTold = "";
function showNotices(found, state) {
  const rank = {bad: 3, warn: 2, unknown: 1, busy: 0};
  found.sort((a, b) => rank[b[0]] - rank[a[0]]);
  const worst = found.length === 0 ? (state ? "unknown" : "good") : found[0][0] === "busy" ? "good" : found[0][0];
  const moving = isMoving(last?.cluster?.info);
  const word = state || {good: moving ? "Rebalancing" : "Healthy", unknown: "Health not known", warn: "Needs attention",
                         bad: "Critical"}[worst];
  const told = JSON.stringify([found, word]);
  if (told === noticesTold) return;
  noticesTold = told;
  $("state").className = worst;
  $("state").replaceChildren(mark(worst === "good" && moving ? "busy" : worst), word);
  $("notices").replaceChildren(...found.map(([kind, text]) => el("li", {class: kind}, mark(kind), text)));
}
