// Charts of the last five minutes, with a cursor for mouse and keyboard.

const roundUp = value => {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map(step => step * power).find(step => step >= value * .999);
};
const roundUpBytes = value => {
  const unit = 1024 ** Math.floor(Math.log(value) / Math.log(1024));
  return [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024].map(step => step * unit).find(step => step >= value);
};
const CHARTS = [
  {title: "Operations", series: [["operations"]], format: short, unit: () => "per second", least: 10, round: roundUp},
  {title: "Hit ratio", series: [["hits"]], format: percent, unit: () => "of reads find their key", least: 100, round: () => 100,
   none: sample => isThere(sample.operations) ? "no reads" : null},
  {title: "Latency", series: [["p50", "median"], ["p99", "p99"], ["p999", "p99.9"]], format: micros, log: true,
   shown: 1, unit: () => "p99", none: sample => sample.noLatency},
  {title: "Memory", series: [["memory", "used"], ["limit", "limit"]], format: bytes, least: 1 << 20,
   unit: sample => isThere(sample.limit) ? `of ${bytes(sample.limit)}` : "", round: roundUpBytes},
  {title: "Evicted and expired keys", series: [["evicted", "evicted"], ["expired", "expired"]], format: short,
   unit: () => "evicted per second", least: 10, round: roundUp},
  {title: "Clients", series: [["clients", "connected"], ["blocked", "waiting for a key"]], format: short, least: 10, round: roundUp},
];
const samples = [];
let cursorAt = null;  // the moment that is being looked at; null: the last one

const PLOT_LEFT = 54;  // room for what the lines across stand for

const isThere = value => value !== null && value !== undefined;
function nearest(at) {
  return samples.reduce((best, sample) => Math.abs(sample.at - at) < Math.abs(best.at - at) ? sample : best);
}

function makeChart(chart) {
  chart.now = el("p", {class: "now"});
  chart.plot = svg("svg", {class: "plot", tabindex: 0, role: "slider", "aria-label": chart.title + ", the last minutes",
                           "aria-valuemin": 0});
  chart.legend = el("p", {class: "legend"});
  chart.plot.addEventListener("pointermove", event => {
    if (samples.length === 0) return;
    const box = chart.plot.getBoundingClientRect();
    const [first, last] = shownTime();
    cursorAt = nearest(first + (event.clientX - box.left - PLOT_LEFT) / (box.width - PLOT_LEFT) * (last - first)).at;
    drawCharts();
  });
  chart.plot.addEventListener("pointerleave", () => { cursorAt = null; drawCharts(); });
  chart.plot.addEventListener("blur", () => { cursorAt = null; drawCharts(); });
  chart.plot.addEventListener("keydown", event => {
    const last = samples.length - 1;
    if (last < 0) return;
    const at = cursorAt === null ? last : samples.indexOf(nearest(cursorAt));
    const to = {ArrowLeft: at - 1, ArrowDown: at - 1, ArrowRight: at + 1, ArrowUp: at + 1, PageUp: at + 10, PageDown: at - 10,
                Home: 0, End: last, Escape: last}[event.key];
    if (to === undefined) return;
    event.preventDefault();
    cursorAt = to >= last ? null : samples[Math.max(to, 0)].at;
    drawCharts();
  });
  $("charts").append(el("article", {class: "card"}, el("h3", {}, chart.title), chart.now, chart.plot, chart.legend));
}

function shownTime() {
  const last = samples[samples.length - 1].at;
  return [last - Math.min(Math.max(last - samples[0].at, WINDOW_MS_MIN), WINDOW_MS), last];
}

