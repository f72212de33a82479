/* Converts between the HTML of a draft and the nodes of the editor.
 *
 * The editor is a part of the page, and may hold hostile HTML.  Each defence has another behind it:
 *
 *     nothing runs            DOMPurify, again           the page's Content Security Policy
 *     nothing is loaded       URLs are parked            likewise
 *     nothing is restyled     no style sheets            likewise
 *     nothing is covered      positions are parked       the editor contains its painting (editor.css)
 *
 * To park an attribute is to rename it "data-mail-NAME" while it is in the editor.  So are all that could mean something to the
 * page, such as a class, an id or a role.  They are restored in what is sent. */
import DOMPurify from 'dompurify';

import { cidOf } from '../body.ts';
import { parseInert, withFixedSpaces } from './markup.ts';

const PARKED = 'data-mail-';
const WAS_EMPTY = 'data-was-empty'; // marks a block that had no height before Squire made it a line
const HARMLESS = new Set(
  `align alt bgcolor border bordercolor cellpadding cellspacing clear color colspan dir height href hspace lang noshade nowrap
   reversed rowspan rules size span start title type valign value vspace width hidden`.split(/\s+/),
);
const RULES = {
  USE_PROFILES: { html: true },
  FORBID_TAGS: 'style form input button select textarea audio video source track template map area'.split(' '),
  ADD_ATTR: ['bordercolor', 'hspace', 'vspace', 'rules'],
  RETURN_DOM_FRAGMENT: true as const,
};

