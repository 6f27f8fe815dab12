"use strict";
// Every two seconds `round` reads /v1/status, whose figures mostly count from the server's start. Two readings that follow one
// another make a sample, which the charts keep for five minutes; tables compare with the reading of a minute ago. What has changed
// hands in the cluster is seen from who led which slot before. Every ten seconds it reads /v1/workload too.
//
// The page says only what it knows. A part that the server has not told is named as such, with the reason, never shown as empty
// or healthy. A count has its period, a list says how many rows it leaves out, and figures that are not renewed are marked.
//
// What comes from the server is only ever put into the page as text, never as markup: the policy that the page is served with
// would not let markup in.

const POLL_MS = 2000;
const WORKLOAD_MS = 10000;
const ANSWER_MS_MAX = 10000;
const WINDOW_MS = 5 * 60 * 1000;
const WINDOW_MS_MIN = 60 * 1000;
const MOVE_SHOWN_MS = 60 * 1000;
const RATES_OVER_MS = 60 * 1000;  // in tables, so that their rows stay where they are
const SLOTS = 16384;
// What this page and other monitoring ask for is no work that the server is there for.
const MONITORING = new Set(["info", "latency", "slowlog", "hotkeys", "config", "cluster", "hello", "auth", "client", "command", "replconf",
                            "pool", "acl"]);

const $ = id => document.getElementById(id);
const SVG = "http://www.w3.org/2000/svg";

function fillIn(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== false && value !== null && value !== undefined) element.setAttribute(name, value);
  }
  element.append(...children.filter(child => child !== null && child !== undefined));
  return element;
}
const el = (tag, attributes = {}, ...children) => fillIn(document.createElement(tag), attributes, children);
const svg = (tag, attributes = {}, ...children) => fillIn(document.createElementNS(SVG, tag), attributes, children);

// ---- Figures as text

function count(value) {
  if (value >= 100 || Number.isInteger(value)) return Math.round(value).toLocaleString("en");
  return value.toLocaleString("en", {maximumFractionDigits: value >= 10 ? 1 : 2});
}
function scaled(value, step, units) {
  let at = 0;
  while (Math.abs(value) >= step && at + 1 < units.length) { value /= step; ++at; }
  const digits = at === 0 || value >= 100 ? 0 : 1;
  return Number(value.toFixed(digits)) + (units[at] ? " " + units[at] : "");
}
const short = value => value < 10000 ? count(value) : scaled(value, 1000, ["", "k", "M", "G", "T"]);
const bytes = value => scaled(value, 1024, ["B", "KiB", "MiB", "GiB", "TiB"]);
const micros = value => value < 1000 ? Math.round(value) + " µs" : value < 1e6 ? Number((value / 1000).toPrecision(3)) + " ms" :
  Number((value / 1e6).toPrecision(3)) + " s";
const percent = value => (Number.isInteger(value) ? value : value.toFixed(1)) + "%";
function span(seconds) {
  const [days, hours, minutes] = [seconds / 86400, seconds / 3600, seconds / 60].map(Math.floor);
  if (days > 0) return `${days} d ${hours % 24} h`;
  if (hours > 0) return `${hours} h ${minutes % 60} min`;
  return minutes > 0 ? `${minutes} min` : `${Math.floor(seconds)} s`;
}
const clock = ms => new Date(ms).toLocaleTimeString("en-GB");
const cut = (text, length_max) => text.length > length_max ? text.slice(0, length_max) + "…" : text;
const plural = (number, one, many) => `${count(number)} ${number === 1 ? one : many}`;
const sumOf = numbers => numbers.reduce((sum, number) => sum + number, 0);
// Why a part is missing: `error` is the server's, `permission` what the part needs.
const whyUnknown = (error, permission) =>
  error.startsWith("NOPERM") ? `You may not see this: it needs ${permission}.` : `Not known: ${cut(error, 200)}`;
const SINCE_START = "since the server started, or since CONFIG RESETSTAT";

// ---- A state is a shape and a word besides its colour

const SHAPES = {
  good: "M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1zM7 11.4 3.9 8.3l1.2-1.2L7 9l3.9-3.9 1.2 1.2z",
  warn: "M8 1 .6 14.5h14.8zM7.2 5.6h1.6l-.2 4.6H7.4zM8 11.2a1 1 0 1 1 0 2 1 1 0 0 1 0-2z",
  bad: "M4.9 1h6.2L15 4.9v6.2L11.1 15H4.9L1 11.1V4.9zM5.8 4.6 4.6 5.8 6.8 8l-2.2 2.2 1.2 1.2L8 9.2l2.2 2.2 1.2-1.2L9.2 8l2.2-2.2-1.2-1.2L8 6.8z",
  unknown: "M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1zM4 7h8v2H4z",
  busy: "M1 6h9.2L7.6 3.4 9 2l5 5v1H1zm14 4H5.8l2.6 2.6L7 14 2 9V8h13z",
};
const mark = kind => svg("svg", {class: "mark " + kind, viewBox: "0 0 16 16", "aria-hidden": "true"},
  svg("path", {d: SHAPES[kind], fill: "currentColor", "fill-rule": "evenodd"}));
