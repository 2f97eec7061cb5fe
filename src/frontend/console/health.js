// The verdict beside the title, and the notices below it. The cluster is healthy only if every
// node has reported, and its /health/ready would answer 200.

import { cluster, namesOf, ownNode, redundancy, whyNotReady } from "./cluster.js";
import { $, el, update } from "./dom.js";
import { clock, count, counted } from "./text.js";

function verdict() {
  const { unavailable, short } = redundancy();
  const any = (test) => cluster.nodes.some(test);
  if (unavailable > 0) return ["bad", "Data unavailable"];
  if (short > 0 || any((node) => ["warn", "bad"].includes(node.state[0]))) return ["warn", "Degraded"];
  if (cluster.ring.next.length > 0) return ["info", "Rebalancing"];
  if (any((node) => node.info.catching_up === "1")) return ["info", "Catching up"];
  return whyNotReady().size > 0 ? ["info", "Not ready"] : ["good", "Healthy"];
}

// `extent`: how much of the page is out of date, for style.css.
function show(tone, text, extent) {
  $("#health").className = `badge ${tone}`;
  if ($("#health").textContent !== text) $("#health").textContent = text;
  document.body.dataset.stale = extent;
}

function fillNotice(notice, parts) {
  update(notice, parts);
  notice.hidden = parts.length === 0;
}

// What the serving node says of the whole cluster needs no name in front.
function reasonLine([reason, nodes]) {
  const isGeneral = nodes.includes(ownNode()) && !reason.includes("this node");
  return el("li", isGeneral ? reason : `${namesOf(nodes)}: ${reason}`);
}

export function showHealth() {
  show(...verdict(), "");
  const reasons = [...whyNotReady()].map(reasonLine);
  fillNotice($("#not-ready"), reasons.length > 0 ? [el("b", "It is not safe to stop a node now."), el("ul", reasons)] : []);
  fillNotice($("#trouble"), []);
  if (ownNode()) update($("#served-by"), [el("span", "Served by"), el("b", ownNode().address)]);
}

// The next answer is late, or the page has not asked because it was hidden.
export function showWaiting() {
  if (cluster.isKnown) show("idle", "Waiting for an answer", "all");
}

function consoleLink(node) {
  const url = new URL(location.origin);
  url.host = node.address;
  url.port = node.http_port;
  url.hash = location.hash;
  return el("a", { href: url.href }, node.address);
}

// By what was last known of the other nodes.
function risk() {
  const { unavailable, short } = redundancy();
  const part = (vnodes, fate) => vnodes > 0 && `${count(vnodes)} of ${counted(cluster.ring.replicas.length, "vnode")} ${fate}`;
  const losses = [part(unavailable, "without a majority"), part(short, "under-replicated")].filter(Boolean);
  return losses.length === 0 ? "It holds no data." : `If it is down, that leaves ${losses.join(" and ")}.`;
}

function offlineParts() {
  if (!ownNode()) return [el("b", `${location.host} does not answer.`)];
  const others = cluster.nodes.filter((node) => !node.self && node.http_port !== 0);
  return [el("b", `${ownNode().address}, which serves this page, does not answer.`),
          el("span", `It last answered at ${clock(cluster.updatedAt)}.`), el("span", risk()),
          ...(others.length > 0 ? [el("span", "Consoles of other nodes:"), ...others.map(consoleLink)] : [])];
}

export function showTrouble(error) {
  fillNotice($("#not-ready"), []);
  if (error.status === 0) {
    show("bad", "Disconnected", "all");
    fillNotice($("#trouble"), offlineParts());
  } else if (error.status === 401) {
    show("bad", "Login needed", "locked");
    fillNotice($("#trouble"), [el("b", error.message), el("button", { id: "log-in", onclick: () => location.reload() }, "Log in")]);
  } else {
    show("idle", "Unknown", "overview");
    fillNotice($("#trouble"), [el("b", error.message)]);
  }
}
