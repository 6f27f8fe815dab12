// The cache as a whole, from /v1/workload.

let workload = null;
const CAUSES = [["misses_first_use", "first use"], ["misses_expired", "expired"], ["misses_deleted", "deleted"],
                ["misses_evicted", "evicted"], ["misses_refused", "write refused"], ["misses_unknown", "not known"]];

const ranked = (rank, format) => ({text: isThere(rank) ? format(rank) : "–", rank: rank ?? -1});
const ratio = share => percent(Math.round(1000 * share) / 10);
const hitRatio = ({hits, misses}) => hits + misses > 0 ? hits / (hits + misses) : null;
function barred(rows, name, format) {
  const most = largest(rows.map(row => row[name]));
  return row => ({...ranked(row[name], format), share: row[name] / most});
}

function memoryUses({bytes: used, key_bytes: keys, copy_bytes: copies}) {
  if (!isThere(keys)) return "";
  return [["keys", keys], ["copies", copies], ["all else", used - keys - copies]].filter(([, part]) => part > 0)
    .map(([name, part]) => `${name} ${bytes(part)}`).join(", ");
}

function curedShare(stats) {
  const cured = stats.misses_evicted + stats.misses_refused, [least, most] = [cured, cured + stats.misses_unknown].map(part => part / stats.misses);
  if (stats.misses === 0) return "–";
  if (most - least < .01) return ratio(least);
  return most - least > .99 ? "not known" : `${Math.round(100 * least)} to ${percent(Math.round(100 * most))}`;
}

// `isPartial`: some partitions have no leader, and only leaders count keys.
function showTotals({stats, failed}, isPartial) {
  if (!stats) return $("totals").replaceChildren(el("div", {}, el("h3", {}, "Hit ratio, keys and memory"),
                                                    el("p", {class: "note"}, whyUnknown(failed.stats, "+pool|stats"))));
  const figure = (title, value, ...notes) => el("div", {}, el("h3", {}, title), el("p", {class: "now"}, value),
                                                ...notes.map(note => el("p", {class: "note"}, note)));
  const causes = CAUSES.filter(([name]) => stats[name] > 0);
  $("totals").replaceChildren(
    figure("Hit ratio", ranked(hitRatio(stats), ratio).text, `of the last ${short(stats.hits + stats.misses)} reads`),
    figure(isPartial ? "Keys that are served" : "Keys", short(stats.keys), `${short(stats.evicted_keys)} evicted since the start`),
    figure("Memory", bytes(stats.bytes), stats.limit_bytes > 0 ? `of ${bytes(stats.limit_bytes)}` : "no limit", memoryUses(stats)),
    figure("Misses that more memory cures", curedShare(stats), stats.policy),
    el("p", {class: "note", id: "causes"}, causes.length === 0 ? "" :
      "Why keys were missed: " + causes.map(([name, words]) => `${words} ${ratio(stats[name] / stats.misses)}`).join(", ") + "."));
}

function showCurve() {
  if (workload === null) return;
  const stats = workload.stats;
  if (!stats) {
    for (const id of ["curve", "curve-of"]) $(id).toggleAttribute("hidden", true);
    $("curve-note").textContent = whyUnknown(workload.failed.stats, "+pool|stats");
    return;
  }
  const names = ["", ...stats.pools.map(pool => pool.name)], chosen = names.includes($("curve-of").value) ? $("curve-of").value : "";
  if (JSON.stringify(names) !== JSON.stringify([...$("curve-of").options].map(option => option.value))) {
    $("curve-of").replaceChildren(...names.map(name => el("option", {value: name, selected: name === chosen && ""}, name ? `pool ${cut(name, 32)}` : "all keys")));
  }
  $("curve-of").hidden = names.length === 1;
  const of = stats.pools.find(pool => pool.name === chosen) ?? stats;
  const here = of.curve.findIndex(([limit]) => limit === of.limit_bytes);
  $("curve").toggleAttribute("hidden", here < 0 || hitRatio(of) === null);
  if (here < 0 || hitRatio(of) === null) {
    $("curve-note").textContent = here < 0 ? "There is a curve only with maxmemory, and without a disk tier." : "Nothing was read lately.";
    return;
  }
  drawCurve(of.curve, here);
  const [limit, twice, error] = of.curve[here + 1];
  $("curve-note").textContent = (of.misses_refused > 0 ? "Writes were refused for lack of memory. " : "") +
    (error > .05 && twice - error <= hitRatio(of) ? "The sample does not tell yet what more memory would do." :
     `With ${bytes(limit)} the hit ratio would be ${ratio(twice)}, give or take ${(100 * error).toFixed(1)} points.`);
}

