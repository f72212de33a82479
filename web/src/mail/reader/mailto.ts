/* mailto: links (RFC 6068) open the composer. */
import { compose } from '../open_composer.ts';
import type { Address } from '../types.ts';

function addressesOf(lists: string[]): Address[] {
  return lists
    .flatMap((list) => list.split(','))
    .map((email) => ({ name: null, email: email.trim() }))
    .filter(({ email }) => email);
}

export function composeMailto(href: string): void {
  const [, recipients = '', query = ''] = href.match(/^mailto:([^?#]*)\??([^#]*)/i) ?? [];
  const fields = [...new URLSearchParams(`to=${recipients.replaceAll('&', '%26')}&${query}`.replaceAll('+', '%2B'))]; // "+" is no space
  const all = (wanted: string): string[] => fields.filter(([name]) => name.toLowerCase() === wanted).map(([, value]) => value);

  compose({
    to: addressesOf(all('to')),
    cc: addressesOf(all('cc')),
    subject: all('subject')[0] ?? '',
    text: all('body')[0]?.replaceAll('\r\n', '\n') ?? '',
  });
}

/* A click handler.  The target may belong to the frame of a message, where `instanceof` fails. */
export function composeOnMailto(event: Event): void {
  const href = (event.target as Element).closest('a[href^="mailto:" i]')?.getAttribute('href');

  if (!href) return;
  event.preventDefault();
  composeMailto(href);
}
