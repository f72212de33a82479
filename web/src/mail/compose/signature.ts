/* The signature of an identity, in either format. */
import { textOfHtml } from '../html_text.ts';
import type { Identity } from '../types.ts';
import { importHtml } from './import_html.ts';
import { ATTRIBUTION, EMPTY_LINE, FORWARD, htmlOfLine, parseInert, SIGNATURE } from './markup.ts';

const DELIMITER = '-- '; // RFC 3676 4.3

/* Returns the signature as the user edits it; '' if there is none. */
export async function signatureContent({ htmlSignature, textSignature }: Identity): Promise<string> {
  if (htmlSignature.trim()) return importHtml(htmlSignature);
  return textSignature.trim() && textSignature.trimEnd().split(/\r?\n/).map(htmlOfLine).join('');
}

/* These two return what follows the user's text; '' if there is no signature. */
export async function signatureHtml(identity?: Identity): Promise<string> {
  const content = identity && (await signatureContent(identity));

  return content ? `<div class="${SIGNATURE}">${EMPTY_LINE}${htmlOfLine(DELIMITER)}${content}</div>` : '';
}

export async function signatureText(identity?: Identity): Promise<string> {
  const text = identity?.textSignature.trimEnd() || (identity?.htmlSignature && (await textOfHtml(identity.htmlSignature)));

  return text ? `\n\n${DELIMITER}\n${text}` : '';
}

/* These two replace the signature `old` by `next`.  One that the user has changed stays. */
export function swapInHtml(html: string, old: string, next: string): string {
  const template = parseInert(html);
  const blocks = [...template.content.children];
  const current = blocks.find((block) => block.matches(`.${SIGNATURE}`));
  const quote = blocks.find((block) => block.matches(`.${ATTRIBUTION}, .${FORWARD}`));
  const lettersOf = (node: Node): string | undefined => node.textContent?.replace(/\s/g, '');

  if (current && lettersOf(current) === lettersOf(parseInert(old).content)) current.replaceWith(parseInert(next).content);
  else if (!current && !old) template.content.insertBefore(parseInert(next).content, quote ?? null);
  return template.innerHTML;
}

export function swapInText(text: string, old: string, next: string): string {
  // Without an old one, it goes before the line that introduces a quote or a forward.
  return text.replace(old || /(?=\n\n.+:\n>|\n\n-{5,} )|$/, () => next);
}
