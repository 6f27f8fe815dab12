// Cards with a table that can be sorted and expanded.

const cards = new Map();

// A card with a table; it is made anew only when something in it has changed, so that text can be selected.
// columns: [heading, class]; cells: text, or {text, share, rank} with a bar below it if it has a share, or an element.
// With `sortedBy`, a column's place, the headings sort the rows by their cells' ranks. Beyond `rowsMax` a button shows the rest.
function showTable(title, columns, rows, options = {}) {
  const {note = null, wide = false, empty = null, within = "tables", sortedBy = null, rowsMax = Infinity} = options;
  let card = cards.get(title);
  if (card === undefined) {
    card = {element: el("article", {class: "card" + (wide ? " wide" : "")}), told: "", column: sortedBy, sign: -1, showsAll: false};
    cards.set(title, card);
    $(within).append(card.element);
  }
  const told = JSON.stringify([rows, note, empty, card.column, card.sign, card.showsAll]);
  card.element.hidden = rows.length === 0 && empty === null;
  if (told === card.told) return;
  card.told = told;
  const rank = row => row[card.column].rank ?? row[card.column];
  const sorted = sortedBy === null ? rows : [...rows].sort((a, b) => card.sign * ((rank(a) > rank(b)) - (rank(a) < rank(b))));
  const table = tableOf(el("table", {"aria-label": title}), columns, card.showsAll ? sorted : sorted.slice(0, rowsMax));
  const focused = [...card.element.querySelectorAll("button")].indexOf(document.activeElement);
  const showAgain = () => showTable(title, columns, rows, options);
  if (sortedBy !== null) makeSortable(table, card, showAgain);
  card.element.replaceChildren(el("h3", {}, title), rows.length > 0 ? table : "",
    rows.length > rowsMax ? moreButton(card, rows.length - rowsMax, showAgain) : "", el("p", {class: "note"}, rows.length > 0 ? note : empty));
  card.element.querySelectorAll("button")[focused]?.focus();
}
function moreButton(card, more, show) {
  const button = el("button", {type: "button", class: "more"}, card.showsAll ? "show fewer" : `and ${count(more)} more`);
  button.addEventListener("click", () => {
    card.showsAll = !card.showsAll;
    show();
  });
  return button;
}
function makeSortable(table, card, show) {
  table.querySelectorAll("th").forEach((heading, column) => {
    const button = el("button", {type: "button"}, heading.textContent);
    button.addEventListener("click", () => {
      card.sign = column === card.column ? -card.sign : heading.classList.contains("text") ? 1 : -1;
      card.column = column;
      show();
    });
    heading.replaceChildren(button);
    if (column === card.column) heading.setAttribute("aria-sort", card.sign > 0 ? "ascending" : "descending");
  });
}
function tableOf(table, columns, rows) {
  const cell = (value, i) => {
    const content = value instanceof Node ? [value] : typeof value !== "object" ? [String(value)] :
      [value.text, isThere(value.share) ? barOf(value.share) : null];
    return el("td", {class: columns[i][1] || false}, ...content);
  };
  table.replaceChildren(
    el("thead", {}, el("tr", {}, ...columns.map(([name, kind]) => el("th", {scope: "col", class: kind || false}, name)))),
    el("tbody", {}, ...rows.map(row => el("tr", {}, ...row.map(cell)))));
  return table;
}
function barOf(share) {
  const filled = el("i");
  filled.style.width = `${Math.min(Math.max(share * 100, 0), 100)}%`;
  return el("span", {class: "bar", "aria-hidden": "true"}, filled);
}
const largest = values => Math.max(...values, 1);
// What a counter has gained; all of it if it was reset meanwhile.
const gained = (now, before = 0) => now >= before ? now - before : now;
// What tables compare: a minute, or less while the page is new.
const period = seconds => `the last ${seconds > 55 ? "minute" : span(Math.max(seconds, 1))}`;
