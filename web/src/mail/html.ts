/* Sanitizes the HTML of messages: the first of three defences.
 *
 * 1. The result has no scripts, forms, SVG or MathML, and its links lead only to other sites, each in a new window.
 * 2. It is shown in a sandboxed frame, which runs no scripts and cannot cover or replace the page (message_frame.tsx).
 * 3. The document in that frame, message.html, has a Content Security Policy that loads nothing remote (node/http/page_files.c).
 *
 * Only what can run or load is removed.  Whatever carries meaning or layout is kept, or replaced by an inert equivalent. */
import type { Config, DOMPurify as Purifier, UponSanitizeAttributeHookEvent } from 'dompurify';

import { t } from '../i18n.ts';
import { lazy } from '../lazy.ts';
import { cidOf } from './body.ts';
import { FORM_CONTROLS, measureControls, replaceControls, SUBSTITUTES } from './reader/substitutes.ts';

/* DOMPurify tests the value of every attribute against ALLOWED_URI_REGEXP, unless it is told that the attribute holds no URL. */
const PLAIN_ATTRIBUTES = `
  abbr align alink axis behavior bgcolor border bordercolor bottommargin cellpadding cellspacing char charoff checked clear color cols
  colspan compact coords datetime dir direction face frame headers height hidden high hreflang hspace lang leftmargin link low
  marginheight marginwidth max media min multiple noshade nowrap open optimum reversed rightmargin rows rowspan rules scope
  scrollamount scrolldelay selected shape size span start text topmargin translate type valign vlink vspace width wrap`
  .trim()
  .split(/\s+/);

