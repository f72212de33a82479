/* The MIME body of a draft.
 *
 * The composer edits plain text.  A draft may also have an `original`, { html, text }: a forwarded message, or a draft that another
 * client wrote in HTML.  The original is passed on unchanged, below the typed text:
 *
 *     multipart/mixed
 *         multipart/alternative
 *             text/plain             the typed text, then original.text
 *             multipart/related
 *                 text/html          original.html, with the typed text at the start of its body
 *                 inline images
 *         attachments
 *
 * A multipart that would have one part is left out. */

const NOTE_START =
  '<div class="posthorn-note" dir="auto" style="margin: 0 0 1em; font: 16px/1.5 sans-serif; color: #000; ' +
  'background: #fff; text-align: start; white-space: pre-wrap">';
const NOTE_END = '</div>';
const ESCAPES = [
  ['&', '&amp;'],
  ['<', '&lt;'],
  ['>', '&gt;'],
  ['\n', '<br>'],
];

/* One token of what precedes the content of a document. */
const PROLOGUE = new RegExp(
  [
    /\s+/,
    /<!--.*?-->/,
    /<[!?][^->][^>]*>/,
    /<(style|script|title|xml)\b.*?<\/\1\s*>/,
    /<\/?(?:html|head|meta|link|base|body)(?=[\s/>])(?:"[^"]*"|'[^']*'|[^"'>])*>/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gisy',
);

/* Returns the offset in `html` at which its content begins. */
function contentStart(html) {
  let end = 0;

  for (const [token] of html.matchAll(PROLOGUE)) {
    end += token.length;
    if (/^<body/i.test(token)) break;
  }
  return end;
}

/* Returns plain text as a block of HTML. */
export function htmlOfText(text) {
  return NOTE_START + ESCAPES.reduce((all, [plain, escaped]) => all.replaceAll(plain, escaped), text) + NOTE_END;
}

/* Returns one document with the content of all `documents`, in their order. */
export function joinHtml(documents) {
  if (documents.length === 1) return documents[0];
  return documents
    .map((html, i) => {
      const start = i ? contentStart(html) : 0;
      const styles = [...html.slice(0, start).matchAll(PROLOGUE)]
        .map(([token]) => token)
        .filter((token) => /^<style/i.test(token));

      return styles.join('') + html.slice(start).replace(/<\/(?:body|html)\s*>/gi, '');
    })
    .join('\n');
}

/* Returns the whole plain text of a draft. */
export function plainTextOf({ text, original }) {
  return original ? [text, original.text].filter(Boolean).join('\n') : text;
}

function htmlOf({ text, original: { html } }) {
  const at = contentStart(html);

  return text ? html.slice(0, at) + htmlOfText(text) + html.slice(at) : html;
}

/* Splits the two bodies of a stored draft into { text, original }.  Nothing counts as typed text unless both bodies begin with it
 * exactly as this file writes it, so that the changes of another client are never lost. */
export function splitBodies({ html, text }) {
  const at = html.indexOf(NOTE_START, contentStart(html));
  const note = at < 0 ? '' : html.slice(at, html.indexOf(NOTE_END, at) + NOTE_END.length);
  const typed = ESCAPES.reduceRight(
    (all, [plain, escaped]) => all.replaceAll(escaped, plain),
    note.slice(NOTE_START.length, -NOTE_END.length),
  );
  const split = {
    text: typed,
    original: { html: html.slice(0, at) + html.slice(at + note.length), text: text.slice(typed.length + 1) },
  };

  return typed && htmlOf(split) === html && plainTextOf(split) === text ? split : { text: '', original: { html, text } };
}

/* True if `file` is an inline image of the draft's HTML, and not an attachment. */
export function isEmbedded(letter, file) {
  return Boolean(letter.original && file.isInline);
}

/* Returns the uploaded files of a draft, in the order in which the Email lists them as `attachments`. */
export function storedFiles(letter) {
  const files = letter.files.filter(({ blobId }) => blobId);

  return [...files.filter((file) => isEmbedded(letter, file)), ...files.filter((file) => !isEmbedded(letter, file))];
}

function partOf({ blobId, name, type, contentType, cid, location }, disposition) {
  return {
    blobId,
    name,
    cid,
    location,
    disposition,
    ...(contentType ? { 'header:Content-Type': contentType } : { type: type || 'application/octet-stream' }),
  };
}

function multipart(subtype, subParts) {
  return subParts.length === 1 ? subParts[0] : { type: `multipart/${subtype}`, subParts };
}

/* Returns { bodyValues, bodyStructure } for Email/set. */
export function bodyOf(letter) {
  const files = storedFiles(letter);
  const images = files.filter((file) => isEmbedded(letter, file)).map((file) => partOf(file, 'inline'));
  const attachments = files.slice(images.length).map((file) => partOf(file, 'attachment'));
  const bodyValues = { text: { value: plainTextOf(letter) } };
  const forms = [{ partId: 'text', type: 'text/plain' }];

  if (letter.original) {
    bodyValues.html = { value: htmlOf(letter) };
    forms.push(multipart('related', [{ partId: 'html', type: 'text/html' }, ...images]));
  }
  return { bodyValues, bodyStructure: multipart('mixed', [multipart('alternative', forms), ...attachments]) };
}
