// The ring: a band for each replica of a vnode, colored by the node that holds it.

import { segments } from "./address.js";
import { cluster } from "./cluster.js";
import { $, el, nodeLabel, update } from "./dom.js";
import { count, counted } from "./text.js";

const SLOTS = 16384;
const [OUTER, INNER, GAP] = [99, 62, 1.5];
const DOWN_COLOR = "#d5dae4";

const chosenOrder = segments($("#ring-order"), "ring");
let order = []; // the vnodes, clockwise
let drawn = null; // what the paths show
let pointedVnode = null;

function sector(outer, inner, from, to) {
  const at = (radius, turn) =>
    `${(radius * Math.sin(2 * Math.PI * turn)).toFixed(2)} ${(-radius * Math.cos(2 * Math.PI * turn)).toFixed(2)}`;
  // Two arcs each way, as one cannot be a full circle.
  const arcs = (radius, sweep, end) =>
    [(from + to) / 2, end].map((turn) => `A${radius} ${radius} 0 0 ${sweep} ${at(radius, turn)}`).join("");
  return `M${at(outer, from)}${arcs(outer, 1, to)}L${at(inner, to)}${arcs(inner, 0, from)}Z`;
}

// Neighbouring vnodes have unrelated replicas, so shares show only when equal ones are put together.
function sortedVnodes(isByNode) {
  const { replicas } = cluster.ring;
  const ranks = cluster.members.map((node) => cluster.nodes.indexOf(node));
  const byReplicas = (a, b) => replicas[a].map((i, band) => ranks[i] - ranks[replicas[b][band]]).find(Boolean) ?? 0;
  return isByNode ? [...replicas.keys()].sort(byReplicas) : [...replicas.keys()];
}

// For each member, the outline of all that it holds.
function outlines() {
  const replicas = order.map((vnode) => cluster.ring.replicas[vnode]);
  const bands = replicas[0]?.length ?? 0;
  const width = (OUTER - INNER + GAP) / bands;
  const paths = cluster.members.map(() => "");
  for (let band = 0; band < bands; band++) {
    const outer = OUTER - band * width;
    for (let first = 0, end = 1; end <= replicas.length; end++) {
      const holder = replicas[first][band];
      if (replicas[end]?.[band] === holder) continue;
      paths[holder] += sector(outer, outer - width + GAP, first / replicas.length, end / replicas.length);
      first = end;
    }
  }
  return paths;
}

function renderCenter() {
  const { replicas } = cluster.ring;
  const pointed = replicas[pointedVnode];
  if (!pointed) {
    return update($("#ring-center"), [
      el("strong", count(replicas.length)), el("span", "vnodes"),
      el("span", `${counted(replicas[0]?.length ?? 0, "replica")} each`)]);
  }
  const firstSlot = (vnode) => Math.ceil((vnode * SLOTS) / replicas.length);
  update($("#ring-center"), [
    el("b", `vnode ${pointedVnode}`),
    el("span", `slots ${firstSlot(pointedVnode)}–${firstSlot(pointedVnode + 1) - 1}`),
    ...pointed.map((i) => nodeLabel(cluster.members[i]))]);
}

export function renderRing() {
  $("#ring-note").textContent = `epoch ${cluster.epoch}`;
  renderCenter();
  const isByNode = chosenOrder() === "node";
  const picture = JSON.stringify([cluster.epoch, isByNode, cluster.members.map((node) => node.up)]);
  if (picture === drawn) return;
  drawn = picture;
  order = sortedVnodes(isByNode);
  $("#ring").replaceChildren(...outlines().map((outline, i) => {
    const node = cluster.members[i];
    const path = document.createElementNS("http://www.w3.org/2000/svg", "path");
    path.setAttribute("d", outline);
    path.setAttribute("fill", node.up ? node.color : DOWN_COLOR);
    path.dataset.node = node.id;
    return path;
  }));
}

// Fades what other nodes hold; undefined: nothing.
export function highlightOnRing(id) {
  for (const path of $("#ring").children) path.classList.toggle("faded", !!id && path.dataset.node !== id);
}

function pointAt(event) {
  const box = $("#ring").getBoundingClientRect();
  const [x, y] = [event.clientX - box.x - box.width / 2, event.clientY - box.y - box.height / 2];
  const radius = (200 * Math.hypot(x, y)) / box.width;
  const turn = (Math.atan2(x, -y) / (2 * Math.PI) + 1) % 1;
  const isOnRing = event.type !== "pointerleave" && radius >= INNER && radius <= OUTER;
  pointedVnode = isOnRing ? order[Math.floor(turn * order.length)] : null;
  renderCenter();
}

for (const type of ["pointermove", "pointerdown", "pointerleave"]) $("#ring").addEventListener(type, pointAt);
