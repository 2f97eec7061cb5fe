// The view in the page's address: #NAME[/DB[/KEY]][?OPTION=VALUE&…], all percent-encoded.

import { percentDecoded, percentEncoded } from "./text.js";

// Returns { name, db, key, options }. Without a key it is undefined, as "" is a key.
export function parseAddress(hash = location.hash) {
  const [, name, db = "0", key, query = ""] = hash.match(/^#?([^/?]*)(?:\/([^/?]*)(?:\/([^?]*))?)?(?:\?(.*))?$/s);
  const options = [...query.matchAll(/(\w+)=([^&]*)/g)].map(([, option, value]) => [option, percentDecoded(value)]);
  return { name, db: percentDecoded(db) || "0", key: key && percentDecoded(key), options: Object.fromEntries(options) };
}

export function hashOf({ name, db, key, options = {} }) {
  const path = (name === "keys" ? [name, String(db), key] : [name]).filter((part) => part !== undefined);
  const query = Object.entries(options).filter(([, value]) => value).map(([option, value]) => `${option}=${percentEncoded(value)}`);
  return `#${path.map(percentEncoded).join("/")}${query.length > 0 ? "?" : ""}${query.join("&")}`;
}

// A group of buttons of which one is pressed, and which an option of the overview names.
// Returns a function that gives the chosen value, which is the first unless the address has another.
export function segments(group, option) {
  const buttons = [...group.children];
  for (const button of buttons) {
    button.addEventListener("click", () => {
      location.hash = hashOf({ name: "overview", options: { ...parseAddress().options, [option]: button.value } });
    });
  }
  return () => {
    const chosen = buttons.find((button) => button.value === parseAddress().options[option]) ?? buttons[0];
    for (const button of buttons) button.ariaPressed = String(button === chosen);
    return chosen.value;
  };
}
