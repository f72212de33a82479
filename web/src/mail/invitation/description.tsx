/* The description of an event.  Google and many booking systems write HTML there, which is shown as the text that it says. */
import type { JSX } from 'preact';
import { useCallback } from 'preact/hooks';

import { ErrorMessage } from '../../notices.tsx';
import { textOfHtml } from '../html_text.ts';
import { MessageText } from '../message_text.tsx';
import { useLoaded } from '../viewers/use_loaded.ts';

const HTML = /<br\s*\/?>|<\/(?:a|b|i|u|p|div|span|font|strong|em|h\d|[ou]l|li|table|body|html)>/i;
const NO_TAG = /<(?!!|\/?[a-z][a-z\d]*(?::[a-z]+)?(?:\s|\/?>))/gi; // as in "<https://example.net>"

/* Unless it is a whole document, plain text may follow the HTML, so its line breaks count. */
export async function readableText(text: string): Promise<string> {
  if (!HTML.test(text)) return text;
  const html = text.replace(NO_TAG, '&lt;');
  const plain = await textOfHtml(/<(?:html|body)\b/i.test(html) ? html : `<div style="white-space: pre-line">${html}</div>`);

  return plain.replace(/\n{3,}/g, '\n\n').trim();
}

export function Description({ text }: { text: string }): JSX.Element {
  const [readable = '', error] = useLoaded(useCallback(() => readableText(text), [text]));

  return error ? <ErrorMessage>{error}</ErrorMessage> : <MessageText text={readable} />;
}
