// Merges siblings by hand. The write carries their context, so it replaces only what was shown.

import { request } from "./api.js";
import { el } from "./dom.js";
import { arrayOfBytes, bytesOfHex, bytesOfText, exactMoment, hexOfBytes, percentEncoded, textOfBytes } from "./text.js";

// Null if a text field would change these bytes: it turns CR into LF.
const editableText = (bytes) => (/[\r\0]/.test(bytes) ? null : textOfBytes(bytes));

// Neither a deletion nor a value that was cut for display.
export const isEditable = (sibling) => typeof sibling.value === "string";

// Returns { element, complain(text) }.
function problemNotice() {
  const element = el("p.notice.bad", { hidden: true, role: "alert" });
  return { element, complain: (text) => Object.assign(element, { textContent: text, hidden: text === "" }) };
}

// Returns the function that writes, once at a time. No button is disabled meanwhile, because it
// would lose the focus.
function writer({ db, key, context, onDone }) {
  let isWriting = false;
  return async (query, bytes, done, complain) => {
    if (isWriting) return;
    isWriting = true;
    try {
      await request(`/console/merge?db=${percentEncoded(db)}&key=${percentEncoded(key)}&context=${percentEncoded(context)}${query}`,
                    { method: "POST", body: arrayOfBytes(bytes) });
      onDone(["good", done]);
    } catch (error) {
      if (error.status === 409) return onDone(["warn", error.message]);
      complain([0, 504].includes(error.status) ? `${error.message} The write may still take effect.` : error.message);
      isWriting = false;
    }
  };
}

// Returns { element, keep(sibling), query() }. An expiry that is kept is sent as its exact time.
function expiryChoice() {
  const choice = el("select", { id: "merged-expiry" });
  const seconds = el("input", { id: "merged-ttl", type: "number", min: 1, required: true, placeholder: "seconds", ariaLabel: "Seconds" });
  const showSeconds = () => (seconds.hidden = seconds.disabled = choice.value !== "&ex=");
  choice.addEventListener("change", showSeconds);
  function keep({ expires }) {
    choice.replaceChildren(...(expires >= 0 ? [el("option", { value: `&pxat=${expires}` }, `at ${exactMoment(expires)}`)] : []),
                           el("option", { value: "" }, "never"), el("option", { value: "&ex=" }, "in…"));
    showSeconds();
  }
  const query = () => choice.value + (seconds.disabled ? "" : seconds.valueAsNumber);
  return { element: el("label", "Expires", choice, seconds), keep, query };
}

function editorOf(newest, write) {
  const editor = el("textarea", { id: "merged", rows: 6, spellcheck: false, ariaLabel: "The merged value" });
  const hex = el("input", { id: "as-hex", type: "checkbox" });
  const button = el("button.primary", { id: "merge", disabled: true }, "Write merged value");
  const expiry = expiryChoice();
  const { element: problem, complain } = problemNotice();
  const bytesIn = (isHex) => (isHex ? bytesOfHex(editor.value) : bytesOfText(editor.value));

  // Until then, the empty field stands for no value at all.
  function onValue() {
    Object.assign(button, { disabled: false, textContent: bytesIn(hex.checked) === "" ? "Write an empty string" : "Write merged value" });
  }

  function fill(bytes, asHex) {
    hex.checked = asHex || editableText(bytes) === null;
    editor.value = hex.checked ? hexOfBytes(bytes) : editableText(bytes);
    complain("");
  }

  function edit(sibling) {
    fill(sibling.value, false);
    expiry.keep(sibling);
    onValue();
    editor.focus();
  }

  editor.addEventListener("input", onValue);
  hex.addEventListener("change", () => {
    const bytes = bytesIn(!hex.checked);
    if (bytes !== null && (hex.checked || editableText(bytes) !== null)) return fill(bytes, hex.checked);
    hex.checked = true;
    complain("This value cannot be edited as text.");
  });

  function submit(event) {
    event.preventDefault();
    const bytes = bytesIn(hex.checked);
    if (bytes === null) complain("Write each byte as two hex digits.");
    else write(expiry.query(), bytes, "The merged value was written.", complain);
  }

  expiry.keep(newest);
  if (isEditable(newest)) edit(newest);
  else editor.placeholder = `The newest sibling is ${newest.value === null ? "a deletion" : "too long to edit here"}. Keep one of the siblings, or type a new value.`;
  const element = el("form.card.merge", { onsubmit: submit },
    el("h2", "Merge", el("small", "replaces the siblings above")), editor, problem,
    el("div.controls", el("label", hex, "Hex"), expiry.element, button));
  return { element, edit };
}

// Returns the editor as `element`, with edit(sibling); and keep(index), which reports in `problem`.
// `onDone` gets [tone, text] when the key is to be read again.
export function merger({ db, key, context, newest, onDone }) {
  const write = writer({ db, key, context, onDone });
  const { element: problem, complain } = problemNotice();
  const keep = (index) => write(`&keep=${index}`, "", `Sibling ${index + 1} was kept.`, complain);
  return { ...editorOf(newest, write), keep, problem };
}
