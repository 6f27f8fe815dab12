// The cluster: its ring, its nodes, and what moves between them.

const HUES = [["#1f62a8", "#74b0ee"], ["#a8510a", "#f0a35e"], ["#23282f", "#f1f3f6"], ["#0b6e69", "#5cc4bc"], ["#7a5c00", "#d8bb4a"],
              ["#8d3b72", "#e79ccb"], ["#5f4e9b", "#b9a9ea"], ["#2b6b2f", "#8fd08f"]];
const dark = matchMedia("(prefers-color-scheme: dark)");
const met = new Map();  // node → how many the page has met before it
const places = new Map();  // address → its place, which it keeps
const letters = new Map();  // node → the place of its address
const moves = [];
let leaders = null;  // slot → node
let chosen = null;  // the node whose slots stand out

const hueOf = id => HUES[letters.get(id) % HUES.length][dark.matches ? 1 : 0];
const letterOf = id => { const at = letters.get(id); return (at >= 26 ? String.fromCharCode(64 + Math.floor(at / 26)) : "") + String.fromCharCode(65 + at % 26); };
const addressOf = node => `${node.ip.includes(":") ? `[${node.ip}]` : node.ip}:${node.port ?? node.tls_port}`;

function healthOf(node) {
  const judged = last?.cluster?.health?.nodes.find(other => other.id === node.id)?.state;
  if (judged === "gone" || node.health === "fail" || node.flags?.includes("fail")) return ["bad", "down"];
  if (judged === "failing") return ["bad", "failing disk"];
  if (judged === "slow") return ["warn", "slow disk"];
  if (node.flags?.includes("fail?")) return ["warn", "suspected down"];
  return ["good", "online"];
}

// A node without a disk restarts under a new id, and the cluster lists the old one too until its copies are rebuilt.
function presentNodes(nodes) {
  // Until the old id is found to be down, the one that this page has met later counts.
  const life = node => healthOf(node)[1] === "down" ? -1 : met.get(node.id);
  for (const node of nodes) if (!met.has(node.id)) met.set(node.id, met.size);
  const byAddress = new Map();
  for (const node of nodes) {
    const other = byAddress.get(addressOf(node));
    if (other === undefined || life(node) > life(other)) byAddress.set(addressOf(node), node);
  }
  return [...byAddress.values()];
}

function noteMoves(nodes, at) {
  const now = new Array(SLOTS).fill(null);
  for (const node of nodes) for (const [first, last] of node.slots) now.fill(node.id, first, last + 1);
  const changes = new Map();
  if (leaders !== null) {
    now.forEach((to, slot) => {
      if (to !== null && leaders[slot] !== null && letters.get(leaders[slot]) !== letters.get(to)) {
        const way = leaders[slot] + " " + to;
        changes.set(way, (changes.get(way) || 0) + 1);
      }
    });
    // A slot that has nobody for a moment still comes from the one that had it.
    now.forEach((to, slot) => { now[slot] = to ?? leaders[slot]; });
  }
  leaders = now;
  for (const [way, slots] of changes) {
    const [from, to] = way.split(" ");
    moves.unshift({at, from, to, slots});
  }
  moves.splice(200);
}

// What the last minute's moves come to between two nodes each; what is less than a hundredth of the ring is left out.
function netMoves(at) {
  const net = new Map();
  for (const {at: then, from, to, slots} of moves) {
    if (at - then >= MOVE_SHOWN_MS) continue;
    const [key, sign] = from < to ? [from + " " + to, 1] : [to + " " + from, -1];
    net.set(key, (net.get(key) || 0) + sign * slots);
  }
  return [...net].filter(([, slots]) => Math.abs(slots) > SLOTS / 100).map(([key, slots]) => {
    const [a, b] = key.split(" ");
    return slots > 0 ? {from: a, to: b, slots} : {from: b, to: a, slots: -slots};
  });
}

// Copies on their way from and to this node, of "node=partitions,node=partitions".
function copiesOf(cluster) {
  const self = cluster.nodes.find(node => node.flags?.includes("myself"))?.id;
  const copies = (counts, end) => (counts || "").split(",").map(count => count.split("="))
    .map(([node, partitions]) => ({from: self, to: self, [end]: node, partitions: Number(partitions)}));
  return [...copies(cluster.info.cluster_move_targets, "to"), ...copies(cluster.info.cluster_move_sources, "from")]
    .filter(copy => letters.has(copy.from) && letters.has(copy.to));
}

