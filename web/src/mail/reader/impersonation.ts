/* Detects a From field whose display name claims to be someone else. */
import type { Address } from '../types.ts';

export type Impersonation =
  | { kind: 'colleague'; colleague: Address } // the name is a colleague's, and the address is foreign
  | { kind: 'address'; claimed: string }; // the name is an address in another domain

/* Cyrillic, Greek and Latin letters that pass for plain Latin ones, and the letters that they pass for. */
const LOOKALIKES = new Map(
  'аa вb сc ԁd еe һh нh іi јj кk ӏl мm оo рp ԛq ѕs тt уy хx ԝw αa βb εe ηh ιi κk μm νn οo ρp τt υy χx ζz ıi łl øo đd ßss æae œoe'
    .split(' ')
    .map((pair) => [pair.slice(0, 1), pair.slice(1)]),
);
const ADDRESS = /[^\s<>()[\]"',;:@]{1,64}@[\p{L}\p{N}-]{1,63}(?:\.[\p{L}\p{N}-]{1,63})+/gu;
const NAME_MAX = 1000; // characters compared

function visible(name: string): string {
  return name
    .replace(/\p{Default_Ignorable_Code_Point}/gu, '')
    .normalize('NFKC')
    .slice(0, NAME_MAX);
}

/* Returns the words of a name, so that equal-looking spellings are equal: "MÜLLER, Jörg" and "Joerg Mueller". */
function wordsOf(name: string): string[] {
  const letters = [...visible(name).normalize('NFD').replace(/\p{M}/gu, '').toLowerCase()];

  return letters
    .map((letter) => LOOKALIKES.get(letter) ?? letter)
    .join('')
    .replace(/([aou])e/g, '$1')
    .replace(/[i1]/g, 'l')
    .replace(/0/g, 'o')
    .split(/[^\p{L}\p{N}]+/u)
    .filter(Boolean);
}

/* A full name may come in any order, and with a title.  A single word is too common for that.  An address such as
 * "ada.lovelace@" stands in for a missing name. */
function isNameOf(words: string[], { name, email }: Address): boolean {
  const own = wordsOf(name ?? email.match(/^\p{L}{2,}\.\p{L}{2,}(?=@)/u)?.[0] ?? '');

  return own.length > 0 && (own.join('') === words.join('') || (own.length > 1 && own.every((word) => words.includes(word))));
}

/* Returns the domain in ASCII. */
export function domainOf(address: string): string {
  const domain = address.slice(address.lastIndexOf('@') + 1).toLowerCase();

  return /^[\p{L}\p{M}\p{N}.-]+$/u.test(domain) && URL.canParse(`http://${domain}`)
    ? new URL(`http://${domain}`).hostname
    : domain;
}

function areRelated(a: string, b: string): boolean {
  return a === b || a.endsWith(`.${b}`) || b.endsWith(`.${a}`);
}

/* An address is foreign if no colleague has one in its domain. */
export function impersonationBy({ name, email }: Address, colleagues: readonly Address[]): Impersonation | undefined {
  const domain = domainOf(email);

  if (!name) return undefined;
  const claimed = visible(name)
    .match(ADDRESS)
    ?.find((address) => !areRelated(domainOf(address), domain));
  if (claimed) return { kind: 'address', claimed };
  const words = wordsOf(name);
  const colleague = colleagues.find((candidate) => isNameOf(words, candidate));

  return colleague && !colleagues.some((other) => domainOf(other.email) === domain)
    ? { kind: 'colleague', colleague }
    : undefined;
}
