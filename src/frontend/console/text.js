// Bytes and numbers as text. Keys and values are held as "binary strings": one character per byte.

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const hexOf = (character) => character.codePointAt(0).toString(16).padStart(2, "0");

export const bytesOfText = (text) =>
  Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");

export const arrayOfBytes = (bytes) => Uint8Array.from(bytes, (character) => character.charCodeAt(0));

// Null if the bytes are not UTF-8.
export function textOfBytes(bytes) {
  try {
    return utf8.decode(arrayOfBytes(bytes));
  } catch {
    return null;
  }
}

// Characters that are invisible, look like a space or reorder their neighbours; white space at the
// end; and a backslash that would be taken for the start of an escape.
const UNCLEAR = /(?! )[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}]| $|\\(?=x[0-9a-fA-F]{2})/gu;

// For display: bytes that are not text, and unclear characters, become \xNN. Different bytes never
// give the same text. `string` may be one that the server has cut.
export function readable(string, keepsLines = false) {
  if (typeof string !== "string") {
    // The cut may have split a character.
    const whole = string.start.replace(/[\xc0-\xff][\x80-\xbf]*$/, "");
    return `${readable(whole, keepsLines)}… (${size(string.bytes)})`;
  }
  const escape = (bytes) => bytes.replace(/./gs, (byte) => `\\x${hexOf(byte)}`);
  const text = textOfBytes(string);
  if (text === null) return string.replace(/[^ -~]| $|\\(?=x[0-9a-fA-F]{2})/g, escape);
  return text.replace(UNCLEAR, (character, at) =>
    (keepsLines && "\n\t".includes(character) && at + 1 < text.length ? character : escape(bytesOfText(character))));
}

// The inverse of `readable`.
export const bytesOfReadable = (text) =>
  bytesOfText(text).replace(/\\x([0-9a-fA-F]{2})/g, (_, pair) => String.fromCharCode(parseInt(pair, 16)));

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

// In two units, rounded to the smaller: "2 h 30 min", "3 h".
export function duration(seconds) {
  const units = [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"]];
  const i = units.findIndex(([unit]) => seconds >= 2 * unit);
  if (i < 0 || i === units.length - 1) return `${Math.round(seconds)} s`;
  const [[large, largeName], [small, smallName]] = units.slice(i);
  const rounded = Math.round(seconds / small) * small;
  const rest = (rounded % large) / small;
  return `${Math.floor(rounded / large)} ${largeName}${rest > 0 ? ` ${rest} ${smallName}` : ""}`;
}

export const clock = (ms) => new Date(ms).toLocaleTimeString("en-GB");
export const moment = (ms) => `${new Date(ms).toLocaleDateString("sv-SE")} ${clock(ms)}`;
export const exactMoment = (ms) => new Date(ms).toLocaleString("sv-SE", { timeZoneName: "shortOffset" });
