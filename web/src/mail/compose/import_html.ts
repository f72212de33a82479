/* Turns foreign HTML (a quoted message, another client's draft, the clipboard) into a fragment that can be part of a draft.
 *
 * The fragment runs nothing, and has no style sheet that could restyle the user's own text: the rules are moved into the
 * elements that they select.  It still names remote and inline images; editable.ts keeps the editor from loading them. */
import { sanitize } from '../html.ts';

const INLINED_MAX = 2_000_000; // characters; further rules are dropped
const RULES_MAX = 2000;

const BODY_COLOURS = { text: 'color', bgcolor: 'background-color' };

/* True if the media query holds on a wide screen with a light theme. */
function isForDesktop({ mediaText }: MediaList): boolean {
  return !/max-(device-)?width|width\s*<|prefers-color-scheme:\s*dark|\bnot\b|^print$/i.test(mediaText);
}

function styleRules(rules: CSSRuleList): CSSStyleRule[] {
  return [...rules].flatMap((rule) => {
    if (rule instanceof CSSMediaRule && isForDesktop(rule.media)) return styleRules(rule.cssRules);
    return rule instanceof CSSStyleRule ? rule : [];
  });
}

/* Approximates Selectors 4, section 17, as one number. */
function specificity(selector: string): number {
  const count = (pattern: RegExp): number => selector.replace(/\[[^\]]*\]/g, '[]').match(pattern)?.length ?? 0;

  return count(/#/g) * 1e6 + count(/[.[]|:(?!not\b|is\b|where\b)/g) * 1e3 + count(/(?:^|[\s>+~(])[a-z]/gi);
}

/* Returns the rules of the page's style sheets, one for each selector, the weakest first. */
function cascadeOf(page: Element): { selector: string; declarations: string }[] {
  const rules = [...page.querySelectorAll('style')].flatMap((element) => {
    const sheet = new CSSStyleSheet({ media: element.media });

    sheet.replaceSync(element.textContent ?? '');
    return isForDesktop(sheet.media) ? styleRules(sheet.cssRules) : [];
  });

  return rules
    .flatMap(({ selectorText, style }) =>
      (selectorText.match(/(?:\([^()]*\)|\[[^\]]*\]|[^,])+/g) ?? []).map((selector) => ({
        selector,
        declarations: style.cssText,
      })),
    )
    .slice(0, RULES_MAX)
    .map((rule) => ({ ...rule, weight: specificity(rule.selector) }))
    .sort((a, b) => a.weight - b.weight);
}

function select(page: Element, selector: string): Element[] {
  try {
    return [...(page.matches(selector) ? [page] : []), ...page.querySelectorAll(selector.replace(/:visited\b/g, ':not(*)'))];
  } catch {
    return []; // a list that was split within nested parentheses
  }
}

/* Adds declarations that the element's own style overrides. */
function prependStyle(element: Element, declarations: string): void {
  element.setAttribute('style', `${declarations} ${element.getAttribute('style') ?? ''}`.trim());
}

function inlineStyleSheets(page: Element): void {
  const styles = new Map<Element, string>();
  let length = 0;

  for (const { selector, declarations } of cascadeOf(page)) {
    const elements = declarations ? select(page, selector) : [];

    length += elements.length * declarations.length;
    if (length > INLINED_MAX) break;
    for (const element of elements) styles.set(element, `${styles.get(element) ?? ''} ${declarations}`);
  }
  for (const [element, declarations] of styles) prependStyle(element, declarations);
  for (const element of page.querySelectorAll('style, title')) element.remove();
}

/* Returns the content of the body, in a block with the body's colours, style and direction if it has any. */
function contentOf(page: Element): string {
  const body = page.querySelector('body');
  const block = page.ownerDocument.createElement('div');

  if (!body) return '';
  for (const [attribute, property] of Object.entries(BODY_COLOURS))
    block.style.setProperty(property, (body.getAttribute(attribute) ?? '').replace(/^(?=[\da-f]{6}$)/i, '#'));
  if (body.hasAttribute('background')) block.style.backgroundImage = `url(${JSON.stringify(body.getAttribute('background'))})`;
  const style = [block, page, body].flatMap((element) => element.getAttribute('style')?.replace(/;\s*$/, '') || []).join('; ');
  const dir = body.dir || page.getAttribute('dir');

  if (!style && !dir) return body.innerHTML;
  if (style) block.setAttribute('style', style);
  if (dir) block.dir = dir;
  block.append(...body.childNodes);
  return block.outerHTML;
}

/* Escapes no more than it must: some mail clients do not decode these URLs (RFC 2392). */
function urlOfCid(cid: string): string {
  return `cid:${cid.replace(/[ %"'()&<>\\]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`)}`;
}

export async function importHtml(html: string): Promise<string> {
  const { page } = await sanitize(html, { loadsRemote: true, inline: { get: urlOfCid } });

  for (const link of page.querySelectorAll('[target]')) {
    link.removeAttribute('target');
    link.removeAttribute('rel');
  }
  inlineStyleSheets(page);
  return contentOf(page);
}
