/* Sanitizes the HTML of messages: the first of three defences.
 *
 * 1. The result has no scripts, forms, SVG or MathML, and its links lead only to other sites, each in a new window.
 * 2. It is shown in a sandboxed frame, which runs no scripts and cannot cover or replace the page (message_frame.tsx).
 * 3. The document in that frame, message.html, has a Content Security Policy that loads nothing remote (node/http/page_files.c).
 *
 * Only what can run or load is removed.  Whatever carries meaning or layout is kept, or replaced by an inert equivalent. */
import DOMPurify from 'dompurify';

import { cidOf } from './body.ts';

/* DOMPurify tests the value of every attribute against ALLOWED_URI_REGEXP, unless it is told that the attribute holds no URL. */
const PLAIN_ATTRIBUTES = `
  abbr align alink axis bgcolor border bordercolor bottommargin cellpadding cellspacing char charoff checked clear color cols colspan
  compact coords datetime dir face frame headers height hidden high hreflang hspace lang leftmargin link low marginheight marginwidth
  max media min noshade nowrap open optimum reversed rightmargin rows rowspan rules scope selected shape size span start text topmargin
  translate type valign vlink vspace width wrap`
  .trim()
  .split(/\s+/);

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
  ALLOWED_URI_REGEXP: /^(?:(?:https?|ftps?|mailto|tel|callto|sms|sips?|xmpp|geo|webcal|cid):|\/\/|#)/i,
};

/* DOMPurify hooks. -------------------------------------------------------------------------------------------------- */

const RENAMED = 'user-content-';
const FORM = document.createElement('form');

/* Prefixes an id or name that would shadow a property of a document or form.  Others stay: style sheets and links use them. */
function safeName(name) {
  return name in document || name in FORM ? RENAMED + name : name;
}

function create(page, tag, properties) {
  return Object.assign(page.ownerDocument.createElement(tag), properties);
}

/* As an image, SVG runs nothing and loads nothing. */
function imageOfSvg(svg) {
  const image = create(svg, 'img', { alt: [...svg.querySelectorAll('title, text')].map((text) => text.textContent).join(' ') });

  for (const name of ['class', 'style', 'width', 'height'])
    if (svg.hasAttribute(name)) image.setAttribute(name, svg.getAttribute(name));
  image.src = `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(svg).toWellFormed())}`;
  return [image];
}

const fallbackOf = (element) => [...element.childNodes];
const preformatted = (element) => [create(element, 'pre', { textContent: element.textContent })];

/* What takes the place of elements that DOMPurify removes with their content.  DOMPurify visits these nodes next. */
const SUBSTITUTES = new Map(
  Object.entries({
    svg: imageOfSvg,
    math: (math) => [`[${math.getAttribute('alttext') || 'formula not shown'}]`],
    audio: fallbackOf,
    video: fallbackOf,
    noscript: fallbackOf,
    listing: preformatted,
    plaintext: preformatted,
    xmp: preformatted,
  }),
);

/* DOMPurify removes a whole element whose text and markup both look like tags.  That would hit each style sheet of Outlook, which
 * is wrapped in "<!-- -->", and a cell that has a comment beside "Ben &lt;ben@example.net&gt;". */
function beforeElement(node, { tagName }) {
  if (node.nodeType !== Node.ELEMENT_NODE) return;
  if (SUBSTITUTES.has(tagName)) {
    const substitute = node.ownerDocument.createDocumentFragment();

    for (const child of SUBSTITUTES.get(tagName)(node)) substitute.append(child);
    node.replaceChildren();
    node.after(substitute);
  } else if (tagName === 'style') {
    node.textContent = node.textContent.replace(/<!--|-->/g, ' ').replace(/<(?=[/\w!])/g, '\\3c ');
  } else if (!node.firstElementChild) {
    for (const child of [...node.childNodes]) if (child.nodeType === Node.COMMENT_NODE) child.remove();
  }
}

function beforeAttribute(_, attribute) {
  if (attribute.attrName === 'id' || attribute.attrName === 'name') attribute.attrValue = safeName(attribute.attrValue);
}

/* The workspace. ---------------------------------------------------------------------------------------------------- */

let workspace;

