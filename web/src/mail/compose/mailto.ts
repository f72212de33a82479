/* "mailto:" URLs (RFC 6068). */
import { parseAddresses } from './addresses.ts';
import type { NewMessage } from './types.ts';

/* A "+" is no space here (RFC 6068 5), and a stray "%" stands for itself. */
function decode(text: string): string {
  return new URLSearchParams(`=${text.replaceAll('+', '%2B').replaceAll('&', '%26')}`).get('') ?? '';
}

/* Ignores all fields that the user would not see in the composer, except In-Reply-To (RFC 6068 3). */
export function parseMailto(url: string): NewMessage {
  const [, path = '', query = ''] = url.trim().match(/^mailto:([^?#]*)\??([^#]*)/i) ?? [];
  const fields = [`to=${path}`, ...query.split('&')].map((field) => field.split(/=(.*)/s).map(decode));
  const values = (wanted: string): string[] =>
    fields.flatMap(([name, value]) => (name?.toLowerCase() === wanted && value) || []);
  const parent = values('in-reply-to')[0]?.match(/<([^\s<>]+)>/)?.[1];

  return {
    to: values('to').flatMap(parseAddresses),
    cc: values('cc').flatMap(parseAddresses),
    bcc: values('bcc').flatMap(parseAddresses),
    subject: values('subject')[0]?.replace(/[\r\n]+/g, ' ') ?? '',
    text: values('body').join('\n').replace(/\r\n?/g, '\n'),
    inReplyTo: parent ? [parent] : null,
  };
}
