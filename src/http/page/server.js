// The tables of this server, from /v1/status.

function showShards(now, before, seconds) {
  const shards = Object.entries(now.shards);
  const rates = shards.map(([name, figures]) => {
    const earlier = before && before.shards[name];
    return earlier ? gained(figures.commands, earlier.commands) / seconds : null;
  });
  showTable("Shards", [["Shard", "text"], ["Commands / s"], ["Clients"], ["Queue"], ["Slow turns"]],
    shards.map(([name, figures], i) => [name, rates[i] === null ? "–" : {text: short(Math.round(rates[i])), share: rates[i] / largest(rates)},
                                        count(figures.clients), count(figures.queue), count(figures.slow_turns)]),
    {note: `Commands of ${period(seconds)}; slow turns ${SINCE_START}.`});
}

function showCommands(now, before, seconds) {
  const ROWS_MAX = 8;
  const used = Object.entries(before ? now.commands ?? {} : {}).filter(([name]) => isWork(name)).map(([name, figures]) => {
    const of = counter => gained(figures[counter], before.commands?.[name]?.[counter]);
    const calls = of("calls");
    return {name, calls, since: figures.calls, each: of("usec") / calls, failed: of("failed_calls") + of("rejected_calls"),
            slow: calls > 0 ? percentiles(timesOf(now, name), timesOf(before, name), [.99])[0] : null};
  }).filter(row => row.calls + row.failed > 0).sort((a, b) => b.calls + b.failed - a.calls - a.failed);
  const rows = [...used.slice(0, ROWS_MAX).sort((a, b) => b.since - a.since), ...used.slice(ROWS_MAX)];
  const most = largest(rows.map(row => row.calls));
  showTable("Commands", [["Command", "text code"], ["Calls / s"], ["Mean"], ["p99", "optional"], ["Failed"]],
    rows.map(row => [row.name, {text: short(row.calls / seconds), share: row.calls / most}, row.each > 0 ? micros(row.each) : "–",
                     row.slow === null ? "–" : micros(row.slow), count(row.failed)]),
    {rowsMax: ROWS_MAX, note: `In ${period(seconds)}.`,
     empty: now.failed.commands ? whyUnknown(now.failed.commands, "+info") : before ? `None in ${period(seconds)}.` : "Collecting."});
}

function showKeys(now) {
  const hot = now.hotkeys;
  const off = "Not collected. HOTKEYS START METRICS 3 CPU NET SIZE begins to.";
  const lists = [["Keys that take the most time", "by_cpu_time_us", "Time", micros],
                 ["Keys that move the most bytes", "by_net_bytes", "Sent and received", bytes],
                 ["Largest keys", "by_size_bytes", "Memory", bytes]];
  showTable("Hot keys", [], [], {empty: hot ? null : now.failed.hotkeys ? whyUnknown(now.failed.hotkeys, "+hotkeys|get") : off});
  for (const [title, name, heading, format] of lists) {
    const pairs = hot?.[name] ?? [];
    showTable(title, [["Key", "text code"], [heading]],
      pairs.map(([key, figure]) => [key, {text: format(figure), share: figure / pairs[0][1]}]),
      {rowsMax: 8, note: hot?.tracking_active === 1 ? "Of those used since the collection began." : "Collection has ended.",
       empty: hot?.[name] ? "None so far." : null});
  }
}

function showSlowlog(now) {
  const entries = (now.slowlog || []).filter(entry => isWork(entry.command[0].toLowerCase()));
  const none = now.slowlog?.length > 0 ? "Its latest entries are all commands of monitoring." : "It is empty.";
  showTable("Slow log", [["When", "text tight"], ["Took", "tight"], ["Command", "text code"], ["Client", "text optional"]],
    entries.map(entry => [clock(entry.time_unix_s * 1000), micros(entry.duration_us), cut(entry.command.map(word => cut(word, 48)).join(" "), 160),
                          [cut(entry.client_name, 48), entry.client].filter(Boolean).join(" ")]),
    {wide: true, rowsMax: 10, note: "The latest entries.", empty: now.failed.slowlog ? whyUnknown(now.failed.slowlog, "+slowlog|get") : none});
}

function showData(now) {
  const types = Object.entries(now.types).sort((a, b) => b[1].bytes - a[1].bytes);
  const most = largest(types.map(([, figures]) => figures.bytes));
  const databases = Object.entries(now.databases);
  const keys = databases.reduce((sum, [, figures]) => sum + figures.keys, 0);
  const expires = databases.reduce((sum, [, figures]) => sum + figures.expires, 0);
  showTable("Data", [["Type", "text"], ["Keys"], ["Memory"]],
    types.map(([name, figures]) => [name, count(figures.keys), {text: bytes(figures.bytes), share: figures.bytes / most}]),
    {note: `${plural(keys, "key", "keys")}, ${count(expires)} with a deadline.`,
     empty: keys > 0 ? `${plural(keys, "key", "keys")}, not counted by type.` : isClustered(now) ? "This node leads no keys." : "No keys."});
}

