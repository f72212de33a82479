/* The frame in which a message is shown that a stranger wrote as HTML: the second wall (html.js). */
import { useEffect, useRef, useState } from 'preact/hooks';

import { Trouble } from '../parts.jsx';
import { compose } from './compose.js';
import { clean } from './html.js';
import { fetchBlob } from './jmap.js';

const HEIGHT_MAX = 50000; // px; what is longer scrolls in its frame
/* What a message may change, and what it may not: it has to be found where it is. */
const DEFAULTS = `
  html { background: #fff; color: #1c2326; font: 16px/1.5 system-ui, sans-serif; }
  body { margin: 0; padding: 12px; overflow-wrap: break-word; }
  img { max-width: 100%; }
`;
const LIMITS = `
  :root:root:root, :root:root:root > body {
    display: block !important; position: static !important; float: none !important; transform: none !important;
    height: auto !important; min-height: 0 !important; max-height: none !important; visibility: visible !important;
  }
`;

/* The pictures within the message, which it names by "cid:…": { id: URL }. */
async function fetchInner(email) {
  const parts = email.attachments.filter(({ cid, type }) => cid && type.startsWith('image/'));

  return new Map(await Promise.all(parts.map(async ({ cid, blobId, name, type }) => (
    [cid, URL.createObjectURL(await fetchBlob(blobId, name ?? 'picture', type))]))));
}

/* Shows `page`, an <html> element, in the frame. */
function fill({ contentDocument: shown }, page) {
  const [defaults, limits] = [DEFAULTS, LIMITS].map((text) => Object.assign(shown.createElement('style'), { textContent: text }));

  shown.replaceChild(shown.adoptNode(page), shown.documentElement);
  shown.documentElement.prepend(defaults);
  shown.documentElement.append(limits);
}

/* As high as what is in it; it is made small first, so that what is as high as the frame does not grow with it. */
function fit(frame) {
  const root = frame.contentDocument?.documentElement;

  if (!root) return;
  frame.style.height = '0';
  frame.style.height = `${Math.min(root.scrollHeight, HEIGHT_MAX)}px`;
}

/* "mailto:ada@example.org?subject=Hello" */
function write(href) {
  const url = new URL(href);
  const people = (text) => (text ?? '').split(',').filter(Boolean).map((email) => ({ email: decodeURIComponent(email).trim() }));

  compose({
    to: people(url.pathname),
    cc: people(url.searchParams.get('cc')),
    subject: url.searchParams.get('subject') ?? '',
    text: url.searchParams.get('body') ?? '',
  });
}

export function MessageFrame({ email, html, title }) {
  const [pictures, setPictures] = useState(false);
  const [remote, setRemote] = useState(0);
  const [isMissing, setMissing] = useState(false);
  const frame = useRef();
  const inner = useRef();

  useEffect(() => () => inner.current?.then((urls) => urls.forEach((url) => URL.revokeObjectURL(url)), () => {}), []);

  async function show() {
    setMissing(!frame.current.contentDocument); // the browser shows there that it did not get message.html
    inner.current ??= fetchInner(email);
    const found = await inner.current.catch(() => new Map());
    const { page, remote: n } = await clean(html, { pictures, inner: found });
    if (!frame.current?.contentDocument) return; // it has been closed
    setRemote(n);
    fill(frame.current, page);
    fit(frame.current);
    const { contentDocument: shown } = frame.current;
    shown.addEventListener('load', () => frame.current && fit(frame.current), true); // of each picture
    shown.addEventListener('click', (event) => {
      const link = event.target.closest?.('a[href^="mailto:" i]');
      if (!link) return;
      event.preventDefault();
      write(link.href);
    });
    // Keys work the same, wherever the focus is.
    shown.addEventListener('keydown', (event) => {
      const same = new KeyboardEvent('keydown', { key: event.key, shiftKey: event.shiftKey, ctrlKey: event.ctrlKey,
        metaKey: event.metaKey, altKey: event.altKey, bubbles: true, cancelable: true });
      if (!frame.current.dispatchEvent(same)) event.preventDefault();
    });
  }

  useEffect(() => {
    const again = () => frame.current && fit(frame.current);
    addEventListener('resize', again);
    return () => removeEventListener('resize', again);
  }, []);

  return (
    <>
      {remote > 0 && !pictures && (
        <p class="remote">
          Pictures from elsewhere are not shown: the sender would learn when you read this.
          <button type="button" onClick={() => setPictures(true)}>Show pictures</button>
        </p>
      )}
      {isMissing && <Trouble>{location.hostname} does not answer, so this cannot be shown now.</Trouble>}
      <iframe key={pictures} ref={frame} title={title} class="html" src={pictures ? 'message.html?pictures' : 'message.html'}
        sandbox="allow-same-origin allow-popups allow-popups-to-escape-sandbox" referrerpolicy="no-referrer" onLoad={show} />
    </>
  );
}
