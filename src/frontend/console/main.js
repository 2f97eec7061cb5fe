// Shows the view that the address names, and refreshes it every second while the page is visible.

import { cluster, redundancy, refreshCluster } from "./cluster.js";
import { $, el, update } from "./dom.js";
import { enterKeys } from "./keys.js";
import { renderOverview } from "./overview.js";
import { refreshHotKeys, refreshIndexes, refreshSlowLog } from "./reports.js";
import { clock } from "./text.js";

const REFRESH_MS = 1000;
const VIEWS = new Map([
  ["overview", { title: "Overview", refresh: () => cluster.epoch !== null && renderOverview() }],
  ["keys", { title: "Keys", enter: enterKeys }],
  ["indexes", { title: "Indexes", refresh: refreshIndexes }],
  ["hot", { title: "Hot keys", refresh: refreshHotKeys }],
  ["slow", { title: "Slow log", refresh: refreshSlowLog }],
]);

let view = null;

function route() {
  const named = location.hash.slice(1).split("/")[0];
  const name = VIEWS.has(named) ? named : "overview";
  view = VIEWS.get(name);
  for (const each of VIEWS.keys()) {
    $(`#view-${each}`).hidden = each !== name;
    $(`nav a[href="#${each}"]`).ariaCurrent = each === name ? "page" : null;
  }
  $("#title").textContent = view.title;
  document.title = `${view.title} · Kindred`;
  (view.enter ?? view.refresh)();
}

function health() {
  const { unavailable, short } = redundancy();
  if (unavailable > 0) return ["bad", "Data unavailable"];
  const isTroubled = (node) => ["warn", "bad"].includes(node.state[0]);
  return short > 0 || cluster.nodes.some(isTroubled) ? ["warn", "Degraded"] : ["good", "Healthy"];
}

function showHealth(tone, text) {
  $("#health").className = `badge ${tone}`;
  if ($("#health").textContent !== text) $("#health").textContent = text;
}

function consoleLink(node) {
  const url = new URL(location.origin);
  url.host = node.address;
  url.port = node.http_port;
  return el("a", { href: url.href }, node.address);
}

function showTrouble(error) {
  const isOffline = error.status === 0;
  const others = cluster.nodes.filter((node) => !node.self && node.http_port !== 0);
  const parts = [el("b", error.message)];
  if (cluster.updatedAt !== 0) parts.push(el("span", `The figures are from ${clock(cluster.updatedAt)}.`));
  if (isOffline && others.length > 0) parts.push(el("span", "Consoles of other nodes:"), ...others.map(consoleLink));
  update($("#trouble"), parts);
  showHealth(isOffline ? "bad" : "info", isOffline ? "Disconnected" : "Unknown");
}

async function refreshFrame() {
  let isFresh = false;
  try {
    await refreshCluster();
    const self = cluster.nodes.find((node) => node.self);
    if (self) update($("#served-by"), [el("span", "Served by"), el("b", self.address)]);
    showHealth(...health());
    isFresh = true;
  } catch (error) {
    showTrouble(error);
  }
  $("#trouble").hidden = isFresh;
  document.body.classList.toggle("stale", !isFresh);
}

await refreshFrame();
addEventListener("hashchange", route);
route();
for (;;) {
  await new Promise((resolve) => setTimeout(resolve, REFRESH_MS));
  if (document.hidden) continue;
  await refreshFrame();
  await Promise.resolve().then(view.refresh).catch(reportError);
}