function showMemory(now) {
  const info = now.info, cluster = now.cluster?.info;
  const uses = [["Keys and values", sumOf(Object.values(now.types).map(figures => figures.bytes))],
                ["Copies of other nodes' keys", info.mem_cluster_copies],
                ["Hash tables", info.mem_tables],
                ["Dictionaries for packing", info.packing_dictionary_bytes],
                ["Clients' buffers", info.mem_clients_normal],
                ["Writes kept for replicas", info.mem_total_replication_buffers],
                ["Writes kept for other nodes", cluster?.cluster_log_memory_bytes],
                ["Writes kept for CHANGES", cluster?.cluster_changes_memory_bytes],
                ["Writes on their way to the AOF", info.mem_aof_buffer],
                ["Scripts and functions", info.used_memory_vm_total],
                ["The empty server", info.used_memory_startup]].filter(([, used]) => used > 0).sort((a, b) => b[1] - a[1]);
  uses.push(["All else", Math.max(info.used_memory - sumOf(uses.map(([, used]) => used)), 0)]);
  showTable("What the memory is used for", [["Use", "text"], ["Memory"]],
    uses.map(([name, used]) => [name, {text: bytes(used), share: used / info.used_memory}]),
    {note: `${bytes(info.used_memory)} in all. With its code and what the allocator keeps, the process takes ${bytes(info.used_memory_rss)}.` +
           (info.packed_keys > 0 ? ` Packing keeps ${bytes(info.packed_plain_bytes)} in ${bytes(info.packed_stored_bytes)}.` : "")});
}

function showReplication(now) {
  const info = now.info;
  if (info.role === "slave") {
    const up = info.master_link_status === "up";
    return showTable("Replication", [["Primary", "text"], ["Link", "text"], ["Heard of it"]],
      [[`${info.master_host}:${info.master_port}`, up ? "up" : "down", `${info.master_last_io_seconds_ago} s ago`]]);
  }
  showTable("Replication", [["Replica", "text"], ["State", "text"], ["Behind"], ["Heard of it"]],
    Object.values(now.replicas).map(replica => [`${replica.ip}:${replica.port}`, replica.state,
      bytes(Math.max(info.master_repl_offset - replica.offset, 0)), `${replica.lag} s ago`]),
    {empty: isClustered(now) ? null : "No replicas."});
}

function showTier(now) {
  const info = now.info;
  showTable("Disk tier", [["", "text"], ["At this server"]], info.maxdisk === undefined ? [] : [
    ["Keys in memory", count(info.tier_keys_in_memory)],
    ["Keys on disk", count(info.tier_keys_on_disk)],
    ["Used of maxdisk", `${bytes(info.tier_used_bytes)} of ${bytes(info.maxdisk)}`],
    ["Reads served from memory", `${Math.round(100 * info.tier_memory_hit_ratio)} %`],
    ["Reads served from disk", `${Math.round(100 * info.tier_disk_hit_ratio)} %`],
    ["Keys read from disk", count(info.tier_loaded_keys)],
    ["Disk reads for each", String(info.tier_reads_per_load)],
    ["Write amplification", String(info.tier_write_amplification)],
    ["Write stalls", count(info.tier_write_stalls)]], {note: `Reads and writes ${SINCE_START}.`});
}

function showAvailable(now) {
  const info = now.info;
  const rules = [info.available_prefixes, info.available_databases === "" ? "" : `database ${info.available_databases}`];
  showTable("Available keys", [["", "text"], ["At this node"]], info.available_items === undefined ? [] : [
    ["Values, fields and members", count(info.available_items)],
    ["Kept for other nodes", bytes(info.available_hint_bytes)],
    ["Rounds with too few copies", count(info.available_quorums_missed)],
    ["Siblings made", count(info.available_siblings_made)],
    ["Sent to repair others", count(info.available_items_repaired)]],
    {note: `${rules.filter(Boolean).join(", ")}. Rounds, siblings and repairs since the node started.`});
}

function showTransactions(now) {
  const info = now.cluster?.info;
  showTable("Transactions over several slots", [["", "text"], ["At this node"]], !(info?.cluster_stats_transactions > 0) ? [] : [
    ["Run for its clients", count(info.cluster_stats_transactions)],
    ["Tries that met a lock", count(info.cluster_stats_transaction_conflicts)],
    ["Tries repeated", count(info.cluster_stats_transaction_retries)],
    ["Waited for locks", `${count(Math.round(info.cluster_stats_lock_wait_us / 1000))} ms`]], {note: "Since the node started."});
}

// The strings that the address names: /#key=a&key=b
async function showWatched() {
  const keys = new URLSearchParams(location.hash.slice(1)).getAll("key").slice(0, 16);
  const rows = await Promise.all(keys.map(async key => {
    const reply = await ask(`/v1/keys/${encodeURIComponent(key)}`);
    const text = cut(await reply.text(), 200);
    return [key, reply.ok ? text : {403: "(you may not see this)", 404: "(none)", 421: "(at another node)"}[reply.status] ?? `(not known: ${text})`];
  }));
  showTable("Watched keys", [["Key", "text code"], ["Value at this node", "text code"]], rows);
}

function showErrors(now, before, seconds) {
  const errors = Object.entries(now.errors).map(([name, {count: all}]) => ({name, all, lately: before && gained(all, before.errors[name]?.count)}))
    .sort((a, b) => b.lately - a.lately || b.all - a.all);
  showTable("Errors that clients got", [["Error", "text code"], ["Lately"], ["In all"]],
    errors.map(({name, all, lately}) => [name, lately === null ? "–" : count(lately), count(all)]),
    {rowsMax: 8, note: `Lately: in ${period(seconds)}. In all: ${SINCE_START}.`, empty: `None ${SINCE_START}.`});
}