function drawCurve(points, here) {
  const width = $("curve").clientWidth || 300, height = 190, above = 22, below = 22, left = 66, right = 30;
  const low = Math.min(Math.floor(5 * Math.max(Math.min(...points.map(([, hits, error]) => hits - error)), 0)) / 5, .8);
  const x = i => left + i / (points.length - 1) * (width - left - right);
  const y = share => above + (1 - (Math.min(Math.max(share, low), 1) - low) / (1 - low)) * (height - above - below);
  const line = sign => points.map(([, hits, error], i) => `${x(i)} ${y(hits + sign * error)}`);
  const isHigh = y(points[here][1]) < height / 2;
  $("curve").replaceChildren(
    ...[low, (low + 1) / 2, 1].flatMap(tick => [svg("line", {class: "rule", x1: 44, x2: width, y1: y(tick), y2: y(tick)}),
                                                svg("text", {x: 37, y: y(tick) + 4, "text-anchor": "end"}, ratio(tick))]),
    svg("path", {class: "band", d: `M${[...line(1), ...line(-1).reverse()].join("L")}z`}),
    svg("path", {class: "trace s0", d: "M" + line(0).join("L")}),
    ...points.flatMap(([limit, hits], i) => [
      svg("circle", {cx: x(i), cy: y(hits), r: i === here ? 5 : 3, class: i === here && "here"}),
      svg("text", {x: x(i), y: y(hits) - 10, "text-anchor": "middle", class: i === here && "said"}, percent(Math.round(100 * hits))),
      svg("text", {x: x(i), y: height - 4, "text-anchor": "middle"}, width < 420 ? bytes(limit).replace(/ (.)iB/, "$1") : bytes(limit))]),
    svg("text", {class: "said", x: x(here), y: y(points[here][1]) + (isHigh ? 22 : -24), "text-anchor": "middle"}, "you are here"));
  $("curve").setAttribute("aria-label", points.map(([limit, hits], i) => `${bytes(limit)}: ${ratio(hits)}${i === here ? ", you are here" : ""}`).join("; "));
}

function showPrefixes({prefixes, stats, failed}, isPartial) {
  // The server leaves out the families whose keys the user may not read.
  const withheld = stats ? "You may not see this: it needs the right to read the keys." : "None that you may read.";
  const none = stats?.keys !== 0 ? withheld : isPartial ? "No keys are served." : "No keys.";
  const rows = prefixes ?? [];
  const [memory, misses] = [barred(rows, "bytes", bytes), barred(rows, "misses", short)];
  const ttl = row => row.expires < row.keys / 2 || row.keys === 0 ? null : row.avg_ttl / 1000;
  showTable("Prefixes", [["Prefix", "text code"], ["Keys", "optional"], ["Memory"], ["Unpacked", "optional"], ["Hit ratio", "optional"], ["Misses"], ["TTL left", "optional"], ["Never read"]],
    rows.map(row => [row.db > 0 ? `${row.prefix} (db ${row.db})` : row.prefix, ranked(row.keys, short), memory(row), ranked(row.plain_bytes, bytes),
                     ranked(hitRatio(row), ratio), misses(row), ranked(ttl(row), span), ranked(row.never_read, share => percent(Math.round(100 * share)))]),
    {within: "workload-tables", wide: true, sortedBy: 2, rowsMax: 12,
     empty: failed.prefixes ? whyUnknown(failed.prefixes, "+pool|prefixes") : none,
     note: "From samples, of the keys that you may read." + (stats ? ` Reads are those of the last ${span(stats.seconds)}.` : "")});
}

