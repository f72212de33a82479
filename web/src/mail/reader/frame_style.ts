/* What the reader adds to the sanitized HTML of a message: default styles, limits, and folded quotes. */
import { t } from '../../i18n.ts';
import { isLongQuote, OUTLOOK_FIELDS } from './text_blocks.ts';

/* "designed": it has tables or style sheets, and looks exactly as in a browser.  The others are formatted text, and get the
 * type of the page; "plain" text sets no colours either, so it follows the dark theme. */
export type Look = 'designed' | 'coloured' | 'plain';

export function lookOf(page: HTMLElement): Look {
  const setsColour = (element: Element): boolean =>
    /(?:^|[;\s])(?:color|background)/i.test(element.getAttribute('style') ?? '');

  if (page.querySelector('table, style')) return 'designed';
  return page.querySelector('img, [color], [bgcolor], [background], [text], [link]') ||
    [page, ...page.querySelectorAll('[style]')].some(setsColour)
    ? 'coloured'
    : 'plain';
}

const FOLD_CLASS = 'posthorn-quote';
const GREY = 'color-mix(in srgb, currentcolor 25%, transparent)';
const BAR = `margin: 0.5em 0; padding-inline-start: 12px; border-inline-start: 3px solid ${GREY};`;

/* A message may override these.  An image with a fixed height is not narrowed, as that would distort it. */
const DEFAULTS = `:where(blockquote[type="cite" i]) { ${BAR} }`;
const TEXT_DEFAULTS = `
  :where(html) { font: 14px/1.5 system-ui, sans-serif; overflow-wrap: break-word; }
  :where(body:not([marginwidth], [marginheight], [leftmargin], [topmargin], [bgcolor], [background])) { margin: 0; }
  :where(html:not([dir], :has([dir], [style*="direction" i])) :is(body, p, div, li)) { unicode-bidi: plaintext; }
  :where(img:not([height], [style*="height" i]), img[style*="height:auto" i], img[style*="height: auto" i]) { max-width: 100%; }
  :where(blockquote) { ${BAR} }
  :where(pre) { white-space: pre-wrap; }
`;
/* These keep the message visible and in place. */
const LIMITS = `
  :root:root:root, :root:root:root > body {
    display: block !important; position: static !important; float: none !important; transform: none !important;
    height: auto !important; min-height: 0 !important; max-height: none !important; visibility: visible !important;
  }
  .${FOLD_CLASS} > summary {
    width: fit-content; margin: 6px 0; padding: 2px 10px; border: 1px solid ${GREY}; border-radius: 12px;
    font: 13px/1.5 system-ui, sans-serif; cursor: pointer;
  }
`;

export function addStyles(page: HTMLElement, look: Look): void {
  const sheet = (textContent: string): HTMLElement => Object.assign(page.ownerDocument.createElement('style'), { textContent });
  const scheme = look === 'plain' ? ':root { color-scheme: light dark; }' : '';

  page.prepend(sheet(DEFAULTS + (look === 'designed' ? '' : TEXT_DEFAULTS) + scheme));
  page.append(sheet(LIMITS));
}

/* Quotes. ----------------------------------------------------------------------------------------------------------- */

/* The quotes of Apple Mail and Thunderbird, Gmail, Proton Mail and Yahoo. */
const QUOTE = 'blockquote[type="cite" i], blockquote.gmail_quote, blockquote.protonmail_quote, .yahoo_quoted';
/* Outlook marks only where the earlier message begins: by an id, or by header fields below a line. */
const OUTLOOK_MARK = '[id$="divRplyFwdMsg"], #mail-editor-reference-message-container, #OLK_SRC_BODY_SECTION';
const RULED = 'div[style*="border" i], hr + *';

const isElement = (node: Node): node is HTMLElement => node.nodeType === Node.ELEMENT_NODE;

function textOf(nodes: Node[]): string {
  const shown = nodes.filter(({ nodeName }) => nodeName !== 'STYLE');

  // biome-ignore lint/performance/useDomNodeTextContent: the lines as they are displayed count
  return shown.map((node) => (isElement(node) ? node.innerText : node.textContent)).join('\n');
}

/* Returns the nodes from `header` on.  Outlook wraps the header in any number of elements, and the history follows those. */
function historyFrom(header: HTMLElement): Node[] {
  const parent = header.parentElement;
  const siblings: Node[] = [...(parent?.childNodes ?? [])];
  const at = siblings.indexOf(header);

  return parent?.matches('div') && !textOf(siblings.slice(0, at)).trim() ? historyFrom(parent) : siblings.slice(at);
}

function quotesIn(body: HTMLElement, look: Look): Node[][] {
  const selector = look === 'designed' ? QUOTE : `${QUOTE}, blockquote`;
  const header = [...body.querySelectorAll<HTMLElement>(`${OUTLOOK_MARK}, ${RULED}`)].find(
    (element) => element.matches(OUTLOOK_MARK) || OUTLOOK_FIELDS.test(textOf([element]).trimStart()),
  );
  const history = header && !header.closest(selector) ? historyFrom(header) : [];
  const outermost = [...body.querySelectorAll(selector)].filter(
    (quote) => !quote.parentElement?.closest(selector) && !history.some((node) => node.contains(quote)),
  );
  const long = outermost.map((quote) => [quote]).filter((quote) => isLongQuote(textOf(quote)));

  return history.length ? [...long, history] : long;
}

/* Folds the long quotes and Outlook's history, unless the message says nothing else.  `body` must be displayed. */
export function foldQuotes(body: HTMLElement, look: Look): void {
  const lengthOf = (nodes: Node[]): number => textOf(nodes).replace(/\s/g, '').length;
  const quotes = quotesIn(body, look);

  if (!quotes.length || lengthOf(quotes.flat()) >= lengthOf([body])) return;
  for (const quote of quotes) {
    const details = Object.assign(body.ownerDocument.createElement('details'), { className: FOLD_CLASS });
    const [first, last] = [quote[0], quote.at(-1)];
    const range = body.ownerDocument.createRange();

    if (!first || !last) continue;
    range.setStartBefore(first);
    range.setEndAfter(last);
    range.surroundContents(details);
    details.prepend(Object.assign(body.ownerDocument.createElement('summary'), { textContent: t('Quoted text') }));
  }
}
