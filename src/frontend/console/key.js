// One key: its owners, its value or first elements, and its siblings.

import { fields, pairs, request } from "./api.js";
import { nodeById } from "./cluster.js";
import { $, badge, el, nodeLabel } from "./dom.js";
import { mergeEditor } from "./merge.js";
import { count, counted, duration, moment, percentEncoded, readable, size } from "./text.js";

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

function factsCard(key, answer, siblings) {
  const owners = fields(answer.owners);
  const owner = ({ id, host, port, state }) =>
    el("span.owner", nodeById(id) ? nodeLabel(nodeById(id)) : `${host}:${port}`, state !== "alive" && badge("warn", "Unavailable"));
  const value = siblings[0]?.value;
  return el("section.card",
    el("h2", el("code", { id: "key-name" }, readable(key)),
       answer.type !== "none" && badge("info", answer.type),
       siblings.length > 1 && badge("warn", `${siblings.length} siblings`)),
    el("dl.facts",
      answer.type === "string" && value != null && fact("Size", size(value.bytes ?? value.length)),
      typeof answer.size === "number" && (answer.type === DOCUMENT ? fact("Size", size(answer.size)) : fact("Elements", count(answer.size))),
      answer.type !== "none" && fact("Expires", answer.ttl_ms < 0 ? "never" : `in ${duration(answer.ttl_ms / 1000)}`),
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

function siblingCard(sibling, i, editor) {
  const canUse = editor && typeof sibling.value === "string";
  return el("article.sibling",
    el("header", el("b", `Sibling ${i + 1}`), i === 0 && badge("good", "Newest"),
       canUse && el("button", { onclick: () => editor.use(sibling.value) }, "Use this")),
    valueBlock(sibling.value),
    el("footer", el("span", moment(sibling.written)), nodeOrId(sibling.node)));
}

function siblingCards(db, key, answer, siblings) {
  const areStrings = siblings.every(({ value }) => !Array.isArray(value) && !value?.status);
  const editor = areStrings && answer.may_merge &&
    mergeEditor({ db, key, context: answer.siblings[0], newest: siblings[0].value, ttlMs: answer.ttl_ms,
                  onMerged: () => showKey(db, key, "The merged value was written.") });
  const whyNot = areStrings ? "Your user may not write this key, so it cannot merge the siblings."
    : "Only strings are merged by hand. The next write to a collection replaces its siblings.";
  return [
    el("section.card", el("h2", "Siblings", el("small", "written without seeing each other")),
       el("div.siblings", siblings.map((sibling, i) => siblingCard(sibling, i, editor)))),
    editor ? editor.element : el("p.notice.info", whyNot)];
}

function cardsOf(db, key, answer) {
  const siblings = answer.siblings[1].map(fields);
  const cards = [factsCard(key, answer, siblings)];
  if (answer.elements) cards.push(elementsCard(answer));
  if (siblings.length > 1) return [...cards, ...siblingCards(db, key, answer, siblings)];
  if (answer.type === "none") cards.push(el("p.card.empty", "This key does not exist."));
  if (answer.type === "string" && siblings.length === 1) {
    cards.push(el("section.card", el("h2", "Value", el("small", `written ${moment(siblings[0].written)}`)),
                  valueBlock(siblings[0].value)));
  }
  return cards;
}

export function showNoKey() {
  latestRequest++;
  $("#key").replaceChildren(el("p.card.empty", "Choose a key to see its value, its owners and its siblings."));
}

export async function showKey(db, key, note) {
  const mine = ++latestRequest;
  let cards;
  try {
    cards = cardsOf(db, key, await request(`/console/key?db=${db}&key=${percentEncoded(key)}`));
  } catch (error) {
    cards = [el("p.notice.bad", error.message)];
  }
  if (mine !== latestRequest) return;
  $("#key").replaceChildren(...(note ? [el("p.notice.good", note)] : []), ...cards);
  $("#key").firstElementChild.scrollIntoView({ block: "nearest" });
}
