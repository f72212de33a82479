/* HTML that strangers wrote, made fit to be shown: the first of three walls.
 *
 * 1. What is left here has no scripts, forms, SVG or MathML, and leads nowhere but to other sites, each in a window of its own.
 * 2. It stands in a frame of its own, which may run no scripts, and cannot be covered or left (message_frame.jsx).
 * 3. The page in that frame, message.html, has a policy that lets nothing in from outside (pages/page_files.c). */
import DOMPurify from 'dompurify';

const RULES = {
  WHOLE_DOCUMENT: true, // it has styles in its head
  RETURN_DOM: true, // so that no browser reads it a second time, and otherwise
  USE_PROFILES: { html: true },
  FORBID_TAGS: ['form', 'input', 'button', 'select', 'option', 'optgroup', 'datalist', 'textarea', 'fieldset', 'legend', 'label',
    'output', 'progress', 'meter', 'audio', 'video', 'source', 'track', 'dialog', 'slot', 'template'],
  FORBID_ATTR: ['accesskey', 'autofocus', 'tabindex', 'contenteditable', 'draggable', 'ping', 'popover', 'popovertarget',
    'popovertargetaction', 'srcset', 'sizes', 'action', 'formaction', 'target', 'download', 'is', 'slot'],
  ALLOW_DATA_ATTR: false,
  SANITIZE_NAMED_PROPS: true, // "user-content-" before each id and name: none of them hides what is the document's
  ALLOWED_URI_REGEXP: /^(?:(?:https?|mailto|tel|cid):|\/\/|#)/i,
};
const NAMED = 'user-content-';

let purifier;

/* A DOMPurify that works in a frame with message.html: the policy of this page takes no styles out of HTML, and says so. */
function makePurifier() {
  const frame = document.createElement('iframe');

  frame.hidden = true;
  frame.setAttribute('sandbox', 'allow-same-origin');
  frame.src = 'message.html';
  return new Promise((go, fail) => {
    frame.onload = () => (frame.contentDocument ? go(DOMPurify(frame.contentWindow)) : fail(new Error('The server does not answer.')));
    document.body.append(frame);
  }).catch((why) => {
    frame.remove();
    purifier = undefined;
    throw why;
  });
}

const REMOTE = /^\s*(?:https?:)?\/\//i;
const REMOTE_STYLE = /url\(\s*(["']?)\s*(?:https?:)?\/\/[^)]*\)/gi;
const IMPORT = /@import[^;]*;?/gi;

/* Where people click: elsewhere, and the other site does not learn from where; or within the message. */
function mendLink(link) {
  const href = link.getAttribute('href') ?? '';

  if (href.startsWith('#')) {
    link.setAttribute('href', `#${NAMED}${href.slice(1)}`);
  } else if (href) {
    link.setAttribute('target', '_blank');
    link.setAttribute('rel', 'noopener noreferrer');
  }
}

/* "a%20b" → "a b" */
function plain(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/* Makes what clean() needs, so that it is there when the node has gone. */
export function prepare() {
  purifier ??= makePurifier();
  return purifier;
}

/* Returns { page, remote }: an <html> element, and how many pictures and styles of it are elsewhere.  They are left out, unless
 * `pictures`.  `inner` maps the ids of pictures within the message ("cid:…") to what shows them. */
export async function clean(text, { pictures = false, inner = new Map() } = {}) {
  const page = (await prepare()).sanitize(text, RULES);
  let remote = 0;

  const withoutRemote = (style) => style.replace(IMPORT, '').replace(REMOTE_STYLE, (whole) => {
    remote++;
    return pictures ? whole : 'none';
  });

  for (const link of page.querySelectorAll('a, area')) mendLink(link);
  for (const element of page.querySelectorAll('[src], [background]')) {
    for (const name of ['src', 'background']) {
      const from = element.getAttribute(name) ?? '';
      const [, cid] = from.match(/^cid:(.*)$/i) ?? [];

      if (cid !== undefined) {
        const url = inner.get(plain(cid));
        if (url) element.setAttribute(name, url);
        else element.removeAttribute(name);
      } else if (REMOTE.test(from)) {
        remote++;
        if (!pictures) element.removeAttribute(name);
      }
    }
  }
  for (const element of page.querySelectorAll('[style]')) {
    element.setAttribute('style', withoutRemote(element.getAttribute('style')));
  }
  for (const element of page.querySelectorAll('style')) element.textContent = withoutRemote(element.textContent);
  return { page, remote };
}