const ALLOWED_URL = /^(?:(?:https?|ftps?|mailto|tel|callto|sms|sips?|xmpp|geo|webcal|cid):|\/\/|#)/i;

/* An image without a source has another size than one that fails to load. */
const BROKEN_IMAGE = 'data:,';

const RULES = {
  WHOLE_DOCUMENT: true, // style sheets are in the head
  RETURN_DOM: true, // never serialized: a second parse could yield another tree
  USE_PROFILES: { html: true },
  ADD_ATTR: PLAIN_ATTRIBUTES,
  ADD_URI_SAFE_ATTR: PLAIN_ATTRIBUTES,
  FORBID_TAGS: ['audio', 'video', 'source', 'track', 'datalist', 'slot', 'template'],
  FORBID_ATTR: [
    'accesskey',
    'autofocus',
    'tabindex',
    'contenteditable',
    'draggable',
    'ping',
    'popover',
    'popovertarget',
    'popovertargetaction',
    'srcset',
    'sizes',
    'action',
    'formaction',
    'target',
    'download',
    'is',
    'slot',
  ],
  ALLOWED_URI_REGEXP: ALLOWED_URL,
} satisfies Config;

/* DOMPurify hooks. -------------------------------------------------------------------------------------------------- */

const RENAMED = 'user-content-';
const FORM = document.createElement('form');
const URL_ATTRIBUTES = ['href', 'src', 'background'];

/* The URL of each message's <base> element, which is removed. */
const bases = new WeakMap<Document, string>();

/* Prefixes an id or name that would shadow a property of a document or form.  Others stay: style sheets and links use them. */
function safeName(name: string): string {
  return name in document || name in FORM ? RENAMED + name : name;
}

const isElement = (node: Node): node is Element => node.nodeType === Node.ELEMENT_NODE;

/* DOMPurify removes a whole element whose text and markup both look like tags.  That would hit each style sheet of Outlook, which
 * is wrapped in "<!-- -->", and a cell that has a comment beside "Ben &lt;ben@example.net&gt;". */
function beforeElement(node: Node, { tagName }: { tagName: string }): void {
  if (!isElement(node)) return;
  const substitute = SUBSTITUTES.get(tagName);

  if (substitute) {
    const fragment = node.ownerDocument.createDocumentFragment();

    for (const child of substitute(node)) fragment.append(child);
    node.replaceChildren();
    node.after(fragment); // DOMPurify visits these nodes next
  } else if (tagName === 'style') {
    node.textContent = (node.textContent ?? '').replace(/<!--|-->/g, ' ').replace(/<(?=[/\w!])/g, '\\3c ');
  } else if (tagName === 'base') {
    const url = node.getAttribute('href')?.trim() ?? '';

    if (/^https?:/i.test(url) && !bases.has(node.ownerDocument)) bases.set(node.ownerDocument, url);
  } else if (!node.firstElementChild) {
    for (const child of [...node.childNodes]) if (child.nodeType === Node.COMMENT_NODE) child.remove();
  }
}

/* A link that may not be followed still looks like a link, and an image that cannot be loaded like a broken one. */
function usableUrl(element: Element, name: string, given: string): string {
  const base = bases.get(element.ownerDocument);
  const url = base && !given.startsWith('#') && URL.canParse(given, base) ? new URL(given, base).href : given;

  if (ALLOWED_URL.test(url)) return url;
  if (element.localName === 'a' && name === 'href') return /^www\./i.test(url) ? `http://${url}` : '#';
  return element.localName === 'img' && url && !url.startsWith('data:') ? BROKEN_IMAGE : url;
}

function beforeAttribute(element: Element, attribute: UponSanitizeAttributeHookEvent): void {
  const { attrName, attrValue } = attribute;

  if (attrName === 'id' || attrName === 'name') attribute.attrValue = safeName(attrValue);
  else if (URL_ATTRIBUTES.includes(attrName)) attribute.attrValue = usableUrl(element, attrName, attrValue);
}

/* The workspace. ---------------------------------------------------------------------------------------------------- */

interface Page {
  page: HTMLElement; // an <html> element
  doctype: string; // as markup
}

interface Workspace {
  hidden: Document;
  purifier: Purifier;
}

const WORKSPACE_TIMEOUT_MS = 30_000; // then the next message tries again

let workspace: Promise<Workspace> | undefined;
const loadPurifier = lazy(() => import('dompurify'));

/* Makes an invisible frame with message.html, and a DOMPurify in it: the policy of the main page would reject inline styles. */
async function makeWorkspace(): Promise<Workspace> {
  const frame = Object.assign(document.createElement('iframe'), { className: 'workspace', src: 'message.html' });

  frame.setAttribute('sandbox', 'allow-same-origin');
  const isLoaded = await new Promise<boolean>((resolve) => {
    frame.onload = () => resolve(true);
    setTimeout(() => resolve(false), WORKSPACE_TIMEOUT_MS);
    document.body.append(frame);
  });
  const hidden = isLoaded ? frame.contentDocument : null;
  if (!hidden?.defaultView) {
    frame.remove();
    workspace = undefined;
    throw new Error(t('The server is not responding.'));
  }
  const purifier = (await loadPurifier()).default(hidden.defaultView);

  purifier.addHook('uponSanitizeElement', beforeElement);
  purifier.addHook('uponSanitizeAttribute', beforeAttribute);
  return { hidden, purifier };
}

/* Preloads what sanitize() needs, so that it still works after a failover. */
export function loadSanitizer(): Promise<Workspace> {
  workspace ??= makeWorkspace();
  return workspace;
}

export function doctypeOf({ doctype }: Document): string {
  return doctype ? new XMLSerializer().serializeToString(doctype) : '';
}

/* Makes `page` the content of a frame's document.  The doctype, or the lack of one, selects the layout rules (quirks mode) that
 * the message was written for; only the parser can set them.  The document keeps its Content Security Policy. */
export function fillDocument(target: Document, { page, doctype }: Page): void {
  target.open();
  target.write(`${doctype}<html>`);
  target.close();
  target.replaceChild(target.adoptNode(page), target.documentElement);
  // Link colours belong to the document in which they are set.
  for (const name of ['link', 'vlink', 'alink']) {
    const colour = target.body?.getAttribute(name);

    if (!colour) continue;
    target.body.removeAttribute(name);
    target.body.setAttribute(name, colour);
  }
}

/* Runs `work` while `content` is laid out in the workspace, whose policy loads nothing remote. */
function whileLaidOut<T>({ hidden }: Workspace, content: Page, work: () => T): T {
  fillDocument(hidden, content);
  try {
    return work();
  } finally {
    content.page.replaceWith(hidden.createElement('html'));
  }
}

/* After DOMPurify. -------------------------------------------------------------------------------------------------- */

/* A link leads within the message, or opens a window that does not learn where the user came from. */
function secureLink(link: Element): void {
  const href = link.getAttribute('href') ?? '';

  if (href.startsWith('#')) {
    link.setAttribute('href', `#${safeName(href.slice(1))}`);
  } else if (href) {
    link.setAttribute('target', '_blank');
    link.setAttribute('rel', 'noopener noreferrer');
  }
}

const REMOTE = /^\s*(?:https?:)?\/\//i;
const CSS_URL = /url\(\s*(?:"([^"\n]*)"|'([^'\n]*)'|([^"'()\s]+))\s*\)/gi;
const CSS_IMPORT = /@import(?:"[^"\n]*"|'[^'\n]*'|\([^()]*\)|[^;])*;?/gi; // its URL may contain ";"
const CSS_ID = /#([\w-]+)/g;

/* Returns the URL to load in place of `url`; undefined: none. */
type Resolve = (url: string) => string | undefined;

function resolveCss(css: string, resolve: Resolve): string {
  return css.replace(CSS_IMPORT, '').replace(CSS_URL, (whole, double?: string, single?: string, bare?: string) => {
    const url = double ?? single ?? bare ?? '';
    const resolved = resolve(url);

    if (resolved === url) return whole;
    return resolved ? `url("${resolved}")` : 'none';
  });
}

function resolveImages(page: HTMLElement, resolve: Resolve): void {
  for (const name of ['src', 'background']) {
    for (const element of page.querySelectorAll(`[${name}]`)) {
      const given = element.getAttribute(name);

      if (given) element.setAttribute(name, resolve(given) ?? BROKEN_IMAGE);
    }
  }
  for (const element of [page, ...page.querySelectorAll('[style]')]) {
    const style = element.getAttribute('style');

    if (style) element.setAttribute('style', resolveCss(style, resolve));
  }
  for (const sheet of page.querySelectorAll('style'))
    sheet.textContent = resolveCss(sheet.textContent ?? '', resolve).replace(CSS_ID, (_, id: string) => `#${safeName(id)}`);
}

/* The controls are measured in a copy that has no images. */
function disableForms(space: Workspace, { page, doctype }: Page): void {
  if (!page.querySelector(FORM_CONTROLS)) return;
  const copy = page.cloneNode(true) as HTMLElement;

  resolveImages(copy, () => undefined);
  replaceControls(
    page,
    whileLaidOut(space, { page: copy, doctype }, () => measureControls(copy)),
  );
}

interface Sanitized extends Page {
  hasRemote: boolean; // it refers to remote images
}

interface SanitizeOptions {
  loadsRemote?: boolean;
  inline?: Pick<ReadonlyMap<string, string>, 'get'>; // the URLs of inline images, by Content-ID
}

export async function sanitize(html: string, { loadsRemote = false, inline }: SanitizeOptions = {}): Promise<Sanitized> {
  const space = await loadSanitizer();
  const page = space.purifier.sanitize(html, RULES) as HTMLElement;
  const doctype = doctypeOf(page.ownerDocument);
  let hasRemote = false;

  for (const link of page.querySelectorAll('a, area')) secureLink(link);
  resolveImages(page, (url) => {
    const cid = cidOf(url);

    if (cid !== undefined) return inline?.get(cid);
    if (!REMOTE.test(url)) return url;
    hasRemote = true;
    return loadsRemote ? url : undefined;
  });
  disableForms(space, { page, doctype });
  return { page, doctype, hasRemote };
}

/* Lays the sanitized `html` out invisibly, without its images, and returns read(body), which may use computed styles. */
export async function inspect(html: string, read: (body: HTMLElement) => string): Promise<string> {
  const sanitized = await sanitize(html);
  const body = sanitized.page.querySelector('body');

  return body ? whileLaidOut(await loadSanitizer(), sanitized, () => read(body)) : '';
}
