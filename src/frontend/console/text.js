// Bytes and numbers as text. Keys and values are held as "binary strings": one character per byte.

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const hexOf = (character) => character.codePointAt(0).toString(16).padStart(2, "0");

export const bytesOfText = (text) =>
  Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");

// Null if the bytes are not UTF-8.
export function textOfBytes(bytes) {
  try {
    return utf8.decode(Uint8Array.from(bytes, (character) => character.charCodeAt(0)));
  } catch {
    return null;
  }
}

// For display. Bytes that are not text, and characters that are invisible or reorder their
// neighbours, are escaped. `string` may be one that the server has cut.
export function readable(string, keepsLines = false) {
  if (typeof string !== "string") {
    // The cut may have split a character.
    const whole = string.start.replace(/[\xc0-\xff][\x80-\xbf]*$/, "");
    return `${readable(whole, keepsLines)}… (${size(string.bytes)})`;
  }
  const escape = (characters) => bytesOfText(characters).replace(/./gs, (c) => `\\x${hexOf(c)}`);
  const text = textOfBytes(string);
  if (text === null) return string.replace(/[^ -~]/g, (byte) => `\\x${hexOf(byte)}`);
  return text.replace(keepsLines ? /(?![\n\t])[\p{Cc}\p{Cf}]/gu : /[\p{Cc}\p{Cf}]/gu, escape);
}

export const hexOfBytes = (bytes) => Array.from(bytes, hexOf).join(" ");

// Null if the text is not pairs of hex digits.
export function bytesOfHex(text) {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) return null;
  return digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)));
}

export const percentEncoded = (bytes) => bytes.replace(/[^\w.~-]/g, (byte) => `%${hexOf(byte)}`);
export const percentDecoded = (text) =>
  text.replace(/%([0-9a-f]{2})/gi, (_, pair) => String.fromCharCode(parseInt(pair, 16)));

export const count = (number) => Math.round(number).toLocaleString("en-US");
export const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

function scaled(number, base, units) {
  let unit = 0;
  for (; number >= base && unit + 1 < units.length; unit++) number /= base;
  return `${Number(number.toFixed(number < 10 ? 2 : number < 100 ? 1 : 0))}${units[unit]}`;
}

export const rate = (perSecond) => scaled(perSecond, 1000, ["", "k", "M"]);
export const size = (bytes) => scaled(bytes, 1024, [" B", " KiB", " MiB", " GiB", " TiB"]);
export const latency = (us) => scaled(us, 1000, [" µs", " ms", " s"]);

export function duration(seconds) {
  const [unit, name] = [[86400, "d"], [3600, "h"], [60, "min"]].find(([s]) => seconds >= 2 * s) ?? [1, "s"];
  return `${Math.floor(seconds / unit)} ${name}`;
}

export const clock = (ms) => new Date(ms).toLocaleTimeString("en-GB");
export const moment = (ms) => `${new Date(ms).toLocaleDateString("sv-SE")} ${clock(ms)}`;
