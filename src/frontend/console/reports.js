// The hot keys, the slow log and the search indexes of all nodes.

import { fields, pairs, request } from "./api.js";
import { cluster, namesOf, nodeById } from "./cluster.js";
import { $, el, fillTable, nodeLabel } from "./dom.js";
import { keyLink } from "./keys.js";
import { count, counted, latency, moment, readable, size } from "./text.js";

const HOT_KEYS_MAX = 25;
const SLOW_COMMANDS_MAX = 200;

// A view of one topic. `rowsOf` gets [node id, entry] for the entries of all nodes that answer.
function reportView(topic, section, rowsOf, whenEmpty) {
  const [table, scope, gap] = ["table", ".scope", ".notice"].map((part) => section.querySelector(part));
  let latestRequest = 0;

  function show(rows, ifEmpty, members = [], missing = []) {
    fillTable(table, rows, ifEmpty);
    scope.textContent = members.length === 0 ? "" : missing.length === 0 ? "all nodes"
      : `${members.length - missing.length} of ${counted(members.length, "node")}`;
    const text = missing.length === 0 ? "" : `Not included, for lack of an answer: ${namesOf(missing)}`;
    if (gap.textContent !== text) Object.assign(gap, { textContent: text, hidden: text === "" });
  }

  async function refresh() {
    const mine = ++latestRequest;
    const { reports, members, message } = await request(`/console/${topic}`).catch((error) => error);
    if (mine !== latestRequest) return;
    if (!reports) return show([], message);
    const entries = pairs(reports).flatMap(([id, ofNode]) => ofNode.map((entry) => [id, entry]));
    show(rowsOf(entries), whenEmpty, members, members.filter(({ id }) => !reports.includes(id)));
  }

  function enter() {
    show([], "Loading…");
    refresh();
  }

  return { enter, refresh };
}

// Each node counts its own clients, so the rates of a key add up.
function sumHotKeys(entries) {
  const sums = new Map();
  for (const hot of entries.map(([, entry]) => fields(entry))) {
    const name = `${hot.db} ${hot.key}`;
    if (!sums.has(name)) sums.set(name, { ...hot, all: 0, writes: 0 });
    sums.get(name).all += Number(hot["per-second"]);
    sums.get(name).writes += hot["per-second"] * hot.writes;
  }
  return [...sums.values()].filter((hot) => hot.all > 0).sort((a, b) => b.all - a.all).slice(0, HOT_KEYS_MAX);
}

function hotRows(entries) {
  return sumHotKeys(entries).map((hot, _, [hottest]) => {
    const part = (name, perSecond) => el(`i.${name}`, { style: { width: `${(100 * perSecond) / hottest.all}%` } });
    const primary = cluster.nodes.find((node) => `${node.host}:${node.port}` === hot.primary);
    return { cells: [
      keyLink(hot.db, hot.key),
      hot.all < 10 ? hot.all.toFixed(1) : count(hot.all),
      el("div.bar", part("reads", hot.all - hot.writes), part("writes", hot.writes)),
      `${Math.round((100 * hot.writes) / hot.all)}%`,
      String(hot.db),
      primary ? nodeLabel(primary) : hot.primary] };
  });
}

function slowRows(entries) {
  entries.sort(([, a], [, b]) => b[1] - a[1] || b[0] - a[0]);
  return entries.slice(0, SLOW_COMMANDS_MAX).map(([id, [, seconds, us, [command, ...words], client, name]]) => ({
    cells: [
      el("code", el("b", readable(command).toUpperCase()), words.flatMap((word) => [" ", el("span.word", readable(word))])),
      latency(us),
      moment(seconds * 1000),
      nodeById(id) ? nodeLabel(nodeById(id)) : id.slice(0, 8),
      [readable(client), name && el("small", readable(name))]],
  }));
}

// An index is built as far as its slowest node has got.
function indexRows(entries) {
  const sums = new Map();
  for (const index of entries.map(([, entry]) => fields(entry))) {
    const name = `${index.db} ${index.name}`;
    const { built, bytes } = sums.get(name) ?? { built: 1, bytes: 0 };
    sums.set(name, { ...index, built: Math.min(built, index.built), bytes: bytes + index["vector-bytes"] });
  }
  return [...sums.values()].map((index) => ({ cells: [
    el("code", el("b", readable(index.name))),
    [el("code", index.prefixes.map((prefix) => `${readable(prefix)}*`).join(" ")), el("small", index.on)],
    el("code", pairs(index.fields).map(([name, type]) => `${readable(name)} ${type}`).join(", ")),
    String(index.db),
    `${Math.floor(100 * index.built)}%`,
    size(index.bytes)] }));
}

export const indexes =
  reportView("indexes", $("#view-indexes"), indexRows, "There is no search index. FT.CREATE defines one.");
export const hotKeys = reportView("hot", $("#view-hot"), hotRows, "No key has been used in the last seconds.");
export const slowLog =
  reportView("slowlog", $("#view-slow"), slowRows, "No command has taken longer than slowlog-log-slower-than.");