function scaleOf(chart) {
  const values = samples.flatMap(sample => chart.series.map(([key]) => sample[key])).filter(isThere);
  if (chart.log) {
    const low = Math.floor(Math.log10(Math.max(Math.min(...values, 1000), 1)));
    const high = Math.max(Math.ceil(Math.log10(Math.max(...values, 10))), low + 2);
    const ticks = Array.from({length: high - low + 1}, (_, i) => 10 ** (low + i));
    return {ticks, part: value => (Math.log10(Math.max(value, 1)) - low) / (high - low)};
  }
  const top = chart.round(Math.max(chart.least, ...values));
  return {ticks: [0, top / 2, top], part: value => value / top};
}

function drawChart(chart) {
  const width = chart.plot.clientWidth || 300, height = 118, above = 8, below = 17;
  const [first, last] = shownTime();
  const {ticks, part} = scaleOf(chart);
  const x = at => Math.round((PLOT_LEFT + (at - first) / (last - first) * (width - PLOT_LEFT - 2)) * 10) / 10;
  const y = value => Math.round((above + (1 - part(value)) * (height - above - below)) * 10) / 10;
  const parts = [];
  for (const tick of ticks) {
    parts.push(svg("line", {class: "rule", x1: PLOT_LEFT, x2: width, y1: y(tick), y2: y(tick)}),
               svg("text", {x: PLOT_LEFT - 7, y: y(tick) + 4, "text-anchor": "end"}, chart.format(tick)));
  }
  parts.push(svg("text", {x: PLOT_LEFT, y: height - 3}, span((last - first) / 1000) + " ago"),
             svg("text", {x: width, y: height - 3, "text-anchor": "end"}, "now"));
  chart.series.forEach(([key], number) => {
    let line = "", under = "", begin = null, end = null;
    for (const sample of [...samples, {}]) {
      if (isThere(sample[key]) && sample.at >= first) {
        line += `${begin === null ? "M" : "L"}${x(sample.at)} ${y(sample[key])}`;
        begin ??= sample.at;
        end = sample.at;
      } else if (begin !== null) {
        if (begin === end) line += "h.01";
        under += `${line.slice(line.lastIndexOf("M"))}L${x(end)} ${y(ticks[0])}L${x(begin)} ${y(ticks[0])}z`;
        begin = null;
      }
    }
    if (number === 0 && !chart.log) parts.push(svg("path", {class: "under", d: under}));
    parts.push(svg("path", {class: "trace s" + number, d: line}));
  });
  const sample = cursorAt === null ? samples[samples.length - 1] : nearest(cursorAt);
  if (cursorAt !== null) parts.push(svg("line", {class: "cursor", x1: x(sample.at), x2: x(sample.at), y1: above, y2: height - below}));
  chart.plot.replaceChildren(...parts);
  readOut(chart, sample);
}

function readOut(chart, sample) {
  const text = value => isThere(value) ? chart.format(value) : "–";
  const shown = sample[chart.series[chart.shown || 0][0]];
  const unit = isThere(shown) ? chart.unit?.(sample) ?? "" : sample.isUnanswered ? "no answer" : chart.none?.(sample) ?? "collecting";
  const when = cursorAt === null ? "" : ` at ${clock(sample.at)}`;
  chart.now.replaceChildren(text(shown), " ", el("small", {}, unit + when));
  const figures = chart.series.filter(([key, name]) => name && (key !== "limit" || isThere(sample.limit)))
    .map(([key, name]) => `${name} ${text(sample[key])}`);
  chart.legend.replaceChildren(...figures.map((figure, i) => el("span", {},
    svg("svg", {viewBox: "0 0 24 8", "aria-hidden": "true"}, svg("path", {class: "trace s" + i, d: "M1 4H23"})), figure)));
  chart.plot.setAttribute("aria-valuemax", samples.length - 1);
  chart.plot.setAttribute("aria-valuenow", samples.indexOf(sample));
  chart.plot.setAttribute("aria-valuetext", `${cursorAt === null ? "now" : clock(sample.at)}: ${[`${text(shown)} ${unit}`, ...figures].join(", ")}`);
}

function drawCharts() {
  if (samples.length > 0) CHARTS.forEach(drawChart);
}