const DECLARATION = /(?:"[^"]*"|'[^']*'|\([^()]*\)|[^;])+/g;
const CSS_URL = /url\((?:"[^"]*"|'[^']*'|[^()])*\)/gi;
/* Escapes and comments could hide the others. */
const UNSAFE_CSS = /(?:url|image|image-set|src|attr)\(|\\|\/\*|(?:^|;)\s*(?:position|-webkit-user-modify)\s*:/i;

/* Squire would unwrap these elements, or lose some of their attributes. */
const BLOCKS = 'center, details, dialog, fieldset, hgroup, main, marquee, nav, search, summary';
const SPAN_STYLES: Record<string, string> = {
  big: 'font-size: larger',
  font: '',
  mark: 'background-color: yellow; color: black',
  nobr: 'white-space: nowrap',
};
const FONT_SIZES = ['x-small', 'small', 'medium', 'large', 'x-large', 'xx-large', 'xxx-large'];

function rename(element: Element, tag: string): HTMLElement {
  const renamed = element.ownerDocument.createElement(tag);

  for (const { name, value } of element.attributes) renamed.setAttribute(name, value);
  renamed.append(...element.childNodes);
  element.replaceWith(renamed);
  return renamed;
}

/* Moves the attributes of a former <font> into its style. */
function styleFont(span: HTMLElement): void {
  const [color = '', face = '', size = ''] = ['color', 'face', 'size'].map((name) => span.getAttribute(name)?.trim() ?? '');
  const step = Number.parseInt(size, 10) + (/^[+-]/.test(size) ? 3 : 0);

  span.style.color ||= color.replace(/^(?=[\da-f]{6}$)/i, '#');
  span.style.fontFamily ||= face;
  span.style.fontSize ||= FONT_SIZES[Math.min(Math.max(step, 1), FONT_SIZES.length) - 1] ?? '';
  for (const name of ['color', 'face', 'size']) span.removeAttribute(name);
}

function modernize(fragment: DocumentFragment): void {
  for (const image of fragment.querySelectorAll('img:not([alt])')) image.setAttribute('alt', '');
  for (const element of fragment.querySelectorAll(BLOCKS)) {
    const block = rename(element, 'div');

    if (element.localName === 'center') block.setAttribute('align', 'center');
  }
  for (const element of fragment.querySelectorAll(Object.keys(SPAN_STYLES).join())) {
    const span = rename(element, 'span');

    if (element.localName === 'font') styleFont(span);
    else span.setAttribute('style', `${SPAN_STYLES[element.localName]}; ${span.getAttribute('style') ?? ''}`);
  }
}

/* Squire collapses white space outside <pre>, whatever the style says. */
function keepWhiteSpace(fragment: DocumentFragment): void {
  const texts = [...fragment.querySelectorAll('[style*="white-space" i], [style*="white-space" i] *')]
    .filter((element) => !element.closest('pre'))
    .filter((element) =>
      /white-space[\w-]*:\s*(pre|break)/i.test(element.closest('[style*="white-space" i]')?.getAttribute('style') ?? ''),
    )
    .flatMap((element) => [...element.childNodes].filter((node) => node instanceof Text));

  for (const text of texts) {
    const lines = text.data.split('\n').map(withFixedSpaces);

    text.replaceWith(...lines.flatMap((line, i) => (i ? [text.ownerDocument.createElement('br'), line] : line)));
  }
}

function isHarmless(name: string, value: string): boolean {
  if (name === 'style') return !UNSAFE_CSS.test(value);
  if (name === 'class') return /^posthorn-[a-z]+$/.test(value);
  if (name === 'src') return /^data:image\//i.test(value);
  return HARMLESS.has(name);
}

function harmlessStyle(style: string): string {
  const declarations = style.replace(CSS_URL, 'none').match(DECLARATION) ?? [];

  return declarations.filter((declaration) => !UNSAFE_CSS.test(declaration)).join(';');
}

function park(element: Element): void {
  const parked = [...element.attributes].filter(({ name, value }) => !isHarmless(name, value));

  for (const { name } of parked) element.removeAttribute(name);
  for (const { name, value } of parked) {
    element.setAttribute(PARKED + name, value);
    if (name === 'style') element.setAttribute(name, harmlessStyle(value));
  }
}

/* Returns nodes that are safe to insert into the editor. */
export function toEditable(html: string): DocumentFragment {
  const fragment = DOMPurify.sanitize(html, RULES) as DocumentFragment; // in an inert document; only XML can fail to parse

  modernize(fragment);
  keepWhiteSpace(fragment);
  for (const element of fragment.querySelectorAll('*')) park(element);
  for (const block of fragment.querySelectorAll('p, div'))
    if (!block.firstElementChild && !/[^ \t\r\n]/.test(block.textContent)) block.setAttribute(WAS_EMPTY, '');
  return document.importNode(fragment, true);
}

/* Shows the inline images that `urls` has by now.  It maps Content-IDs to URLs. */
export function showInlineImages(root: Element, urls: ReadonlyMap<string, string>): void {
  for (const image of root.querySelectorAll<HTMLImageElement>(`img[${PARKED}src]:not([src])`)) {
    const url = urls.get(cidOf(image.getAttribute(`${PARKED}src`) ?? '') ?? '');

    if (url) image.src = url;
  }
}

/* True for a line break that Squire adds for the cursor, and that would change the layout. */
function isPlaceholder(br: Element): boolean {
  const parent = br.parentElement;

  return (
    !br.nextSibling && (br.previousSibling ? !parent?.textContent?.trim() : Boolean(parent?.matches(`td, th, [${WAS_EMPTY}]`)))
  );
}

/* Returns the HTML of the editor's markup. */
export function fromEditable(markup: string): string {
  const template = parseInert(markup);

  for (const element of template.content.querySelectorAll('*')) {
    const parked = [...element.attributes].filter(({ name }) => name.startsWith(PARKED));

    // Squire marks the selection with inputs, and makes the selected image focusable.
    if (element.localName === 'input' || (element.localName === 'br' && isPlaceholder(element))) element.remove();
    element.removeAttribute('tabindex');
    for (const { name } of parked) element.removeAttribute(name);
    for (const { name, value } of parked) element.setAttribute(name.slice(PARKED.length), value);
  }
  for (const block of template.content.querySelectorAll(`[${WAS_EMPTY}]`)) block.removeAttribute(WAS_EMPTY);
  return template.innerHTML;
}