const point = (turn, radius) => [180 + radius * Math.sin(turn * 2 * Math.PI), 180 - radius * Math.cos(turn * 2 * Math.PI)]
  .map(value => Math.round(value * 10) / 10);

function drawRing(nodes, copies, slotsDown, at) {
  const size = Math.min(21, 420 / nodes.length);
  const turnOf = new Map(nodes.map((node, i) => [node.id, i / nodes.length]));
  const parts = [svg("circle", {cx: 180, cy: 180, r: 104, fill: "none", stroke: "var(--fill)", "stroke-width": 20})];
  for (const node of nodes) {
    let d = "";
    for (const [first, last] of node.slots) {
      const [from, to] = [first / SLOTS, Math.min((last + 1) / SLOTS, first / SLOTS + .9999)];
      d += `M${point(from, 104)}A104 104 0 ${to - from > .5 ? 1 : 0} 1 ${point(to, 104)}`;
    }
    const faded = chosen !== null && chosen !== node.id;
    parts.push(svg("path", {d, class: faded && "faded", fill: "none", stroke: hueOf(node.id), "stroke-width": 20}));
  }
  for (const node of nodes) {
    const [x, y] = point(turnOf.get(node.id), 146);
    const [kind] = healthOf(node);
    const ring = kind === "good" ? {} : {stroke: `var(--${kind})`, "stroke-width": 3, "stroke-dasharray": "4 3"};
    parts.push(svg("circle", {cx: x, cy: y, r: size, fill: kind === "bad" ? "var(--card)" : hueOf(node.id), ...ring}));
    if (size > 8) parts.push(svg("text", {x, y, class: kind === "bad" ? "letter gone" : "letter"}, letterOf(node.id)));
  }
  const isCopied = move => copies.some(copy => copy.from === move.from && copy.to === move.to);
  const recent = [...netMoves(at).filter(move => !isCopied(move)), ...copies].filter(move => turnOf.has(move.from) && turnOf.has(move.to));
  for (const move of recent) {
    const [from, to] = [turnOf.get(move.from), turnOf.get(move.to)];
    const [x1, y1] = point(from + .012, 88), [x2, y2] = point(to - .012, 84);
    const look = move.partitions ? {class: "move copy", "stroke-width": 2} : {class: "move", "stroke-width": 1.5 + 10 * move.slots / SLOTS};
    parts.push(svg("path", {...look, d: `M${x1} ${y1}Q180 180 ${x2} ${y2}`}));
    const turn = Math.atan2(y2 - 180, x2 - 180) * 180 / Math.PI;
    parts.push(svg("path", {class: "head", d: "M5 0-6-5v10z", transform: `translate(${x2} ${y2}) rotate(${turn})`}));
  }
  const led = nodes.reduce((sum, node) => sum + node.slots.reduce((part, [first, last]) => part + last - first + 1, 0), 0);
  const unserved = Math.max(SLOTS - led, slotsDown);
  if (recent.length === 0) {
    parts.push(svg("text", {x: 180, y: 171}, plural(nodes.length, "node", "nodes")),
               svg("text", {x: 180, y: 191, class: "soft"}, unserved === 0 ? "all slots served" : `${count(unserved)} slots not served`));
  }
  const heights = nodes.map(node => point(turnOf.get(node.id), 146)[1]);
  const top = Math.min(60, ...heights.map(y => y - size)) - 5;
  $("ring").setAttribute("viewBox", `0 ${top} 360 ${Math.max(300, ...heights.map(y => y + size)) + 5 - top}`);
  $("ring").replaceChildren(...parts);
  $("ring").setAttribute("aria-label", `The ring of ${count(SLOTS)} slots: ` +
    nodes.map(node => `${letterOf(node.id)} leads ${percent(shareOf(node) * 100)} and is ${healthOf(node)[1]}`).join("; "));
}
const shareOf = node => node.slots.reduce((sum, [first, last]) => sum + last - first + 1, 0) / SLOTS;