function showPoolStats({stats}) {
  const pools = stats?.pools ?? [];
  const memory = barred(pools, "bytes", bytes);
  showTable("Pools", [["Pool", "text"], ["Policy", "text optional"], ["Keys", "optional"], ["Memory"], ["Limit", "optional"], ["Evicted", "optional"],
                      ["Hit ratio"], ["At 2 × limit"]],
    pools.map(pool => [pool.name, pool.policy, ranked(pool.keys, short), memory(pool), ranked(pool.limit_bytes || null, bytes),
                       ranked(pool.evicted_keys, short), ranked(hitRatio(pool), ratio),
                       ranked(hitRatio(pool) === null ? null : pool.curve.find(([limit]) => limit > pool.limit_bytes)?.[1], ratio)]),
    {within: "workload-tables", wide: true, sortedBy: 3});
}

function showBusiest(now, before) {
  // Since the last reading; of a client that is new in the list, since it has connected.
  const ratesOf = (figures, earlier) => {
    const isKnown = earlier && earlier.tot_cmds <= figures.tot_cmds;
    const seconds = isKnown ? (now.time_unix_ms - before.time_unix_ms) / 1000 : figures.age + 1 || null;
    const rate = name => seconds === null ? null : (figures[name] - (isKnown ? earlier[name] : 0)) / seconds;
    return {commands: rate("tot_cmds"), received: rate("tot_net_in"), sent: rate("tot_net_out")};
  };
  const show = (title, heading, rows, more) => {
    const commands = barred(rows, "commands", rate => short(Math.round(rate)));
    showTable(title, [[heading, "text"], ["Commands / s"], ["Received / s", "optional"], ["Sent / s"]],
      rows.map(row => [row.who, commands(row), ranked(row.received, bytes), ranked(row.sent, bytes)]),
      {within: "workload-tables", wide: true, sortedBy: 1, rowsMax: 8, ...more});
  };
  const placeOf = client => `${client.id} ${client.addr} ${client.laddr}`;
  const unlisted = now.busy_clients - now.clients?.length;
  const since = before ? `In the last ${span((now.time_unix_ms - before.time_unix_ms) / 1000)}` : null;
  const known = new Map((before?.clients ?? []).map(client => [placeOf(client), client]));
  show("Busiest clients", "Client", (now.clients ?? []).map(client => ({
    who: [client.name, client.addr, client.user !== "default" && `(${client.user})`].filter(Boolean).join(" "),
    ...ratesOf(client, known.get(placeOf(client)))})),
    {empty: now.failed.clients ? whyUnknown(now.failed.clients, "+client|list") : "No client has sent a command in the last ten seconds.",
     note: (since ? `${since}; for a client that is new here, since it connected.` : "Since each of them connected.") +
       (unlisted > 0 ? ` ${count(unlisted)} more are busy, and not listed.` : "")});
  const users = Object.entries(now.users ?? {});
  show("Users", "User", users.length > 1 ? users.map(([who, figures]) => ({who, ...ratesOf(figures, before?.users?.[who])})) : [],
       {note: since ? `${since}.` : "Collecting."});
}

function workloadTitle(status) {
  const asked = workload.stats?.nodes, all = status.cluster?.nodes && presentNodes(status.cluster.nodes).length;
  if (!isClustered(status) || !asked) return "The cache";
  if (!all) return `The cache, as ${plural(asked, "node reports", "nodes report")} it`;
  return asked >= all ? `The cache, on ${plural(asked, "node", "nodes")}` : `The cache, on ${asked} of ${all} nodes`;
}

// The rest of the page does without it.
async function showWorkload(status) {
  const before = workload, asker = authorization;
  const fresh = await look("/v1/workload").catch(error => error.status === undefined ? null :
    {failed: {stats: error.message, prefixes: error.message, clients: error.message}});
  if (asker !== authorization) return;
  dates.isWorkloadOld = fresh === null;
  if (fresh !== null) {
    workload = fresh;
    dates.workload = Date.now();
    $("workload").hidden = false;
    $("workload-title").textContent = workloadTitle(status);
    const isPartial = status.cluster?.info.cluster_slots_fail > 0;
    showTotals(workload, isPartial);
    showCurve();
    showPrefixes(workload, isPartial);
    showPoolStats(workload);
    showBusiest(workload, before?.time_unix_ms ? before : null);
  }
  showDates();
}
