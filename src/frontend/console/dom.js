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

// Each cell takes the class and the label of its column, for tables that fold on narrow screens.
export function fillTable(table, rows, whenEmpty) {
  const columns = table.tHead.rows[0].cells;
  const cell = (content, i) =>
    el("td", { className: columns[i].className, dataset: { label: columns[i].textContent } }, content);
  const body = rows.map(({ cells, dataset }) => el("tr", { dataset }, cells.map(cell)));
  if (rows.length === 0) body.push(el("tr", el("td.empty", { colSpan: columns.length }, whenEmpty)));
  update(table.tBodies[0], body);
}

// Calls `onChoice` with the value of the button that is pressed in a group.
export function onSegments(group, onChoice) {
  for (const button of group.children) {
    button.addEventListener("click", () => {
      for (const each of group.children) each.ariaPressed = String(each === button);
      onChoice(button.value);
    });
  }
}

export const badge = (tone, text) => el(`span.badge.${tone}`, text);
export const swatch = (node) => el("i.swatch", { style: { background: node.color } });
export const nodeLabel = (node) => el("span.node", swatch(node), node.address);
