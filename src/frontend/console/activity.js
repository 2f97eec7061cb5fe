// What is moving or healing, and what keeps it from doing so; and what is overloaded.

import { cluster, isGivenUp, isOutdated, nodeById, numbered, ownInfo, redundancy, whyNotReady } from "./cluster.js";
import { $, el, update } from "./dom.js";
import { count, counted, duration, size } from "./text.js";

const nameOf = (id) => nodeById(id)?.address ?? id.slice(0, 8);

function* rebalancing() {
  const { replicas, next } = cluster.ring;
  if (next.length === 0) return;
  const moving = next.flatMap((holders, vnode) => holders.filter((i) => !replicas[vnode].includes(i))).length;
  yield { tone: "info", title: "Rebalancing", text: `${counted(moving, "vnode replica")} moving to other nodes` };
}

function* receiving(title, what, [done, all, bytes, seconds]) {
  const parts = [all > 0 ? `${count(done)} of about ${counted(all, what)}` : `${counted(done, what)} so far`];
  if (bytes > 0 && seconds > 0) parts.push(`${size(bytes)} at ${size(bytes / seconds)}/s`);
  if (done > 0 && all > 0 && seconds > 0)
    parts.push(`about ${duration(Math.max(1, Math.round(seconds * (all - done) / done)))} left`);
  yield { tone: "info", title, done, all, text: parts.join(", ") };
}

function* filling({ address, info }) {
  yield* receiving(`${address} is receiving data`, "key",
                   [info.filling_keys, info.filling_keys_total, info.filling_bytes, info.filling_sec].map(Number));
}

function* catchingUp({ address, info }) {
  yield* receiving(`${address} is receiving writes that it has missed`, "vnode",
                   [info.catch_up_vnodes, info.vnodes_held, info.catch_up_bytes, info.catch_up_sec].map(Number));
}

function* returning({ address, info }) {
  if (info.catching_up !== "1") return;
  yield { tone: "info", title: `${address} is catching up`,
          text: "other replicas stay the primaries until it has compared its data and updated its search indexes" };
}

function* repairing(node) {
  const [all, left] = node.repair;
  yield { tone: "info", title: `${node.address} is running a repair`, done: all - left, all,
          text: `${count(all - left)} of ${counted(all, "vnode comparison")}` };
}

// A node tells only what is left, so progress counts from the most that the page has seen.
function* comparing(node) {
  const left = Number(node.info.vnodes_to_compare);
  node.mostToCompare = left === 0 ? 0 : Math.max(left, node.mostToCompare ?? 0);
  if (left === 0) return;
  yield { tone: "info", title: `${node.address} is comparing replicas`, done: node.mostToCompare - left,
          all: node.mostToCompare,
          text: `${counted(left, "vnode")} left, ${counted(Number(node.info.healed_keys), "key")} repaired` };
}

function* migrating({ address, info }) {
  if (!(info.bytes_to_migrate > 0)) return;
  yield { tone: "info", title: `${address} is moving large values to its value log`,
          text: `${size(Number(info.bytes_to_migrate))} left` };
}

function* owed(node) {
  for (const { id, hints, age_sec: age } of numbered(node.info, "hints_for")) {
    yield { tone: "warn", title: `${node.address} holds hints for ${nameOf(id)}`,
            text: `${counted(Number(hints), "write")}, the oldest ${duration(age)} old` };
  }
}

const RECENT_MS = 60_000;

// By how much a field of INFO has risen in the last minute, as far as the page has seen it.
function recently(node, field) {
  const [now, value] = [Date.now(), Number(node.info[field] ?? 0)];
  node.seen ??= {};
  const earlier = (node.seen[field] ?? []).filter((each) => each.at > now - RECENT_MS && each.value <= value);
  node.seen[field] = [...earlier, { at: now, value }];
  return value - node.seen[field][0].value;
}

function* overload(node) {
  const [waits, waitedMs, retried, unknown] =
    ["admission_waits", "admission_wait_ms", "retried_writes", "unknown_outcomes"].map((field) => recently(node, field));
  if (waits > 0) {
    yield { tone: waitedMs / waits > 100 ? "warn" : "info", title: `${node.address} is queueing commands`,
            text: `${counted(waits, "wait")} for admission in the last minute, ${count(Math.round(waitedMs / waits))} ms on average` };
  }
  if (retried > 0) {
    yield { tone: "info", title: `${node.address} has retried writes`, text: `${counted(retried, "write")} in the last minute` };
  }
  if (unknown > 0) {
    yield { tone: "bad", title: `${node.address} has writes of unknown outcome`,
            text: `${counted(unknown, "write")} in the last minute` };
  }
}