function showCluster(status, at) {
  const cluster = status.cluster;
  $("cluster").hidden = !isClustered(status);
  $("server-title").textContent = isClustered(status) ? "This node" : "This server";
  if ($("cluster").hidden) return;
  const error = status.failed.cluster ?? status.failed.nodes;
  $("no-nodes").hidden = !error;
  $("nodes-card").hidden = Boolean(error);
  if (error) {
    $("no-nodes").textContent = whyUnknown(error, "+cluster|info +cluster|shards +cluster|nodes");
    return;
  }
  // A node that is gone leads nothing, whoever it was that announced these slots last.
  const nodes = presentNodes(cluster.nodes).map(node => healthOf(node)[1] === "down" ? {...node, slots: []} : node)
    .sort((a, b) => addressOf(a).localeCompare(addressOf(b), "en", {numeric: true}));
  for (const node of nodes) {
    if (!places.has(addressOf(node))) places.set(addressOf(node), places.size);
    letters.set(node.id, places.get(addressOf(node)));
  }
  nodes.sort((a, b) => letters.get(a.id) - letters.get(b.id));
  noteMoves(nodes, at);
  const copies = copiesOf(cluster);
  drawRing(nodes, copies, cluster.info.cluster_slots_fail ?? 0, at);
  showNodes(nodes, cluster);
  const info = cluster.info;
  const told = [`Each key is meant to be on ${plural(info.cluster_copies, "node", "nodes")}.`];
  if (info.cluster_partitions_moving > 0) told.push(`Copies of ${plural(info.cluster_partitions_moving, "partition", "partitions")} led here are on their way.`);
  if (info.cluster_nodes_joining > 0) told.push(`${plural(info.cluster_nodes_joining, "node is", "nodes are")} joining.`);
  if (info.cluster_nodes_draining > 0) told.push(`${plural(info.cluster_nodes_draining, "node is", "nodes are")} giving away what it has.`);
  $("placing").textContent = told.join(" ");
  $("copies").replaceChildren(...copies.map(copy => el("li", {}, el("time", {}, "now"),
    `copying ${plural(copy.partitions, "partition", "partitions")} from ${letterOf(copy.from)} to ${letterOf(copy.to)}`)));
  $("moves").replaceChildren(...moves.slice(0, 5).map(move => el("li", {}, el("time", {}, clock(move.at)),
    `${plural(move.slots, "slot", "slots")} from ${letterOf(move.from)} to ${letterOf(move.to)}`)));
}

let nodesTold = "";
function showNodes(nodes, cluster) {
  const told = JSON.stringify([nodes.map(node =>
    [node.id, addressOf(node), node.flags, healthOf(node), node.slots, node.availability_zone]), chosen, dark.matches]);
  if (told === nodesTold) return;
  nodesTold = told;
  const focused = document.activeElement?.dataset?.node;
  const zoneOf = node => node.availability_zone || (node.flags?.includes("myself") && cluster.zone) || "";
  const most = largest(nodes.map(shareOf).map(share => share * 1000)) / 1000;
  // On machines of their own nodes have the same configuration, and so the same port for this page.
  const hasPages = new Set(nodes.map(node => node.ip)).size === nodes.length;
  const pageOf = node => `${location.protocol}//${node.ip.includes(":") ? `[${node.ip}]` : node.ip}:${location.port}/`;
  tableOf($("nodes"), [["Node", "text"], ["Health", "text words"], ["Leads"]],
    nodes.map(node => {
      const key = el("button", {type: "button", class: "letter-key", "data-node": node.id, "aria-pressed": chosen === node.id,
                                "aria-label": `${letterOf(node.id)}: show its slots`}, letterOf(node.id));
      key.style.background = hueOf(node.id);
      key.addEventListener("click", () => { chosen = chosen === node.id ? null : node.id; showCluster(last, Date.now()); });
      const [kind, word] = healthOf(node);
      const more = [node.flags?.includes("myself") && "this node", zoneOf(node)].filter(Boolean).join(", ");
      const address = hasPages && !node.flags?.includes("myself") ? el("a", {href: pageOf(node)}, addressOf(node)) : addressOf(node);
      return [el("span", {class: "node"}, key, el("span", {}, address, " ", el("span", {class: "note"}, more))),
              el("span", {class: "health"}, mark(kind), word), {text: percent(shareOf(node) * 100), share: shareOf(node) / most}];
    }));
  if (focused !== undefined) $("nodes").querySelector(`[data-node="${CSS.escape(focused)}"]`)?.focus();
}
