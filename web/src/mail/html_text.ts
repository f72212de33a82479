/* Converts HTML to plain text that says the same, for quotes and text alternatives.
 *
 * It reads computed styles, so what a style sheet hides, strikes out or makes a block is treated as the reader saw it.  What the
 * layout conveyed is spelled out: "a | b" for cells, "4." for list items, "text <URL>", "[alt]", "10^2", "~~struck out~~". */
import { inspect } from './html.ts';

const PARAGRAPH_PX = 8; // a vertical margin of this size becomes an empty line
const COLUMNS_MAX = 50; // that one cell may span

/* Collects text, with white space collapsed as CSS does it. */
class Writer {
  #pieces = [];
  #newlines = 0; // at the end of the text so far
  #wanted = 0; // line breaks before the next text
  #hasSpace = false;

  space() {
    this.#hasSpace = true;
  }

  /* Asks for at least `n` line breaks before the next text. */
  separate(n) {
    this.#wanted = Math.max(this.#wanted, n);
  }

  lineBreak() {
    this.#wanted = Math.min(Math.max(this.#wanted, this.#newlines) + 1, 2);
  }

  /* Appends text as it is. */
  write(text) {
    if (!text) return;
    if (this.#pieces.length && this.#wanted > this.#newlines) this.#pieces.push('\n'.repeat(this.#wanted - this.#newlines));
    else if (this.#pieces.length && this.#hasSpace && !this.#newlines) this.#pieces.push(' ');
    this.#pieces.push(text);
    this.#newlines = text.endsWith('\n\n') ? 2 : Number(text.endsWith('\n'));
    this.#wanted = 0;
    this.#hasSpace = false;
  }

  writeCollapsed(text) {
    const words = text.replace(/[ \t\r\n\f]+/g, ' ');

    if (words.startsWith(' ')) this.space();
    this.write(words.replace(/^ | $/g, ''));
    if (words.endsWith(' ')) this.space();
  }

  toString() {
    return this.#pieces
      .join('')
      .replaceAll('\u00a0', ' ')
      .split('\n')
      .map((line) => line.trimEnd())
      .join('\n')
      .replace(/^\n+/, '')
      .trimEnd();
  }
}

/* Returns `text` with "> " before each line. */
export function quote(text) {
  return text
    .split('\n')
    .map((line) => (line.startsWith('>') ? `>${line}` : `> ${line}`.trimEnd()))
    .join('\n');
}

const isShown = (element) => getComputedStyle(element).display !== 'none';

/* Lists. ------------------------------------------------------------------------------------------------------------ */

const ROMAN = Object.entries({
  m: 1000,
  cm: 900,
  d: 500,
  cd: 400,
  c: 100,
  xc: 90,
  l: 50,
  xl: 40,
  x: 10,
  ix: 9,
  v: 5,
  iv: 4,
  i: 1,
});

function roman(n) {
  const [digits, value] = ROMAN.find(([, least]) => least <= n) ?? [];

  return digits ? digits + roman(n - value) : '';
}

function alphabetic(n) {
  return n > 0 ? alphabetic(Math.floor((n - 1) / 26)) + String.fromCharCode(97 + ((n - 1) % 26)) : '';
}

function marker(type, n) {
  const cased = (text) => (type.startsWith('upper') ? text.toUpperCase() : text);

  if (type === 'none') return '';
  if (/^(disc|circle|square|disclosure|")/.test(type)) return '* ';
  if (/-(alpha|latin)$/.test(type) && n > 0) return `${cased(alphabetic(n))}. `;
  if (type.endsWith('-roman') && n > 0 && n < 4000) return `${cased(roman(n))}. `;
  return `${n}. `;
}

const listOf = (item) => item.parentElement.closest('ol, ul, menu') ?? item.parentElement;
const nextOrdinals = new WeakMap(); // list → number of its next item

/* Returns the number of a list item (HTML 4.4.8).  Call it once for each item, in document order. */
function takeOrdinal(item) {
  const list = listOf(item);
  const integer = (element, name) => [parseInt(element.getAttribute(name), 10)].find(Number.isFinite);
  const n =
    integer(item, 'value') ??
    nextOrdinals.get(list) ??
    integer(list, 'start') ??
    (list.reversed ? [...list.querySelectorAll('li')].filter((other) => listOf(other) === list && isShown(other)).length : 1);

  nextOrdinals.set(list, n + (list.reversed ? -1 : 1));
  return n;
}

function textOfItem(item, style) {
  const mark = marker(style.listStyleType, takeOrdinal(item));

  return mark + contentOf(item).replace(/\n(?=.)/g, `\n${' '.repeat(mark.length)}`);
}

/* Tables. ----------------------------------------------------------------------------------------------------------- */

/* Returns the texts of the cells by row and column.  A cell that spans several stands in its first, so columns stay aligned. */
function gridOf(table) {
  const coveredUntil = []; // for each column, the first row that no cell from above reaches into
  let section;

  return [...table.rows]
    .filter((row) => isShown(row) && isShown(row.parentElement))
    .map((row, y) => {
      const texts = [];

      if (section !== row.parentElement) coveredUntil.length = 0;
      section = row.parentElement;
      for (const cell of [...row.cells].filter(isShown)) {
        while (coveredUntil[texts.length] > y) texts.push('');
        for (let i = 0; i < Math.min(cell.colSpan, COLUMNS_MAX); i++) {
          coveredUntil[texts.length] = y + (cell.rowSpan || Infinity);
          texts.push(i ? '' : contentOf(cell).trim());
        }
      }
      return texts;
    });
}

/* A table of data has a line for each row.  The cells of a table that only arranges blocks follow each other. */
function textOfTable(table) {
  const rows = gridOf(table).filter((row) => row.some(Boolean));
  const used = new Set(rows.flatMap((row) => row.flatMap((text, x) => (text ? [x] : [])))); // others are spacers
  const isLayout = rows.every((row) => row.filter(Boolean).length < 2);
  const lines = rows.map((row) => {
    const cells = row.slice(0, row.findLastIndex(Boolean) + 1).filter((_, x) => used.has(x));

    if (isLayout || cells.some((text) => text.includes('\n') && (rows.length === 1 || text.includes(' | ')))) {
      return cells.filter(Boolean).join('\n\n');
    }
    return cells
      .map((text) => text.replace(/\n\s*/g, '; '))
      .join(' | ')
      .replace(/\| (?= \|)/g, '|')
      .trimStart();
  });

  return [table.caption && isShown(table.caption) && contentOf(table.caption), ...lines].filter(Boolean).join('\n');
}

/* Elements. --------------------------------------------------------------------------------------------------------- */

/* Returns the target of a link, unless its text says the same. */
function targetOf(link) {
  const bare = (url) => url.trim().replace(/^(https?:\/\/|mailto:|tel:)|\/$/gi, '');
  const href = link.getAttribute('href') ?? '';

  return /^(#|cid:)/i.test(href) || bare(href) === bare(link.textContent) ? '' : href;
}

/* Returns the function that marks up the text of `element`, if its style changes what the text means. */
function markupOf(element, style) {
  const script = (sign) => (text) => sign + (/^[\p{L}\p{N}]+$|^.$/u.test(text) ? text : `(${text})`);

  if (style.textDecorationLine.includes('line-through')) return (text) => `~~${text}~~`;
  if (element.localName === 'sup' && /^(st|nd|rd|th|[®™©])$/.test(element.textContent)) return undefined; // "1st"
  if (element.localName === 'sup' || style.verticalAlign === 'super') return script('^');
  if (element.localName === 'sub' || style.verticalAlign === 'sub') return script('_');
  if (element.localName === 'q') return (text) => `“${text}”`;
  if (element.localName === 'rt') return (text) => `(${text})`;
  if (element.localName === 'bdo') return (text) => `${style.direction === 'rtl' ? '\u202e' : '\u202d'}${text}\u202c`;
  return undefined;
}

/* Returns the text of an element that is converted as a whole; undefined: its children are simply written. */
function wholeText(element, style) {
  if (element.localName === 'img') return element.alt.trim() && `[${element.alt.trim()}]`;
  if (element.localName === 'hr') return '----------';
  if (element.localName === 'table') return textOfTable(element);
  if (element.localName === 'blockquote') return contentOf(element).replace(/^.+/s, quote);
  if (style.display === 'list-item') return textOfItem(element, style);
  return undefined;
}

function writeContent(out, element, style) {
  const markup = markupOf(element, style);
  const whole = wholeText(element, style);

  if (whole === undefined && !markup) return writeChildren(out, element, style);
  const text = whole ?? contentOf(element);
  const source = whole === undefined ? element.textContent : '';

  if (/^\s/.test(source)) out.space();
  out.write(text && markup ? markup(text) : text);
  if (/\s/.test(source.at(-1) ?? '')) out.space();
  return undefined;
}

/* Keeps an element apart from what stands on one side of it: `block` is "Top" or "Bottom", `inline` is "Left" or "Right". */
function writeEdge(out, element, style, block, inline) {
  const px = (name) => parseFloat(style[name]) || 0;

  if (!/^(inline|contents|ruby|table-cell)/.test(style.display)) {
    out.separate(element.localName === 'table' || px(`margin${block}`) >= PARAGRAPH_PX ? 2 : 1);
  } else if (/^(inline-|table-cell)/.test(style.display) || element.alt || px(`margin${inline}`) + px(`padding${inline}`) > 0) {
    out.space();
  }
}

function writeElement(out, element) {
  const style = getComputedStyle(element);
  const target = element.localName === 'a' && targetOf(element);

  if (style.display === 'none') return;
  if (element.localName === 'br') return out.lineBreak();
  writeEdge(out, element, style, 'Top', 'Left');
  writeContent(out, element, style);
  if (target) {
    out.space();
    out.write(`<${target}>`);
  }
  writeEdge(out, element, style, 'Bottom', 'Right');
}

function writeChildren(out, element, { whiteSpace, visibility }) {
  for (const child of element.childNodes) {
    if (child.nodeType === Node.ELEMENT_NODE) writeElement(out, child);
    else if (child.nodeType !== Node.TEXT_NODE || visibility !== 'visible') continue;
    else if (/^(pre|break-spaces)/.test(whiteSpace)) out.write(child.data);
    else out.writeCollapsed(child.data);
  }
}

function contentOf(element) {
  const out = new Writer();

  writeChildren(out, element, getComputedStyle(element));
  return String(out);
}

/* Returns the plain text of `html`. */
export function textOfHtml(html) {
  return inspect(html, contentOf);
}
