// The overview: the cluster in a few numbers, and a row for each node.

import { renderActivity } from "./activity.js";
import { renderCharts } from "./charts.js";
import { cluster, keyTotal, numbered, ownNode, redundancy } from "./cluster.js";
import { $, badge, el, fillTable, nodeLabel, update } from "./dom.js";
import { highlightOnRing, renderRing } from "./ring.js";
import { count, duration, latency, size } from "./text.js";

const NONE = "–";

function keysText() {
  const { keys, isExact, isComplete } = keyTotal();
  return `${isExact ? "" : isComplete ? "≈ " : "≥ "}${count(keys)}`;
}

function renderSummary() {
  const up = cluster.nodes.filter((node) => node.up);
  const total = (of) => up.reduce((sum, node) => sum + Number(of(node) ?? 0), 0);
  const p99s = up.map((node) => node.load?.p99).filter((p99) => p99 != null);
  const { unavailable, short } = redundancy();
  const figures = [
    ["Nodes up", `${up.length} of ${cluster.nodes.length}`, up.length < cluster.nodes.length && "warn"],
    ["Operations/s", count(total((node) => node.load?.ops))],
    ["Highest p99", p99s.length > 0 ? latency(Math.max(...p99s)) : NONE],
    ["Keys", keysText()],
    ["Under-replicated vnodes", count(short), short > 0 && "warn"],
    ["Unavailable vnodes", count(unavailable), unavailable > 0 && "bad"],
  ];
  update($("#summary"), figures.map(([name, value, tone]) =>
    el("div", el("dt", name), cluster.isKnown ? el("dd", { className: tone || "" }, value) : el("dd", NONE))));
}

// Those that are not 0. A node of an earlier release may lack a figure.
const sizes = (...figures) => figures.filter(([bytes]) => bytes > 0).map(([bytes, what]) => `${size(Number(bytes))} ${what}`);

function diskNotes(info) {
  const notes = sizes([info.dead_bytes, "dead"], [info.compaction_debt_bytes, "to compact"]);
  const log = sizes([info.value_log_live_bytes, "live"], [info.value_log_dead_bytes, "dead"], [info.value_log_debt_bytes, "overdue"]);
  if (log.length > 0) notes.push(`value log: ${log.join(", ")}`);
  return notes.map((note) => el("small", note));
}

function limitNotes({ maxmemory, maxmemory_data: used }) {
  return maxmemory > 0 ? [el("small", `${Math.round((100 * used) / maxmemory)}% of maxmemory`)] : [];
}

function nodeRow(node) {
  const index = cluster.members.indexOf(node);
  const held = cluster.ring.replicas.filter((replicas) => replicas.includes(index));
  const first = held.filter((replicas) => replicas[0] === index);
  const { info, load } = node;
  const version = info && `v${info.kindred_version}${info.kindred_commit ? ` (${info.kindred_commit})` : ""}`;
  const details = [node.id.slice(0, 8), node.zone, version].filter(Boolean);
  return {
    dataset: { node: node.id },
    cells: [
      [nodeLabel(node), el("small.indented", details.join(" · "))],
      badge(...node.state),
      [count(held.length), el("small", `${count(first.length)} as first`)],
      load ? count(load.ops) : NONE,
      load?.p99 != null ? latency(load.p99) : NONE,
      load ? [size(load.disk), ...diskNotes(info), ...limitNotes(info)] : NONE,
      info ? count(info.connected_clients) : NONE,
      info ? duration(info.uptime_in_seconds) : NONE,
    ],
  };
}

function lossOf(site) {
  if (site.loss_keeps_majority === "1") return ["good", "Majority remains"];
  return site.loss_keeps_copy === "1" ? ["warn", "No majority"] : ["bad", "No copy"];
}

// The sites as this node sees them, each with the longest lag that any node reports.
function renderSites() {
  const sitesOf = (node) => numbered(node?.info ?? {}, "site");
  const told = cluster.nodes.flatMap(sitesOf);
  const rows = sitesOf(ownNode()).map((site) => ({
    dataset: { site: site.name },
    cells: [
      site.primary === "1" ? `${site.name} (primary)` : site.name,
      badge(...lossOf(site)),
      `${site.up} of ${site.nodes}`,
      site.replicas,
      `${site.round_trip_ms} ms`,
      `${count(Math.max(...told.filter((each) => each.name === site.name).map((each) => each.lag_ms)))} ms`,
    ],
  }));
  $("#sites").parentElement.hidden = rows.length === 0;
  fillTable($("#sites"), rows, "No sites");
}

export function renderOverview() {
  if (cluster.epoch === null) return;
  renderSummary();
  fillTable($("#nodes"), cluster.nodes.map(nodeRow), "No nodes");
  renderSites();
  renderRing();
  renderActivity();
  renderCharts();
}

$("#nodes").addEventListener("pointerover", (event) => highlightOnRing(event.target.closest("tr")?.dataset.node));
$("#nodes").addEventListener("pointerleave", () => highlightOnRing(undefined));
