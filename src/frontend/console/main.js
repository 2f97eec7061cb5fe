// Shows the view that the address names, and refreshes it every second while the page is visible.

import { parseAddress } from "./address.js";
import { sleep } from "./api.js";
import { forgetState, refreshCluster } from "./cluster.js";
import { $ } from "./dom.js";
import { showHealth, showTrouble, showWaiting } from "./health.js";
import { refreshKeyTimes } from "./key.js";
import { enterKeys } from "./keys.js";
import { renderOverview } from "./overview.js";
import { hotKeys, indexes, slowLog } from "./reports.js";

const REFRESH_MS = 1000;
const LATE_MS = 2000;
const VIEWS = new Map([
  ["overview", { title: "Overview", enter: renderOverview }],
  ["keys", { title: "Keys", enter: enterKeys, refresh: refreshKeyTimes }],
  ["indexes", { title: "Indexes", ...indexes }],
  ["hot", { title: "Hot keys", ...hotKeys }],
  ["slow", { title: "Slow log", ...slowLog }],
]);
for (const [name, each] of VIEWS) Object.assign(each, { name, link: $(`nav a[href="#${name}"]`) });

let view = null;

function route() {
  const address = parseAddress();
  const previous = view;
  view = VIEWS.get(address.name) ?? VIEWS.get("overview");
  // The link leads back to the view as it was left.
  if (view.name === address.name) view.link.href = location.hash;
  for (const each of VIEWS.values()) {
    $(`#view-${each.name}`).hidden = each !== view;
    each.link.ariaCurrent = each === view ? "page" : null;
  }
  $("#title").textContent = view.title;
  document.title = `${view.title} · Kindred`;
  view.enter(address, previous === view);
}

async function refreshFrame() {
  const late = setTimeout(showWaiting, LATE_MS);
  try {
    await refreshCluster();
    showHealth();
  } catch (error) {
    forgetState(error.status === 0);
    showTrouble(error);
  }
  clearTimeout(late);
  if (view?.name === "overview") renderOverview();
}

// Each in a loop of its own, so that a view that waits does not hold up the cluster's health.
async function repeat(refresh) {
  for (;;) {
    await sleep(REFRESH_MS);
    if (document.hidden) showWaiting();
    else await Promise.resolve().then(refresh).catch(reportError);
  }
}

await refreshFrame();
addEventListener("hashchange", route);
// A link to the present address changes nothing by itself, but the user wants the present state.
addEventListener("click", ({ target }) => {
  if (target.closest("a[href^='#']")?.hash === location.hash) route();
});
route();
repeat(refreshFrame);
repeat(() => view.refresh?.());
