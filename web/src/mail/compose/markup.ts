/* Builds and examines the HTML of drafts, as text. */
import { cidOf } from '../body.ts';

/* The classes of the blocks that the composer adds below the user's text. */
export const SIGNATURE = 'posthorn-signature';
export const ATTRIBUTION = 'posthorn-attribution';
export const FORWARD = 'posthorn-forward';

export const EMPTY_LINE = '<div dir="auto"><br></div>';
export const QUOTE_ATTRIBUTES = { type: 'cite', style: 'margin: 0 0 0 0.8ex; border-left: 2px solid #ccc; padding-left: 1ex' };

const QUOTE_START = `<blockquote type="cite" style="${QUOTE_ATTRIBUTES.style}">`;
const QUOTE_DEPTH_MAX = 20;
const WEB_URL = /\bhttps?:\/\/[^\s<>"]*[^\s<>"'.,;:!?)\]]/g;
const CID_URL = /(?<=(?:src|background)="|url\(\s*(?:'|&quot;)?)cid:(?:[^"'&)]|&amp;)+/gi;
const DATA_IMAGE = /(<img\b[^<>]*?\ssrc=")data:(image\/(png|jpeg|gif|webp));base64,([^"]*)/gi;

export function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}

export function blockquote(html: string): string {
  return `${QUOTE_START}${html}</blockquote>`;
}

/* Replaces the spaces that HTML would collapse. */
export function withFixedSpaces(line: string): string {
  return line.replaceAll('\t', '    ').replace(/^ | (?= |$)/g, '\u00a0');
}

/* Returns a line of text as a block, with its spaces kept and its URLs as links. */
export function htmlOfLine(line: string): string {
  const spaced = withFixedSpaces(line);
  const urls = spaced.match(WEB_URL)?.map((url) => `<a href="${escapeHtml(url)}">${escapeHtml(url)}</a>`) ?? [];
  const html = spaced.split(WEB_URL).map((text, i) => escapeHtml(text) + (urls[i] ?? ''));

  return line ? `<div dir="auto">${html.join('')}</div>` : EMPTY_LINE;
}

/* Returns plain text as HTML.  Lines that begin with ">" become quotes. */
export function htmlOfText(text: string): string {
  let html = '';
  let depth = 0;

  for (const line of text.split(/\r?\n/)) {
    const marks = line.match(new RegExp(`^(?:> ?){0,${QUOTE_DEPTH_MAX}}`))?.[0] ?? '';
    const wanted = marks.replaceAll(' ', '').length;

    html += wanted > depth ? QUOTE_START.repeat(wanted - depth) : '</blockquote>'.repeat(depth - wanted);
    html += htmlOfLine(line.slice(marks.length));
    depth = wanted;
  }
  return html + '</blockquote>'.repeat(depth);
}

/* Parses `html` into an inert document, which loads nothing. */
export function parseInert(html: string): HTMLTemplateElement {
  return Object.assign(document.createElement('template'), { innerHTML: html });
}

/* Returns the Content-IDs of the images that `html` shows. */
export function shownCids(html: string): Set<string | undefined> {
  return new Set(html.match(CID_URL)?.map((url) => cidOf(url.replaceAll('&amp;', '&'))));
}

/* Replaces the URL of each "data:" image by what `urlOf` returns for its content. */
export function replaceDataImages(html: string, urlOf: (image: File) => string): string {
  return html.replace(DATA_IMAGE, (whole, start: string, type: string, extension: string, base64: string) => {
    let binary: string;

    try {
      binary = atob(base64);
    } catch {
      return whole;
    }
    const bytes = new Uint8Array(binary.length).map((_, i) => binary.charCodeAt(i));

    return start + urlOf(new File([bytes], `image.${extension}`, { type }));
  });
}
