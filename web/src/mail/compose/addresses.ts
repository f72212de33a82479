/* Reads addresses as people type and paste them. */
import type { Address } from '../types.ts';

const INVISIBLE = /[\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/g;
/* An entry ends at a separator, or with an address in angle brackets. */
const ENTRY = /((?:"(?:\\.|[^"\\\n])*"|\([^()\n]*\)|[^,;\n<])*)(?:<([^<>\n]*)>?)?[^\S\n]*([,;\n]?)/g;
const WORD = /(?:"[^"]*"|\([^()]*\)|\S)+/g;

export function isAddress(text: string): boolean {
  return /^(?:[^\s@<>,;"]+|"[^"]+")@[^\s@<>,;"]+$/.test(text);
}

export function formatAddress({ name, email }: Address): string {
  return name ? `${name} <${email}>` : email;
}

function cleanName(text: string): string | null {
  const name = text.trim().replace(/^"(.*)"$|^'(.*)'$|^\((.*)\)$/s, '$1$2$3');

  return name.replace(/\\(.)/g, '$1').replace(/\s+/g, ' ').trim() || null;
}

function cleanEmail(text: string): string {
  return text
    .trim()
    .replace(/^"([^"]*)"$|^'(.*)'$|^\((.*)\)$|^\[(.*)\]$/, '$1$2$3$4')
    .replace(/^mailto:|\.$/gi, '');
}

/* Parses an entry without angle brackets: "a@b c@d", "a@b (Ada)", "Ada [mailto:a@b]", or a row of a spreadsheet. */
function parseBare(text: string): Address[] {
  const words = text.match(WORD) ?? [];
  const emails = words.map(cleanEmail).filter(isAddress);
  const name = cleanName(words.filter((word) => !isAddress(cleanEmail(word))).join(' '));

  if (!emails.length) return text.trim() ? [{ name: null, email: text.trim() }] : [];
  return emails.map((email) => ({ name: emails.length === 1 ? name : null, email }));
}

/* 'Ada <ada@example.org>, "Lovelace, Ben" <ben@example.org>; cleo@example.org' → three addresses.  Text that is no address is
 * returned as an `email`, so that the user sees it. */
export function parseAddresses(typed: string): Address[] {
  const text = typed
    .normalize()
    .replace(INVISIBLE, '')
    .replace(/[“”„]/g, '"')
    .replace(/[，、]/g, ',')
    .replace(/[；\r]/g, ';');
  const addresses: Address[] = [];
  let surname = ''; // the previous entry, if it may be the start of an unquoted "Lovelace, Ada <ada@example.org>"

  for (const [, before = '', enclosed, separator] of text.matchAll(ENTRY)) {
    const words = before.replace(/^\s*[^"@:]+:\s/, ''); // without "To: " or the name of a group
    const isGivenName = surname && enclosed !== undefined && /^\s*[^"\s]/.test(words);

    if (isGivenName) addresses.pop();
    if (enclosed === undefined) addresses.push(...parseBare(words));
    else addresses.push({ name: cleanName(isGivenName ? `${surname},${words}` : words), email: cleanEmail(enclosed) });
    surname = enclosed === undefined && separator === ',' && !words.includes('@') ? words.trim() : '';
  }
  return addresses.filter(({ email }) => email);
}

/* Returns `addresses` without duplicates, and without those in `except`. */
export function distinct(addresses: Address[], except: Address[] = []): Address[] {
  const seen = new Set(except.map(({ email }) => email.toLowerCase()));

  return addresses.filter(({ email }) => !seen.has(email.toLowerCase()) && seen.add(email.toLowerCase()));
}
