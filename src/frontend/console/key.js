// One key: its owners, its value or first elements, and its siblings.

import { fields, pairs, request } from "./api.js";
import { nodeById } from "./cluster.js";
import { $, badge, el, keepingFocus, nodeLabel } from "./dom.js";
import { isEditable, merger } from "./merge.js";
import { count, counted, duration, exactMoment, moment, percentEncoded, readable, size } from "./text.js";

// For each type, the columns of its elements, and the rows in the reply that lists them.
const COLLECTIONS = {
  hash: [["Field", "Value"], ([, flat]) => pairs(flat)],
  set: [["Member"], ([, members]) => members.map((member) => [member])],
  list: [["Index", "Element"], (elements) => elements.map((element, i) => [String(i), element])],
  zset: [["Member", "Score"], pairs],
  stream: [["Id", "Fields"], (entries) => entries.map(([id, flat]) => [id, pairs(flat)])],
  "MBbloom--": [["Property", "Value"], (flat) => pairs(flat).map(([name, value]) => [name.status ?? name, String(value ?? "none")])],
};
const DOCUMENT = "ReJSON-RL";

let latestRequest = 0;
let shown = null; // { readAt, ttlMs }

// A string, or a list of strings or of pairs.
const lines = (value) => Array.isArray(value)
  ? value.map((item) => [item].flat().map((part) => readable(part)).join(": ")).join("\n")
  : readable(value, true);

function valueBlock(value) {
  if (value === null) return el("p.absent", "Deleted or expired");
  if (value.status) return el("p.absent", `A ${value.status}`);
  return value === "" ? el("p.absent", "Empty string") : el("pre", lines(value));
}

const nodeOrId = (id) => (nodeById(id) ? nodeLabel(nodeById(id)) : id.slice(0, 8) || "a former member");
const fact = (name, ...value) => el("div", el("dt", name), el("dd", ...value));

function expiryFact({ ttl_ms: ttlMs }, newest) {
  if (ttlMs < 0) return fact("Expires", "never");
  return fact("Expires", el("span", { id: "expires-in" }), el("span", { id: "expires-at" }, exactMoment(newest?.expires >= 0 ? newest.expires : Date.now() + ttlMs)));
}

function factsCard(db, key, answer, siblings) {
  const owners = fields(answer.owners);
  const owner = ({ id, host, port, state }) =>
    el("span.owner", nodeById(id) ? nodeLabel(nodeById(id)) : `${host}:${port}`, state !== "alive" && badge("warn", "Unavailable"));
  const value = siblings[0]?.value;
  return el("section.card",
    el("h2", el("code", { id: "key-name" }, readable(key)),
       answer.type !== "none" && badge("info", answer.type),
       siblings.length > 1 && badge("warn", `${siblings.length} siblings`),
       el("span.age", el("small", { id: "read-ago" }), el("button", { id: "read-again", onclick: () => showKey(db, key) }, "Read again"))),
    el("dl.facts",
      fact("Database", db),
      answer.type === "string" && value != null && fact("Size", size(value.bytes ?? value.length)),
      typeof answer.size === "number" && (answer.type === DOCUMENT ? fact("Size", size(answer.size)) : fact("Elements", count(answer.size))),
      answer.type !== "none" && expiryFact(answer, siblings[0]),
      fact("Slot", String(owners.slot)),
      fact("Vnode", String(owners.vnode)),
      fact("Owners", owners.replicas.map(fields).map(owner))));
}

function elementsCard({ type, size: total, elements }) {
  if (elements.error) return el("p.notice.bad", readable(elements.error));
  if (type === DOCUMENT) return el("section.card", el("h2", "Value"), valueBlock(elements));
  const [columns, rowsOf] = COLLECTIONS[type];
  const rows = rowsOf(elements);
  return el("section.card",
    el("h2", "Value", el("small", rows.length < total && type !== "MBbloom--" ? `${rows.length} of ${counted(total, "element")}` : "")),
    el("table.elements", el("thead", el("tr", columns.map((name) => el("th", name)))),
       el("tbody", rows.map((row) => el("tr", row.map((cell) => el("td", el("code", lines(cell)))))))));
}