/* Makes an invisible frame with message.html, and a DOMPurify in it: the policy of the main page would reject inline styles. */
function makeWorkspace() {
  const frame = Object.assign(document.createElement('iframe'), { className: 'workspace', src: 'message.html' });

  frame.setAttribute('sandbox', 'allow-same-origin');
  return new Promise((loaded, fail) => {
    frame.onload = () => (frame.contentDocument ? loaded() : fail(new Error('The server is not responding.')));
    document.body.append(frame);
  }).then(
    () => {
      const purifier = DOMPurify(frame.contentWindow);

      purifier.addHook('uponSanitizeElement', beforeElement);
      purifier.addHook('uponSanitizeAttribute', beforeAttribute);
      return { frame, purifier };
    },
    (why) => {
      frame.remove();
      workspace = undefined;
      throw why;
    },
  );
}

/* Preloads what sanitize() needs, so that it still works after a failover. */
export function loadSanitizer() {
  workspace ??= makeWorkspace();
  return workspace;
}

/* After DOMPurify. -------------------------------------------------------------------------------------------------- */

/* Returns what an <input> shows. */
function textOfInput({ type, checked, value, alt, placeholder }) {
  if (type === 'checkbox') return checked ? '☑' : '☐';
  if (type === 'radio') return checked ? '◉' : '○';
  if (type === 'hidden' || type === 'password') return '';
  return value || alt || placeholder;
}

/* For each form control: the tag of its replacement, and its text if that is not its content. */
const CONTROLS = {
  form: ['div'],
  button: ['span'],
  input: ['span', textOfInput],
  select: ['span', (select) => [...select.selectedOptions].map(({ text }) => text).join(', ')],
  textarea: ['pre', ({ value }) => value],
};

/* Replaces a form control by what it says, so that nothing can be typed or submitted. */
function replaceControl(control) {
  const [tag, textOf] = CONTROLS[control.localName];
  const inert = create(control, tag);

  for (const name of ['id', 'class', 'style', 'dir', 'lang', 'hidden']) {
    if (control.hasAttribute(name)) inert.setAttribute(name, control.getAttribute(name));
  }
  if (tag === 'span') inert.style.display ||= 'inline-block';
  if (textOf) inert.append(textOf(control));
  else while (control.firstChild) inert.append(control.firstChild);
  control.replaceWith(inert);
}

/* A link leads within the message, or opens a window that does not learn where the user came from. */
function secureLink(link) {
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

/* Returns { page, doctype, remote }: an <html> element, the markup of its doctype, and the number of its remote images, which are
 * left out unless `pictures`.  `inline` maps the Content-IDs of inline images to their URLs. */
export async function sanitize(html, { pictures = false, inline = new Map() } = {}) {
  const page = (await loadSanitizer()).purifier.sanitize(html, RULES);
  const { doctype } = page.ownerDocument;
  let remote = 0;

  /* Returns the URL to load in place of `url`; undefined: none. */
  function resolve(url) {
    if (cidOf(url)) return inline.get(cidOf(url));
    if (!REMOTE.test(url)) return url;
    remote++;
    return pictures ? url : undefined;
  }

  const resolveCss = (css) =>
    css.replace(CSS_IMPORT, '').replace(CSS_URL, (whole, double, single, bare) => {
      const url = double ?? single ?? bare;
      const resolved = resolve(url);

      if (resolved === url) return whole;
      return resolved ? `url("${resolved}")` : 'none';
    });

  for (const control of page.querySelectorAll(Object.keys(CONTROLS).join())) replaceControl(control);
  for (const link of page.querySelectorAll('a, area')) secureLink(link);
  for (const name of ['src', 'background']) {
    for (const element of page.querySelectorAll(`[${name}]`)) {
      const url = resolve(element.getAttribute(name));

      if (url) element.setAttribute(name, url);
      else element.removeAttribute(name);
    }
  }
  for (const element of [page, ...page.querySelectorAll('[style]')]) {
    if (element.hasAttribute('style')) element.setAttribute('style', resolveCss(element.getAttribute('style')));
  }
  for (const sheet of page.querySelectorAll('style')) {
    sheet.textContent = resolveCss(sheet.textContent).replace(CSS_ID, (_, id) => `#${safeName(id)}`);
  }
  return { page, doctype: doctype ? new XMLSerializer().serializeToString(doctype) : '', remote };
}

/* Lays the sanitized `html` out invisibly, without its images, and returns read(body), which may use computed styles. */
export async function inspect(html, read) {
  const { page } = await sanitize(html);
  const { contentDocument: hidden } = (await loadSanitizer()).frame;
  const empty = hidden.documentElement;

  hidden.replaceChild(hidden.adoptNode(page), empty);
  try {
    return hidden.body ? read(hidden.body) : '';
  } finally {
    hidden.replaceChild(empty, page);
  }
}
