// Merges siblings by hand. The write carries their context, so it replaces only what was shown.

import { ApiError, request } from "./api.js";
import { el } from "./dom.js";
import { bytesOfHex, bytesOfText, hexOfBytes, percentEncoded, textOfBytes } from "./text.js";

// Null if a text field would change these bytes: it turns CR into LF.
const editableText = (bytes) => (/[\r\0]/.test(bytes) ? null : textOfBytes(bytes));

// Returns { element, use(bytes) }.
export function mergeEditor({ db, key, context, newest, ttlMs, onMerged }) {
  const editor = el("textarea", { id: "merged", rows: 6, spellcheck: false, ariaLabel: "The merged value" });
  const hex = el("input", { id: "as-hex", type: "checkbox" });
  const ttl = el("input", { id: "merged-ttl", type: "number", min: 1, placeholder: "never",
                            value: ttlMs > 0 ? Math.ceil(ttlMs / 1000) : "" });
  const write = el("button.primary", { id: "merge" }, "Write merged value");
  const problem = el("p.notice.bad", { hidden: true, role: "alert" });
  const complain = (text) => Object.assign(problem, { textContent: text, hidden: text === "" });
  const bytesIn = (isHex) => (isHex ? bytesOfHex(editor.value) : bytesOfText(editor.value));

  function use(bytes, asHex = false) {
    hex.checked = asHex || editableText(bytes) === null;
    editor.value = hex.checked ? hexOfBytes(bytes) : editableText(bytes);
    complain("");
  }

  hex.addEventListener("change", () => {
    const bytes = bytesIn(!hex.checked);
    if (bytes !== null && (hex.checked || editableText(bytes) !== null)) return use(bytes, hex.checked);
    hex.checked = true;
    complain("This value cannot be edited as text.");
  });

  async function submit(event) {
    event.preventDefault();
    const bytes = bytesIn(hex.checked);
    if (bytes === null) return complain("Write each byte as two hex digits.");
    const put = { op: "put", key: percentEncoded(key), value: btoa(bytes), context,
                  ttl_sec: ttl.value === "" ? undefined : Number(ttl.value) };
    write.disabled = true;
    try {
      // As a batch, because a browser removes the keys . and .. from a path.
      const { results: [result] } = await request(`/batch?db=${db}`, {
        method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ operations: [put] }) });
      if (result.status !== 200) throw new ApiError(result.status, result.message);
      onMerged();
    } catch (error) {
      complain(error.status === 0 ? `${error.message} The write may still take effect.` : error.message);
      write.disabled = false;
    }
  }

  // A value that was cut for display must not be written back.
  if (typeof newest === "string") use(newest);
  const element = el("form.card.merge", { onsubmit: submit },
    el("h2", "Merge", el("small", "replaces the siblings above")), editor, problem,
    el("div.controls", el("label", hex, "Hex"), el("label", "Expires in", ttl, "seconds"), write));
  return { element, use };
}
