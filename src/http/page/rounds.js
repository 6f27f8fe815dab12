// Polling the server, and what depends on it: the login, and how old the figures are.

// ---- Old figures

// When the figures on the page were read, and whether the last attempt to renew them has failed.
const dates = {status: null, workload: null, isStatusOld: false, isWorkloadOld: false};

function showDates() {
  for (const section of document.querySelectorAll("section")) {
    const isWorkload = section.id === "workload";
    const isOld = dates.isStatusOld || (isWorkload && dates.isWorkloadOld);
    section.classList.toggle("old", isOld);
    section.classList.toggle("dated", isOld || paused);
    section.style.setProperty("--date", `"${isOld ? "Old" : "Paused"}: as of ${clock(isWorkload ? dates.workload : dates.status)}"`);
  }
}

// ---- Logging in

let authorization = null;  // the header; the password is kept nowhere else, and goes with the page

function askForLogin(error) {
  $("login-error").textContent = error;
  if (!$("login").hidden) return;
  $("login").hidden = false;
  $("login-user").focus();
}

function logIn(event) {
  event.preventDefault();
  const user = $("login-user").value || "default";
  authorization = "Basic " + btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${$("login-password").value}`)));
  $("login-password").value = "";
  $("login-error").textContent = "";
  workloadAt = 0;
  isLoggingIn = true;
  round();
}

const ask = path => fetch(location.origin + path, {cache: "no-store", redirect: "manual", signal: AbortSignal.timeout(ANSWER_MS_MAX),
                                                   headers: authorization === null ? {} : {Authorization: authorization}});

// ---- The rounds

let last = null;
let recent = [];  // what was seen in the last RATES_OVER_MS, the oldest first
let paused = false;
let workloadAt = 0;
let isLoggingIn = false;
let roundCount = 0;
let nextRound = null;

function show(status, before) {
  const info = status.info;
  const seconds = before ? (status.time_unix_ms - before.time_unix_ms) / 1000 : 1;
  const kind = isClustered(status) ? "cluster node" : info.role === "slave" ? "replica" : "single server";
  const address = location.hostname + (info.tcp_port > 0 ? ":" + info.tcp_port : "");
  $("name").textContent = "Torc " + address;
  document.title = address + " – Torc";
  $("about").textContent = `${kind}, version ${info.torc_version}, up ${span(info.uptime_in_seconds)}`;
  dates.status = Date.now();
  for (const section of document.querySelectorAll("section:not(#workload)")) section.hidden = false;
  showCluster(status, Date.now());
  showProgress(status);
  drawCharts();
  showCommands(status, before, seconds);
  showShards(status, before, seconds);
  showData(status);
  showMemory(status);
  showTier(status);
  showAvailable(status);
  showTransactions(status);
  showKeys(status);
  showReplication(status);
  showErrors(status, before, seconds);
  showSlowlog(status);
}

// With this query the server does not make the browser open a dialog of its own.
async function look(path) {
  const reply = await ask(path + "?login=form");
  if (!reply.ok) throw Object.assign(new Error((await reply.text()).trim()), {status: reply.status || undefined});
  return reply.json();
}

// Returns how long to wait for the next round.
function take(status) {
  const before = last !== null && last.info.run_id === status.info.run_id ? last : null;
  samples.push(sampleOf(status, before, Date.now()));
  while (samples[0].at < Date.now() - WINDOW_MS) samples.shift();
  last = status;
  recent = before === null ? [] : recent.filter(seen => seen.time_unix_ms > status.time_unix_ms - RATES_OVER_MS);
  showNotices(noticesOf(status, recent[0] ?? null));
  if (!paused) show(status, recent[0] ?? null);
  recent.push(status);
  // Its figures are from before the silence, and old until they are renewed too.
  if (dates.isStatusOld) [dates.isWorkloadOld, workloadAt] = [true, 0];
  dates.isStatusOld = false;
  if (!paused && Date.now() - workloadAt >= WORKLOAD_MS) {
    workloadAt = Date.now();
    showWorkload(status);
  }
  if (isLoggingIn) {
    isLoggingIn = false;
    $("login").hidden = true;
    $("user").textContent = "Log out";
  }
  return before === null ? POLL_MS / 4 : POLL_MS;  // the first rates come soon
}

// Returns how long to wait for the next round; null: until somebody logs in.
function fail(error) {
  if (samples.length > 0) samples.push({at: Date.now(), isUnanswered: true});
  drawCharts();
  dates.isStatusOld = true;
  const age = dates.status === null ? "" : ` All figures below are old: they are from ${clock(dates.status)}.`;
  if (dates.status !== null) $("about").textContent = `last heard of at ${clock(dates.status)}`;
  if (error.status === undefined) {
    showNotices([["bad", "The server does not answer." + age]], "No answer");
  } else if (error.status === 401 || error.message.startsWith("NOPERM")) {
    const why = error.status === 401 ? error.message : whyUnknown(error.message, "+info");
    askForLogin(authorization === null ? "" : why);
    authorization = null;
    $("user").textContent = "Log in";
    showNotices(age ? [["bad", age.trim()]] : [], "Not logged in");
    return null;
  } else {
    showNotices([["bad", error.message + age]], "Refused");
  }
  return POLL_MS;
}

// A login begins a round at once, and the one under way then counts for nothing.
async function round() {
  clearTimeout(nextRound);
  const number = ++roundCount;
  let wait;
  try {
    const status = await look("/v1/status");
    if (number !== roundCount) return;
    wait = take(status);
    showDates();
    if (!paused) await showWatched();
  } catch (error) {
    if (number === roundCount) wait = fail(error);
    showDates();
  }
  if (number === roundCount && wait !== null) nextRound = setTimeout(round, wait);
}

$("login").addEventListener("submit", logIn);
$("user").addEventListener("click", () => {
  if (authorization !== null) return location.reload();
  if ($("login").hidden) return askForLogin("");
  $("login").hidden = !dates.isStatusOld;
});
$("pause").addEventListener("click", () => {
  paused = !paused;
  $("pause").textContent = paused ? "Resume" : "Pause";
  if (paused) return showDates();
  workloadAt = 0;
  round();
});
CHARTS.forEach(makeChart);
new ResizeObserver(drawCharts).observe($("charts"));
new ResizeObserver(showCurve).observe($("totals"));
$("curve-of").addEventListener("change", showCurve);
dark.addEventListener("change", () => { if (last !== null) showCluster(last, Date.now()); });
round();
