/* Converts HTML to plain text that says the same, for quotes and text alternatives.
 *
 * It reads computed styles, so what a style sheet hides, strikes out or makes a block is treated as the reader saw it.  What the
 * layout conveyed is spelled out: "a | b" for cells, "4." for list items, "text <URL>", "[alt]", "10^2", "~~struck out~~". */
import { inspect } from './html.ts';

const PARAGRAPH_PX = 8; // a vertical margin of this size becomes an empty line
const COLUMNS_MAX = 50; // that one cell may span

/* Collects text, with white space collapsed as CSS does it. */
class Writer {
  #pieces: string[] = [];
  #newlines = 0; // at the end of the text so far
  #wanted = 0; // line breaks before the next text
  #hasSpace = false;

  space(): void {
    this.#hasSpace = true;
  }

  /* Asks for at least `n` line breaks before the next text. */
  separate(n: number): void {
    this.#wanted = Math.max(this.#wanted, n);
  }

  lineBreak(): void {
    this.#wanted = Math.min(Math.max(this.#wanted, this.#newlines) + 1, 2);
  }

  /* Appends text as it is. */
  write(text: string): void {
    if (!text) return;
    if (this.#pieces.length && this.#wanted > this.#newlines) this.#pieces.push('\n'.repeat(this.#wanted - this.#newlines));
    else if (this.#pieces.length && this.#hasSpace && !this.#newlines) this.#pieces.push(' ');
    this.#pieces.push(text);
    this.#newlines = text.endsWith('\n\n') ? 2 : Number(text.endsWith('\n'));
    this.#wanted = 0;
    this.#hasSpace = false;
  }

  writeCollapsed(text: string): void {
    const words = text.replace(/[ \t\r\n\f]+/g, ' ');

    if (words.startsWith(' ')) this.space();
    this.write(words.replace(/^ | $/g, ''));
    if (words.endsWith(' ')) this.space();
  }

  toString(): string {
    return this.#pieces
      .join('')
      .replaceAll('\u00a0', ' ')
      .split('\n')
      .map((line) => (line === '-- ' ? line : line.trimEnd())) // RFC 3676 4.3
      .join('\n')
      .replace(/^\n+/, '')
      .trimEnd();
  }
}

/* Returns `text` with "> " before each line. */
export function quote(text: string): string {
  return text
    .split('\n')
    .map((line) => (line.startsWith('>') ? `>${line}` : `> ${line}`.trimEnd()))
    .join('\n');
}

const isShown = (element: Element | null): boolean => element !== null && getComputedStyle(element).display !== 'none';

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

function roman(n: number): string {
  const [digits, value = 0] = ROMAN.find(([, least]) => least <= n) ?? [];

  return digits ? digits + roman(n - value) : '';
}

function alphabetic(n: number): string {
  return n > 0 ? alphabetic(Math.floor((n - 1) / 26)) + String.fromCharCode(97 + ((n - 1) % 26)) : '';
}

function marker(type: string, n: number): string {
  const cased = (text: string): string => (type.startsWith('upper') ? text.toUpperCase() : text);

  if (type === 'none') return '';
  if (/^(disc|circle|square|disclosure|")/.test(type)) return '* ';
  if (/-(alpha|latin)$/.test(type) && n > 0) return `${cased(alphabetic(n))}. `;
  if (type.endsWith('-roman') && n > 0 && n < 4000) return `${cased(roman(n))}. `;
  return `${n}. `;
}

const listOf = (item: Element): Element => item.parentElement?.closest('ol, ul, menu') ?? item.parentElement ?? item;
const nextOrdinals = new WeakMap<Element, number>(); // list → number of its next item

/* Returns the number of a list item (HTML 4.4.8).  Call it once for each item, in document order. */
function takeOrdinal(item: Element): number {
  const list = listOf(item);
  const isReversed = list.matches('ol[reversed]');
  const integer = (element: Element, name: string): number | undefined =>
    [parseInt(element.getAttribute(name) ?? '', 10)].find(Number.isFinite);
  const n =
    integer(item, 'value') ??
    nextOrdinals.get(list) ??
    integer(list, 'start') ??
    (isReversed ? [...list.querySelectorAll('li')].filter((other) => listOf(other) === list && isShown(other)).length : 1);

  nextOrdinals.set(list, n + (isReversed ? -1 : 1));
  return n;
}

function textOfItem(item: Element, style: CSSStyleDeclaration): string {
  const mark = marker(style.listStyleType, takeOrdinal(item));

  return mark + contentOf(item).replace(/\n(?=.)/g, `\n${' '.repeat(mark.length)}`);
}

/* Tables. ----------------------------------------------------------------------------------------------------------- */

/* Returns the texts of the cells by row and column.  A cell that spans several stands in its first, so columns stay aligned. */
function gridOf(table: HTMLTableElement): string[][] {
  const coveredUntil: number[] = []; // for each column, the first row that no cell from above reaches into
  let section: Element | null = null;

  return [...table.rows]
    .filter((row) => isShown(row) && isShown(row.parentElement))
    .map((row, y) => {
      const texts: string[] = [];

      if (section !== row.parentElement) coveredUntil.length = 0;
      section = row.parentElement;
      for (const cell of [...row.cells].filter(isShown)) {
        while ((coveredUntil[texts.length] ?? 0) > y) texts.push('');
        for (let i = 0; i < Math.min(cell.colSpan, COLUMNS_MAX); i++) {
          coveredUntil[texts.length] = y + (cell.rowSpan || Infinity);
          texts.push(i ? '' : contentOf(cell).trim());
        }
      }
      return texts;
    });
}

/* A table of data has a line for each row.  The cells of a table that only arranges blocks follow each other. */
function textOfTable(table: HTMLTableElement): string {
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

/* The elements belong to another window, so `instanceof` would not recognize them. */
const isTable = (element: Element): element is HTMLTableElement => element.localName === 'table';
const isElement = (node: Node): node is Element => node.nodeType === Node.ELEMENT_NODE;
const altOf = (element: Element): string => (element.localName === 'img' && element.getAttribute('alt')?.trim()) || '';

/* Returns the target of a link, unless its text says the same. */
function targetOf(link: Element): string {
  const bare = (url: string): string => url.trim().replace(/^(https?:\/\/|mailto:|tel:)|\/$/gi, '');
  const href = link.getAttribute('href') ?? '';

  return /^(#|cid:)/i.test(href) || bare(href) === bare(link.textContent) ? '' : href;
}

/* Returns the function that marks up the text of `element`, if its style changes what the text means. */
function markupOf(element: Element, style: CSSStyleDeclaration): ((text: string) => string) | undefined {
  const script = (sign: string) => (text: string) => sign + (/^[\p{L}\p{N}]+$|^.$/u.test(text) ? text : `(${text})`);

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
function wholeText(element: Element, style: CSSStyleDeclaration): string | undefined {
  if (element.localName === 'img') return altOf(element) && `[${altOf(element)}]`;
  if (element.localName === 'hr') return '----------';
  if (isTable(element)) return textOfTable(element);
  if (element.localName === 'blockquote') return contentOf(element).replace(/^.+/s, quote);
  if (style.display === 'list-item') return textOfItem(element, style);
  return undefined;
}

function writeContent(out: Writer, element: Element, style: CSSStyleDeclaration): void {
  const markup = markupOf(element, style);
  const whole = wholeText(element, style);

  if (whole === undefined && !markup) {
    writeChildren(out, element, style);
    return;
  }
  const text = whole ?? contentOf(element);
  const source = whole === undefined ? element.textContent : '';

  if (/^\s/.test(source)) out.space();
  out.write(text && markup ? markup(text) : text);
  if (/\s/.test(source.at(-1) ?? '')) out.space();
}

/* Keeps an element apart from what stands on one side of it. */
function writeEdge(
  out: Writer,
  element: Element,
  style: CSSStyleDeclaration,
  block: 'top' | 'bottom',
  inline: 'left' | 'right',
): void {
  const px = (name: string): number => parseFloat(style.getPropertyValue(name)) || 0;

  if (!/^(inline|contents|ruby|table-cell)/.test(style.display)) {
    out.separate(element.localName === 'table' || px(`margin-${block}`) >= PARAGRAPH_PX ? 2 : 1);
  } else if (
    /^(inline-|table-cell)/.test(style.display) ||
    altOf(element) ||
    px(`margin-${inline}`) + px(`padding-${inline}`) > 0
  ) {
    out.space();
  }
}

function writeElement(out: Writer, element: Element): void {
  const style = getComputedStyle(element);
  const target = element.localName === 'a' && targetOf(element);

  if (style.display === 'none') return;
  if (element.localName === 'br') {
    out.lineBreak();
    return;
  }
  writeEdge(out, element, style, 'top', 'left');
  writeContent(out, element, style);
  if (target) {
    out.space();
    out.write(`<${target}>`);
  }
  writeEdge(out, element, style, 'bottom', 'right');
}

function writeChildren(out: Writer, element: Element, { whiteSpace, visibility }: CSSStyleDeclaration): void {
  for (const child of element.childNodes) {
    if (isElement(child)) writeElement(out, child);
    else if (child.nodeType !== Node.TEXT_NODE || visibility !== 'visible') continue;
    else if (/^(pre|break-spaces)/.test(whiteSpace)) out.write(child.nodeValue ?? '');
    else out.writeCollapsed(child.nodeValue ?? '');
  }
}

function contentOf(element: Element): string {
  const out = new Writer();

  writeChildren(out, element, getComputedStyle(element));
  return String(out);
}

/* Returns the plain text of `html`. */
export function textOfHtml(html: string): Promise<string> {
  return inspect(html, contentOf);
}
