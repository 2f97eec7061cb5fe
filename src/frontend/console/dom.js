// Builds elements. Strings always become text nodes, never markup.

export const $ = (selector) => document.querySelector(selector);

// el("td.number", { title: "…" }, "12", …). The properties are optional; false and null are skipped.
export function el(name, ...children) {
  const [tag, ...classes] = name.split(".");
  const element = document.createElement(tag);
  if (classes.length > 0) element.classList.add(...classes);
  if (children[0]?.constructor === Object) {
    const { style, dataset, ...properties } = children.shift();
    Object.assign(element, properties);
    Object.assign(element.style, style);
    Object.assign(element.dataset, dataset);
  }
  element.append(...children.flat().filter((child) => child !== false && child != null));
  return element;
}

// Replaces only the children that differ, so that a refresh keeps selections, focus and hovering.
export function update(parent, children) {
  children.forEach((child, i) => {
    const old = parent.children[i];
    if (!old) parent.append(child);
    else if (!old.isEqualNode(child)) patch(old, child);
  });
  while (parent.children.length > children.length) parent.lastElementChild.remove();
}

function patch(old, fresh) {
  const hasOnlyElements = (node) => node.childNodes.length === node.children.length;
  const isAlike = old.cloneNode().isEqualNode(fresh.cloneNode());
  if (isAlike && hasOnlyElements(old) && hasOnlyElements(fresh)) update(old, [...fresh.children]);
  else old.replaceWith(fresh);
}

// If `change` removes the element that has the focus, the one with the same id or link gets it, or
// else `parent`.
export function keepingFocus(parent, change) {
  const old = document.activeElement;
  change();
  if (old.isConnected) return;
  const isSame = (each) => (old.id ? each.id === old.id : old.href && each.href === old.href);
  const next = [...parent.querySelectorAll("[id], a")].find(isSame) ?? Object.assign(parent, { tabIndex: -1 });
  next.focus({ preventScroll: true });
}

// Each cell takes the class and the label of its column, for tables that fold on narrow screens.
export function fillTable(table, rows, whenEmpty) {
  const columns = table.tHead.rows[0].cells;
  const cell = (content, i) =>
    el("td", { className: columns[i].className, dataset: { label: columns[i].textContent } }, content);
  const body = rows.map(({ cells, dataset }) => el("tr", { dataset }, cells.map(cell)));
  if (rows.length === 0) body.push(el("tr", el("td.empty", { colSpan: columns.length }, whenEmpty)));
  keepingFocus(table, () => update(table.tBodies[0], body));
}

export const badge = (tone, text) => el(`span.badge.${tone}`, text);
export const swatch = (node) => el("i.swatch", { style: { background: node.color } });
export const nodeLabel = (node) => el("span.node", swatch(node), node.address);