// What may need an operator, with the next step.
function* disasters() {
  for (const node of cluster.nodes.filter(isOutdated)) {
    yield { tone: "bad", title: `The data of ${node.address} has gone back in time`,
            text: "it is refilled when its keys have a majority without it; otherwise see kindred recover" };
  }
  const [{ unavailable }, blocked] = [redundancy(), Number(ownInfo().vnodes_blocked_by_move ?? 0)];
  if (unavailable > blocked) {
    yield { tone: "bad", title: `${counted(unavailable - blocked, "vnode")} without a majority`,
            text: "start the nodes that are down; if they are lost for good, see kindred recover" };
  }
  const awaited = cluster.nodes.filter(({ id }) => cluster.nodes.some((node) => node.info?.change_waits_for?.includes(id)));
  if (blocked > 0) {
    yield { tone: "bad", title: `${counted(blocked, "vnode")} blocked by the change in progress`,
            text: "it is cancelled within seconds, or at once by kindred cancel" };
  } else if (awaited.length > 0) {
    const mayCancel = cluster.ring.next.length > 0 && ownInfo().recovering !== "1";
    yield { tone: "warn", title: `The change waits for ${awaited.map((node) => node.address).join(", ")}`,
            text: mayCancel ? "start or replace them, have them leave, or run kindred cancel"
                            : "start them; if they are lost for good, see kindred recover" };
  }
}

function adviceFor(node) {
  const ifBack = isGivenUp(node) ? "it was given up, and is refilled when it is back" : "it catches up when it is back";
  if (node.gossip?.state !== "dead" || redundancy().unavailable > 0) return ifBack;
  return `${ifBack}; if it is lost, kindred status prints the commands that restore its copies`;
}

function* outages() {
  for (const node of cluster.nodes.filter((each) => !each.up && !isOutdated(each))) {
    const heard = node.gossip && `last heard ${duration(node.gossip.heard_sec)} ago; `;
    yield { tone: "bad", title: `${node.address} is unavailable`, text: `${heard ?? ""}${adviceFor(node)}` };
  }
  const missed = cluster.nodes.reduce((sum, node) => sum + Number(node.info?.missed_keys ?? 0), 0);
  if (missed > 0) yield { tone: "warn", title: "Missed writes", text: `${counted(missed, "key")} to be sent to a replica` };
  for (const { from, to } of numbered(ownInfo(), "broken_link")) {
    yield { tone: "warn", title: "Broken link", text: `from ${nameOf(from)} to ${nameOf(to)}` };
  }
}

function* upgrade() {
  const { upgrade_finalized: finalized, finalize_enables: enables } = ownInfo();
  if (finalized !== "0") return;
  yield { tone: "warn", title: "The upgrade is not finalized",
          text: `nodes can still go back to the previous release; kindred finalize ends that, and enables ${enables}` };
}

function* activities() {
  yield* outages();
  yield* disasters();
  yield* rebalancing();
  yield* upgrade();
  for (const node of cluster.nodes.filter((each) => each.info)) {
    if (node.info.filling === "1") yield* filling(node);
    else if (node.repair.length > 0) yield* repairing(node);
    else if (Number(node.info.catch_up_vnodes) > 0) yield* catchingUp(node);
    else yield* comparing(node);
    yield* returning(node);
    yield* migrating(node);
    yield* owed(node);
  }
}

function renderList(list, all, ifNone) {
  if (all.length === 0) all.push({ tone: "good", ...ifNone });
  update(list, all.map(({ tone, title, text, done, all: total }) =>
    el(`li.${tone}`, el("b", title), el("span", text),
       total !== undefined && el("progress", total > 0 ? { max: total, value: done } : {}))));
}

export function renderActivity() {
  if (!cluster.isKnown) {
    for (const list of [$("#activity"), $("#overload")]) renderList(list, [], { tone: "idle", title: "Unknown", text: "" });
    return;
  }
  renderList($("#activity"), [...activities()], whyNotReady().size > 0
    ? { tone: "info", title: "Not ready", text: "The reasons are at the top of the page" }
    : { title: "Nothing to do", text: "No data is moving or waiting to be repaired" });
  renderList($("#overload"), cluster.nodes.filter((node) => node.info).flatMap((node) => [...overload(node)]),
             { title: "None", text: "No command is waiting or being retried" });
}
