// What the page knows of the cluster: its nodes with their recent load, and its ring.

import { fields, pairs, request } from "./api.js";

const COLORS = ["#3b6ff5", "#14b3a1", "#9a6bf2", "#f0a020", "#e266a8", "#38aee8", "#7fa82e", "#a9714b"];
const HISTORY_S = 600;
const NAMES_MAX = 5;

export const cluster = {
  nodes: [], // sorted by address
  members: [], // the same, in the order in which the ring counts them
  ring: { replicas: [], next: [] },
  epoch: null,
  updatedAt: 0,
  isKnown: false, // The last refresh has succeeded.
};

export const nodeById = (id) => cluster.nodes.find((node) => node.id === id);

export const ownNode = () => cluster.nodes.find((node) => node.self);

export function addressOf(member) {
  const host = member.host || location.hostname;
  return `${/^[^[].*:/.test(host) ? `[${host}]` : host}:${member.port}`;
}

export function namesOf(members) {
  const names = members.slice(0, NAMES_MAX).map(addressOf).join(", ");
  return members.length > NAMES_MAX ? `${names} and ${members.length - NAMES_MAX} more` : names;
}

const parseInfo = (text) => Object.fromEntries([...text.matchAll(/^(\w+):(.*)$/gm)].map((m) => m.slice(1)));
export const parseList = (text) => Object.fromEntries(text.split(",").map((part) => part.split("=")));

// The values of the INFO fields name0, name1, …
export const numbered = (info, name) =>
  Object.keys(info).filter((field) => new RegExp(`^${name}\\d+$`).test(field)).map((field) => parseList(info[field]));

function addSamples(node, samples, now) {
  for (const [age, reads, writes, errors, p99, disk, memory] of samples) {
    const at = now - age;
    const isNew = at > (node.samples.at(-1)?.at ?? 0) + 500;
    if (isNew) node.samples.push({ at, ops: reads + writes, reads, writes, errors, p99, disk, memory });
  }
  node.samples = node.samples.filter((sample) => sample.at > now - HISTORY_S * 1000);
}

export const ownInfo = () => ownNode()?.info ?? {};

// Its disk has gone back in time.
export const isOutdated = (node) => node.info?.outdated === "1" || (ownInfo().outdated_nodes ?? "").includes(node.id);

export const isGivenUp = (node) => (ownInfo().given_up_nodes ?? "").includes(node.id);

function stateOf(node) {
  if (isGivenUp(node)) return ["bad", "Given up"];
  if (isOutdated(node)) return ["bad", "Outdated"];
  if (node.info?.clock === "off") return ["warn", "Clock off"];
  if (!node.up) return node.gossip?.state === "dead" ? ["bad", "Dead"] : ["warn", "Suspect"];
  if (!node.info) return ["warn", "No report"];
  if (node.info.aof_last_write_status === "err") return ["bad", "No writes"];
  if (node.leaving) return ["info", "Leaving"];
  if (node.filling || node.info.filling === "1") return ["info", "Filling"];
  if (node.info.catching_up === "1") return ["info", "Catching up"];
  if (node.isThrottled) return ["info", "Throttled"];
  return ["good", "Alive"];
}

// A node keeps its color and its samples from one refresh to the next.
function takeMembers(members) {
  cluster.members = members.map((member) =>
    Object.assign(nodeById(member.id) ?? { samples: [] }, member, { address: addressOf(member) }));
  cluster.nodes = [...cluster.members].sort((a, b) => a.address.localeCompare(b.address, "en", { numeric: true }));
  cluster.nodes.forEach((node, i) => {
    const isFree = (color) => !cluster.nodes.some((other) => other.color === color);
    node.color ??= COLORS.find(isFree) ?? `hsl(${(i * 137) % 360}, 55%, 50%)`;
  });
}

export async function refreshCluster() {
  const missed = Math.min(HISTORY_S, Math.ceil((Date.now() - cluster.updatedAt) / 1000) + 1);
  const answer = await request(`/console/cluster?samples=${Math.max(1, missed)}&epoch=${cluster.epoch}`);
  const now = Date.now();
  Object.assign(cluster, { epoch: answer.epoch, ring: answer.ring ?? cluster.ring, updatedAt: now, isKnown: true });
  takeMembers(answer.members);
  const reports = fields(answer.reports);
  for (const node of cluster.nodes) {
    const report = reports[node.id] && fields(reports[node.id]);
    const throttledMs = Number(node.info?.write_throttled_ms);
    node.info = report && parseInfo(report.info);
    node.isThrottled = Number(node.info?.write_throttled_ms) > throttledMs;
    node.repair = report?.repair ?? [];
    // A node of an earlier release reports neither of these.
    node.notReady = report ? report["not-ready"] ?? [] : ["no report has come from this node"];
    node.keys = new Map(pairs(report?.keys ?? []));
    addSamples(node, report?.samples ?? [], now);
    node.load = report && node.samples.at(-1);
  }
  const gossip = numbered(ownInfo(), "node");
  for (const node of cluster.nodes) {
    node.gossip = gossip.find((each) => each.id === node.id);
    node.state = stateOf(node);
  }
}

// After a refresh has failed, only the members, the ring and the past samples still hold.
export function forgetState(isOwnNodeSilent) {
  cluster.isKnown = false;
  for (const node of cluster.nodes) {
    const isSilent = node.self && isOwnNodeSilent;
    Object.assign(node, { info: undefined, load: undefined, keys: new Map(), up: node.up && !isSilent,
                          state: isSilent ? ["bad", "No answer"] : ["idle", "Unknown"] });
  }
}

// The reasons that /health/ready gives at any node, each with those nodes. That a node is down is
// among the reasons of the others.
export function whyNotReady() {
  const reasons = new Map();
  for (const node of cluster.nodes.filter((each) => each.up || each.info)) {
    for (const reason of node.notReady) reasons.set(reason, [...reasons.get(reason) ?? [], node]);
  }
  return reasons;
}

// Each vnode is counted once, by a replica that has caught up if there is one.
export function keyTotal() {
  const total = { keys: 0, isExact: true, isComplete: true };
  const hasAll = ({ info, state }) => info.catching_up !== "1" && info.filling !== "1" && state[0] !== "bad";
  cluster.ring.replicas.forEach((replicas, vnode) => {
    const counters = replicas.map((i) => cluster.members[i]).filter((node) => node.keys.has(vnode));
    const counter = counters.find(hasAll);
    total.keys += (counter ?? counters[0])?.keys.get(vnode) ?? 0;
    total.isExact &&= counter !== undefined;
    total.isComplete &&= counters.length > 0;
  });
  return total;
}

// How many vnodes lack a majority of their replicas, and how many others lack a copy.
export function redundancy() {
  const result = { unavailable: 0, short: 0 };
  for (const replicas of cluster.ring.replicas) {
    const counting = replicas.filter((i) => cluster.members[i].up && !cluster.members[i].filling).length;
    if (2 * counting <= replicas.length) result.unavailable++;
    else if (counting < replicas.length) result.short++;
  }
  // The ring does not show the majorities that a move needs.
  if (cluster.isKnown && cluster.ring.next.length > 0) result.unavailable = Number(ownInfo().vnodes_without_majority ?? 0);
  return result;
}
