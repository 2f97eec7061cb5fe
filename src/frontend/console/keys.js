// The key browser's list. The chosen key is in the address: #keys/DB/PERCENT-ENCODED-KEY.

import { request } from "./api.js";
import { $, el } from "./dom.js";
import { showKey, showNoKey } from "./key.js";
import { bytesOfText, counted, percentDecoded, percentEncoded, readable } from "./text.js";

const DATABASES = 16;
const PAGE_KEYS = 100;
// A rare prefix gives empty pages. After so many, the user decides whether to go on.
const REQUESTS_MAX = 20;

let listing = null; // { db, prefix, cursor, keys }

export const keyLink = (db, key) =>
  el("a.key", { href: `#keys/${db}/${percentEncoded(key)}` }, key === "" ? el("em", "empty key") : readable(key));

function markChosen() {
  for (const link of $("#key-list").querySelectorAll("a")) link.ariaCurrent = link.hash === location.hash ? "true" : null;
}

function renderListing({ db, keys, cursor }) {
  $("#key-list").replaceChildren(...[...keys].sort().map((key) => el("li", keyLink(db, key))));
  $("#key-count").textContent = `${counted(keys.size, "key")}${cursor === null ? "" : " so far"}`;
  $("#more").hidden = cursor === null;
  markChosen();
}

async function loadMore() {
  const mine = listing;
  const wanted = mine.keys.size + PAGE_KEYS / 2;
  $("#more").hidden = true;
  $("#key-count").textContent = "Searching…";
  try {
    for (let i = 0; i < REQUESTS_MAX && mine.cursor !== null && mine.keys.size < wanted; i++) {
      const cursor = mine.cursor === undefined ? "" : `&cursor=${encodeURIComponent(mine.cursor)}`;
      const page = await request(`/kv?db=${mine.db}&prefix=${percentEncoded(mine.prefix)}&limit=${PAGE_KEYS}${cursor}`);
      if (listing !== mine) return;
      for (const key of page.keys) mine.keys.add(percentDecoded(key));
      mine.cursor = page.cursor;
    }
    renderListing(mine);
  } catch (error) {
    if (listing === mine) $("#key-count").textContent = error.message;
  }
}

function search() {
  listing = { db: $("#db").value, prefix: bytesOfText($("#prefix").value), keys: new Set() };
  $("#key-list").replaceChildren();
  loadMore();
}

export function enterKeys() {
  const [, db, key] = location.hash.match(/^#keys\/(\d+)\/(.*)$/) ?? [];
  if (db < DATABASES) $("#db").value = db;
  if (listing?.db !== $("#db").value) search();
  markChosen();
  if (key === undefined) showNoKey();
  else showKey(db, percentDecoded(key));
}

$("#db").append(...Array.from({ length: DATABASES }, (_, db) => el("option", { value: db }, `db ${db}`)));
$("#db").addEventListener("change", search);
$("#more").addEventListener("click", loadMore);
$("#search").addEventListener("submit", (event) => {
  event.preventDefault();
  search();
});
