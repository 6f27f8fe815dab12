// Long tasks and their progress.

const TASKS = {load: "Loading the data set", save: "Saving a snapshot", rewrite: "Rewriting the AOF", copy_out: "Copying to a replica",
               copy_in: "Copying from the primary", repair: "Repairing available keys", move: "Moving partitions led here"};

function progressText(task) {
  const amount = value => task.unit === "bytes" ? bytes(value) : `${short(value)} ${task.unit}`;
  const done = isThere(task.percent) ? percent(task.percent) + (task.total ? ` of ${amount(task.total)}` : "") : `${amount(task.done)} so far`;
  return `${done}, ${amount(task.per_second)}/s` + (task.seconds_left >= 0 ? `, ${span(task.seconds_left)} left` : "");
}

function showProgress(status) {
  const tasks = {...status.progress}, cluster = status.cluster?.info;
  if (cluster?.cluster_partitions_moving > 0) {
    tasks.move = {unit: "bytes", percent: cluster.cluster_move_percent, per_second: cluster.cluster_move_bytes_per_second,
                  seconds_left: cluster.cluster_move_seconds_left};
  }
  $("progress").hidden = Object.keys(tasks).length === 0;
  $("tasks").replaceChildren(...Object.entries(tasks).map(([name, task]) => el("li", {}, el("span", {}, TASKS[name]),
    el("span", {class: "note"}, progressText(task)), el("progress", {max: 100, value: task.percent, "aria-label": TASKS[name]}))));
}
