/* The sandboxed frame for untrusted HTML messages: the second defence (html.ts). */
import { useEffect, useRef, useState } from 'preact/hooks';
import { plural } from '../i18n.ts';
import { ErrorMessage } from '../notices.tsx';
import { sanitize } from './html.ts';
import { fetchBlob, ownAccountId } from './jmap.ts';
import { compose } from './open_composer.ts';

const HEIGHT_MAX = 50000; // px; longer messages scroll inside the frame
/* A message may override DEFAULTS but not LIMITS, which keep it visible and in place.  An image with a fixed height is not
 * narrowed, as that would distort it. */
const DEFAULTS = `
  html { font-family: system-ui, sans-serif; overflow-wrap: break-word; }
  body:where(:not([marginwidth], [marginheight], [leftmargin], [topmargin])) { margin: 12px; }
  img:where(:not([height], [style*="height" i]), [style*="height:auto" i], [style*="height: auto" i]) { max-width: 100%; }
`;
const LIMITS = `
  :root:root:root, :root:root:root > body {
    display: block !important; position: static !important; float: none !important; transform: none !important;
    height: auto !important; min-height: 0 !important; max-height: none !important; visibility: visible !important;
  }
`;

const blobIdsOf = (files) => files.map(({ blobId }) => blobId).join();

/* Fetches the inline images among `files`.  `urls` of the result maps Content-IDs to URLs; `failed` counts the others. */
async function fetchInline(files) {
  const results = await Promise.allSettled(
    files
      .filter(({ isInline }) => isInline)
      .map(async ({ accountId, cid, blobId, name, type }) => {
        const blob = await fetchBlob({
          accountId: accountId ?? ownAccountId(),
          blobId,
          name,
          type: type.startsWith('image/') ? type : 'application/octet-stream',
        });

        return [cid, URL.createObjectURL(blob)];
      }),
  );
  const fetched = results.map(({ value }) => value).filter(Boolean);

  return { urls: new Map(fetched), failed: results.length - fetched.length, blobIds: blobIdsOf(files) };
}

/* Shows `page`, an <html> element, in the frame.  The doctype, or the lack of one, selects the layout rules (quirks mode) that the
 * message was written for; only the parser can set them.  The document keeps its Content Security Policy. */
function fill({ contentDocument: shown }, page, doctype) {
  const [defaults, limits] = [DEFAULTS, LIMITS].map((text) =>
    Object.assign(shown.createElement('style'), { textContent: text }),
  );

  shown.open();
  shown.write(`${doctype}<html>`);
  shown.close();
  shown.replaceChild(shown.adoptNode(page), shown.documentElement);
  shown.documentElement.prepend(defaults);
  shown.documentElement.append(limits);
  // Link colours belong to the document in which they are set.
  for (const name of ['link', 'vlink', 'alink']) {
    const colour = shown.body?.getAttribute(name);

    if (!colour) continue;
    shown.body.removeAttribute(name);
    shown.body.setAttribute(name, colour);
  }
}

/* Fits the frame to its content.  It is collapsed first, so that content with a relative height does not grow with it. */
function fit(frame) {
  const root = frame.contentDocument?.scrollingElement ?? frame.contentDocument?.documentElement;

  if (!root) return;
  frame.style.height = '0';
  const edges = frame.offsetHeight - root.clientHeight; // its border, and a horizontal scroll bar

  frame.style.height = `${Math.min(root.scrollHeight + Math.max(edges, 0), HEIGHT_MAX)}px`;
}

/* "mailto:ada@example.org?subject=Hello" */
function write(href) {
  const url = new URL(href.replaceAll('+', '%2B')); // "+" is no space here (RFC 6068 5)
  const people = (text) =>
    (text ?? '')
      .split(',')
      .filter(Boolean)
      .map((email) => ({ email: email.trim() }));

  compose({
    to: people(decodeURIComponent(url.pathname)),
    cc: people(url.searchParams.get('cc')),
    subject: url.searchParams.get('subject') ?? '',
    text: url.searchParams.get('body') ?? '',
  });
}

/* Shows `html` with the inline images among `files` (body.ts). */
export function MessageFrame({ html, files, title, kind = 'html' }) {
  const [pictures, setPictures] = useState(false);
  const [remote, setRemote] = useState(0);
  const [error, setError] = useState();
  const [attempt, setAttempt] = useState(0);
  const frame = useRef();
  const filled = useRef(); // the frame that has its content: fill() makes it fire "load" again
  const inline = useRef();

  const release = () => inline.current?.then(({ urls }) => urls.forEach((url) => URL.revokeObjectURL(url)));

  useEffect(() => release, []);
  // Each version of a draft has its own parts: an image may have gone with the old version while it was being fetched.
  useEffect(() => {
    const blobIds = blobIdsOf(files);

    inline.current?.then((fetched) => {
      if (!fetched.failed || fetched.blobIds === blobIds) return;
      release();
      inline.current = undefined;
      setAttempt((n) => n + 1);
    });
  }, [blobIdsOf(files)]);

  async function show() {
    const loaded = frame.current;

    if (filled.current === loaded) return;
    filled.current = loaded;
    if (!frame.current.contentDocument)
      throw new Error(`${location.hostname} is not responding, so the message cannot be displayed.`);
    inline.current ??= fetchInline(files);
    const { urls, failed } = await inline.current;
    const { page, doctype, remote: n } = await sanitize(html, { pictures, inline: urls });
    if (frame.current !== loaded) return; // it has been closed or replaced
    setError(
      failed
        ? `${plural('{n} image', '{n} images', failed)} in this message could not be loaded. Open it again to retry.`
        : undefined,
    );
    setRemote(n);
    fill(frame.current, page, doctype);
    fit(frame.current);
    const { contentDocument: shown } = frame.current;
    shown.addEventListener('load', () => frame.current && fit(frame.current), true); // of each image
    shown.addEventListener('click', (event) => {
      const link = event.target.closest?.('a[href^="mailto:" i]');
      if (!link) return;
      event.preventDefault();
      write(link.href);
    });
    // Forward keystrokes, so that shortcuts work inside the frame.
    shown.addEventListener('keydown', (event) => {
      const same = new KeyboardEvent('keydown', {
        key: event.key,
        shiftKey: event.shiftKey,
        ctrlKey: event.ctrlKey,
        metaKey: event.metaKey,
        altKey: event.altKey,
        bubbles: true,
        cancelable: true,
      });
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
          Remote images are blocked, so that the sender cannot track when you read this message.
          <button type="button" onClick={() => setPictures(true)}>
            Show images
          </button>
        </p>
      )}
      {error && <ErrorMessage>{error}</ErrorMessage>}
      <iframe
        key={`${pictures} ${attempt}`}
        ref={frame}
        title={title}
        class={kind}
        src={pictures ? 'message.html?pictures' : 'message.html'}
        sandbox="allow-same-origin allow-popups allow-popups-to-escape-sandbox"
        referrerpolicy="no-referrer"
        onLoad={() => show().catch((why) => setError(why.message))}
      />
    </>
  );
}
