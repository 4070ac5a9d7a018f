// SPDX-License-Identifier: Apache-2.0
// Describes elements, and changes the document to match a description. Only what differs is touched, so that a refresh
// keeps focus, typed text, selections and open sections. Texts become text nodes, never markup.

import {visible, visibleLines} from './text.js';

/**
 * @typedef {{tag: string, attributes: Record<string, any>, children: Map<string, View>, text?: string}} View
 * @typedef {View | string | number | null | undefined | false | Children} Child
 * @typedef {{length: number, [index: number]: Child}} Children
 */

const SVG = 'http://www.w3.org/2000/svg';
/** What each node shows, and its children by key. @type {WeakMap<Node, {view?: View, nodes: Map<string, ChildNode>}>} */
const shown = new WeakMap();

/** @param {string} text @returns {View} */
const textView = (text) => ({tag: '#text', attributes: {}, children: new Map(), text});

/** A text with its line breaks. Other texts are shown on one line. @param {string} text */
export const lines = (text) => textView(visibleLines(text));

/** A child is identified by its attribute `key`, or else by its position, which absent children keep.
 * @param {Child[]} children @param {string} [path] @param {Map<string, View>} [views] */
function identify(children, path = '', views = new Map()) {
  children.forEach((child, i) => {
    if (child === undefined || child === null || child === false || child === '') return;
    if (Array.isArray(child)) {
      identify(child, `${path}${i}.`, views);
      return;
    }
    const view = typeof child === 'object' ? /** @type {View} */ (child) : textView(visible(child));
    views.set(`${path}${view.attributes.key === undefined ? i : `=${view.attributes.key}`} ${view.tag}`, view);
  });
  return views;
}

/** An element. Attributes such as `onclick` are listeners; `open` only sets the initial state.
 * @param {string} tag @param {Record<string, any>} [attributes] @param {...Child} children @returns {View} */
export const h = (tag, attributes = {}, ...children) => ({tag, attributes, children: identify(children)});

/** @param {any} element @param {string} name @param {any} value @param {any} before */
function setAttribute(element, name, value, before) {
  if (name === 'checked' || name === 'indeterminate' || (name === 'value' && element.localName === 'select')) {
    if (element[name] !== value) element[name] = value;
  } else if (value === before || name === 'key' || (name === 'open' && before !== undefined)) {
    return;
  } else if (name.startsWith('on')) {
    element[name] = value ?? null;
  } else if (name === 'value') {
    if (element.localName === 'option' || element.value !== value) element.value = value ?? '';
  } else if (value === undefined || value === null || value === false) {
    element.removeAttribute(name);
  } else {
    element.setAttribute(name, value === true ? '' : visible(value));
  }
}

/** @param {Node} node @param {View} view @param {Selection | null} selection */
function patch(node, view, selection) {
  if (view.text !== undefined) {
    if (node.nodeValue !== view.text && !(node.nodeValue && selection?.containsNode(node, true))) node.nodeValue = view.text;
    return;
  }
  const before = shown.get(node)?.view?.attributes ?? {};
  const nodes = patchChildren(/** @type {Element} */ (node), view.children, selection);
  for (const name of Object.keys({...before, ...view.attributes})) setAttribute(node, name, view.attributes[name], before[name]);
  shown.set(node, {view, nodes});
}

/** @param {Element} parent @param {View} view */
function create(parent, view) {
  if (view.text !== undefined) return document.createTextNode('');
  return view.tag === 'svg' || parent.namespaceURI === SVG
    ? document.createElementNS(SVG, view.tag)
    : document.createElement(view.tag);
}

/** @param {Element} parent @param {Map<string, View>} views @param {Selection | null} selection */
function patchChildren(parent, views, selection) {
  const before = shown.get(parent)?.nodes;
  for (const [key, node] of before ?? []) if (!views.has(key)) node.remove();
  /** @type {Map<string, ChildNode>} */
  const nodes = new Map();
  let next = parent.firstChild;
  for (const [key, view] of views) {
    const node = before?.get(key) ?? create(parent, view);
    if (shown.get(node)?.view !== view) patch(node, view, selection);
    nodes.set(key, node);
    // A node that is moved loses focus and selection, so the others move around it.
    const isInUse =
      node !== next && node.isConnected && (node.contains(document.activeElement) || selection?.containsNode(node, true));
    if (node === next || (isInUse && next && next.compareDocumentPosition(node) & Node.DOCUMENT_POSITION_FOLLOWING)) {
      while (next && next !== node) {
        const skipped = next;
        next = next.nextSibling;
        parent.append(skipped);
      }
      next = node.nextSibling;
    } else {
      parent.insertBefore(node, next);
    }
  }
  return nodes;
}

/** Where the focus goes if its element is removed, the best place first: a neighbouring row, or else what contained the element.
 * It never goes to another button, where one more Enter would act on something else. @param {Element} parent */
function heirsOfFocus(parent) {
  const heirs = [];
  for (let each = document.activeElement; each && parent.contains(each); each = each.parentElement) {
    heirs.push(each, ...(each.matches('tr, li') ? [each.nextElementSibling, each.previousElementSibling] : []));
  }
  return /** @type {HTMLElement[]} */ (heirs.filter(Boolean));
}

/** Makes `children` the content of `parent`. @param {Element} parent @param {...Child} children */
export function render(parent, ...children) {
  const selection = getSelection();
  const [focused, ...heirs] = heirsOfFocus(parent);
  shown.set(parent, {nodes: patchChildren(parent, identify(children), selection?.isCollapsed ? null : selection)});
  const heir = !focused?.isConnected && heirs.find((each) => each.checkVisibility());
  if (!heir) return;
  heir.tabIndex = -1;
  heir.focus({preventScroll: true});
}

/** An element of index.html. @param {string} id */
export const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