function siblingCard(sibling, i, merge) {
  const { value, expires } = sibling;
  return el("article.sibling",
    el("header", el("b", `Sibling ${i + 1}`), i === 0 && badge("good", "Newest"),
       merge && el("span.actions",
         isEditable(sibling) && el("button.edit", { onclick: () => merge.edit(sibling) }, "Edit"),
         el("button.keep", { onclick: () => merge.keep(i) }, value === null ? "Keep the deletion" : "Keep only this"))),
    valueBlock(value),
    el("footer", el("span", moment(sibling.written)), nodeOrId(sibling.node),
       (value?.bytes ?? value?.length) > 0 && !Array.isArray(value) && el("span", counted(value.bytes ?? value.length, "byte")),
       expires >= 0 && el("span", `expires ${exactMoment(expires)}`)));
}

function siblingCards(db, key, answer, siblings) {
  const areStrings = siblings.every(({ value }) => !Array.isArray(value) && !value?.status);
  // The user may have gone on to another key by the time that the write is done.
  const mine = latestRequest;
  const merge = areStrings && answer.may_merge &&
    merger({ db, key, context: answer.siblings[0], newest: siblings[0],
             onDone: (note) => mine === latestRequest && showKey(db, key, note) });
  const whyNot = areStrings ? "Your user may not write this key, so it cannot merge the siblings."
    : "Only strings are merged by hand. The next write to a collection replaces its siblings.";
  return [
    el("section.card", el("h2", "Siblings", el("small", "written without seeing each other")), merge && merge.problem,
       el("div.siblings", siblings.map((sibling, i) => siblingCard(sibling, i, merge)))),
    merge ? merge.element : el("p.notice.info", whyNot)];
}

function cardsOf(db, key, answer) {
  const siblings = answer.siblings[1].map(fields);
  const cards = [factsCard(db, key, answer, siblings)];
  if (answer.elements) cards.push(elementsCard(answer));
  if (siblings.length > 1) return [...cards, ...siblingCards(db, key, answer, siblings)];
  if (answer.type === "none") cards.push(el("p.card.empty", "This key does not exist."));
  if (answer.type === "string" && siblings.length === 1) {
    cards.push(el("section.card", el("h2", "Value", el("small", `written ${moment(siblings[0].written)}`)),
                  valueBlock(siblings[0].value)));
  }
  return cards;
}

// A key is not read every second: that would make it a hot key, and keep it from being evicted.
export function refreshKeyTimes() {
  if (!shown) return;
  const ageMs = Date.now() - shown.readAt;
  $("#read-ago").textContent = `read ${duration(ageMs / 1000)} ago`;
  if ($("#expires-in")) $("#expires-in").textContent = ageMs < shown.ttlMs ? `in ${duration((shown.ttlMs - ageMs) / 1000)}` : "expired";
}

function show(cards, times) {
  shown = times;
  $("#key").ariaBusy = null;
  keepingFocus($("#key"), () => $("#key").replaceChildren(...cards));
  refreshKeyTimes();
}

export function showNoKey() {
  latestRequest++;
  show([el("p.card.empty", "Choose a key to see its value, its owners and its siblings.")], null);
}

// `note` is [tone, text].
export async function showKey(db, key, note) {
  const mine = ++latestRequest;
  $("#key").ariaBusy = "true";
  const answer = await request(`/console/key?db=${percentEncoded(db)}&key=${percentEncoded(key)}`).catch((error) => error);
  if (mine !== latestRequest) return;
  const notes = note ? [el(`p.notice.${note[0]}`, { role: "status" }, note[1])] : [];
  if (answer instanceof Error) show([...notes, el("p.notice.bad", answer.message)], null);
  else show([...notes, ...cardsOf(db, key, answer)], { readAt: Date.now(), ttlMs: answer.ttl_ms });
  $("#key").firstElementChild.scrollIntoView({ block: "nearest" });
}
