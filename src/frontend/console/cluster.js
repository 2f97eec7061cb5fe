// What the page knows of the cluster: its nodes with their recent load, and its ring.

import { fields, request } from "./api.js";

const COLORS = ["#3b6ff5", "#14b3a1", "#9a6bf2", "#f0a020", "#e266a8", "#38aee8", "#7fa82e", "#a9714b"];
const HISTORY_S = 600;

export const cluster = {
  nodes: [], // sorted by address
  members: [], // the same, in the order in which the ring counts them
  ring: { replicas: [], next: [] },
  epoch: null,
  updatedAt: 0,
};

export const nodeById = (id) => cluster.nodes.find((node) => node.id === id);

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

export const ownInfo = () => cluster.nodes.find((node) => node.self)?.info ?? {};

// Its disk has gone back in time.
export const isOutdated = (node) => node.info?.outdated === "1" || (ownInfo().outdated_nodes ?? "").includes(node.id);

export const isGivenUp = (node) => (ownInfo().given_up_nodes ?? "").includes(node.id);

function stateOf(node) {
  if (isGivenUp(node)) return ["bad", "Given up"];
  if (isOutdated(node)) return ["bad", "Outdated"];
  if (node.info?.clock === "off") return ["warn", "Clock off"];
  if (!node.up) return node.gossip?.state === "dead" ? ["bad", "Dead"] : ["warn", "Suspect"];
  if (node.info?.aof_last_write_status === "err") return ["bad", "No writes"];
  if (node.leaving) return ["info", "Leaving"];
  if (node.filling || node.info?.filling === "1") return ["info", "Filling"];
  if (node.isThrottled) return ["info", "Throttled"];
  return ["good", "Alive"];
}

// A node keeps its color and its samples from one refresh to the next.
function takeMembers(members) {
  cluster.members = members.map((member) => {
    const host = member.host || location.hostname;
    const address = `${/^[^[].*:/.test(host) ? `[${host}]` : host}:${member.port}`;
    return Object.assign(nodeById(member.id) ?? { samples: [] }, member, { address });
  });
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
  Object.assign(cluster, { epoch: answer.epoch, ring: answer.ring ?? cluster.ring, updatedAt: now });
  takeMembers(answer.members);
  const reports = fields(answer.reports);
  for (const node of cluster.nodes) {
    const report = reports[node.id] && fields(reports[node.id]);
    const throttledMs = Number(node.info?.write_throttled_ms);
    node.info = report && parseInfo(report.info);
    node.isThrottled = Number(node.info?.write_throttled_ms) > throttledMs;
    node.repair = report?.repair ?? [];
    addSamples(node, report?.samples ?? [], now);
    node.load = report && node.samples.at(-1);
  }
  const gossip = numbered(ownInfo(), "node");
  for (const node of cluster.nodes) {
    node.gossip = gossip.find((each) => each.id === node.id);
    node.state = stateOf(node);
  }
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
  if (cluster.ring.next.length > 0) result.unavailable = Number(ownInfo().vnodes_without_majority ?? 0);
  return result;
}
