// The key browser's list. The database, the prefix and the chosen key are in the address.

import { hashOf, parseAddress } from "./address.js";
import { request } from "./api.js";
import { $, el } from "./dom.js";
import { showKey, showNoKey } from "./key.js";
import { bytesOfReadable, clock, counted, percentDecoded, percentEncoded, readable } from "./text.js";

const DATABASES = 16;
const PAGE_KEYS = 100;
// A rare prefix gives empty pages. After so many, the user decides whether to go on.
const REQUESTS_MAX = 20;

let listing = null; // { db, prefix, begunAt, cursor, items, isLoading }; `items` maps keys to rows.
let chosenKey;

export const keyLink = (db, key, prefix) =>
  el("a.key", { href: hashOf({ name: "keys", db, key, options: { prefix } }) }, key === "" ? el("em", "empty key") : readable(key));

function markChosen() {
  for (const [key, item] of listing.items) item.firstChild.ariaCurrent = key === chosenKey ? "true" : null;
}

// Rows that are there stay in place, as one of them may have the focus. Returns the first new one.
function insertRows({ items }) {
  let next = null, first = null;
  for (const key of [...items.keys()].sort().reverse()) {
    const item = items.get(key);
    if (!item.isConnected) first = $("#key-list").insertBefore(item, next);
    next = item;
  }
  return first;
}

async function loadPages(mine) {
  const wanted = mine.items.size + PAGE_KEYS / 2;
  for (let i = 0; i < REQUESTS_MAX && listing === mine && mine.cursor !== null && mine.items.size < wanted; i++) {
    const cursor = mine.cursor === undefined ? "" : `&cursor=${encodeURIComponent(mine.cursor)}`;
    const page = await request(`/kv?db=${percentEncoded(mine.db)}&prefix=${percentEncoded(mine.prefix)}&limit=${PAGE_KEYS}${cursor}`);
    for (const key of page.keys.map(percentDecoded)) {
      if (!mine.items.has(key)) mine.items.set(key, el("li", keyLink(mine.db, key, mine.prefix)));
    }
    mine.cursor = page.cursor;
  }
}

async function loadMore() {
  const mine = listing;
  if (mine.isLoading) return;
  mine.isLoading = true;
  $("#key-count").textContent = "Searching…";
  const problem = await loadPages(mine).catch((error) => error.message);
  mine.isLoading = false;
  if (listing !== mine) return;
  const firstNew = insertRows(mine);
  const isComplete = mine.cursor === null;
  $("#key-count").textContent = problem ?? `${counted(mine.items.size, "key")}${isComplete ? "" : " so far"}, as of ${clock(mine.begunAt)}`;
  if (isComplete && document.activeElement === $("#more")) (firstNew?.firstChild ?? $("#key-count")).focus();
  $("#more").hidden = isComplete;
  markChosen();
}

function search(db, prefix) {
  listing = { db, prefix, begunAt: Date.now(), items: new Map() };
  $("#db").value = db;
  $("#prefix").value = readable(prefix);
  $("#key-list").replaceChildren();
  $("#more").hidden = true;
  loadMore();
}

export function enterKeys({ db, key, options: { prefix = "" } }, wasShown) {
  // A search beside an open key leaves it alone, with what the user has typed there.
  const isOnlySearch = wasShown && db === listing.db && key === chosenKey && prefix !== listing.prefix;
  chosenKey = key;
  if (listing?.db !== db || listing.prefix !== prefix) search(db, prefix);
  markChosen();
  if (key === undefined) showNoKey();
  else if (!isOnlySearch) showKey(db, key);
}

function submit(event) {
  event.preventDefault();
  const [db, prefix] = [$("#db").value || "0", bytesOfReadable($("#prefix").value)];
  if (db === listing.db && prefix === listing.prefix) search(db, prefix);
  else location.hash = hashOf({ ...parseAddress(), db, options: { prefix } });
}

$("#db").append(...Array.from({ length: DATABASES }, (_, db) => el("option", { value: db }, `db ${db}`)));
$("#db").addEventListener("change", submit);
$("#search").addEventListener("submit", submit);
$("#more").addEventListener("click", loadMore);
