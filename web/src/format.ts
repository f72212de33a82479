/* Formatting of sizes, times and lists, in the user's locale. */
import { locale, t } from './i18n.ts';

const BYTE = locale.startsWith('fr') ? 'o' : 'B';
const UNITS = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'].map((prefix) => prefix + BYTE);
const TIME_STEPS: [number, Intl.RelativeTimeFormatUnit][] = [
  [60, 'second'],
  [60, 'minute'],
  [24, 'hour'],
  [30, 'day'],
  [12, 'month'],
  [Infinity, 'year'],
];

const numbers = new Intl.NumberFormat(locale, { useGrouping: false });
const dates = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });
const spans = new Intl.RelativeTimeFormat(locale, { numeric: 'auto' });
const lists = new Intl.ListFormat(locale);

/* Formats a size as lib/base/units.h does: 1234567 → "1.2 MiB". */
export function size(bytes: number): string {
  let value = bytes;
  let unit = 0;

  while (value >= 1023.5 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${numbers.format(value < 10 ? Number(value.toPrecision(2)) : Math.round(value))} ${UNITS[unit]}`;
}

/* "2026-12-24T17:14:07Z" → "24 Dec 2026, 18:14" */
export function date(time: string | Date): string {
  return dates.format(new Date(time));
}

/* → "3 minutes ago", "in 2 days" */
export function relativeTime(time: string | Date): string {
  let n = (new Date(time).getTime() - Date.now()) / 1000;

  for (const [limit, unit] of TIME_STEPS) {
    if (Math.abs(n) < limit) return spans.format(Math.round(n), unit);
    n /= limit;
  }
  return '';
}

/* ["Ada", "Ben", "Cleo"] → "Ada, Ben and Cleo" */
export function join(words: string[]): string {
  return lists.format(words);
}

/* The translations of the names that the server gives to its own folders. */
export function folderNames(): Map<string, string> {
  return new Map([
    ['INBOX', t('Inbox')],
    ['Snoozed', t('Snoozed')],
    ['Drafts', t('Drafts')],
    ['Sent', t('folder|Sent')],
    ['Archive', t('folder|Archive')],
    ['Junk', t('folder|Junk')],
    ['Trash', t('Trash')],
  ]);
}

/* Returns the IMAP name of a folder for display. */
export function folderName(name: string): string {
  return folderNames().get(name) ?? name;
}

/* The reverse, for a name that the user has typed. */
export function imapName(typed: string): string {
  return [...folderNames()].find(([, shown]) => fold(shown) === fold(typed))?.[0] ?? typed;
}

/* Returns a quota in the syntax of --quota: "5G" for 5 GiB; '' if none is set. */
export function quotaText(quota?: { storage?: number | null } | null): string {
  const bytes = quota?.storage;

  if (!bytes) return '';
  for (const [i, letter] of [...'TGMK'].entries()) {
    const unit = 1024 ** (4 - i);
    if (bytes % unit === 0) return `${bytes / unit}${letter}`;
  }
  return String(bytes);
}

/* Normalizes text for comparisons that ignore case and accents. */
export function fold(text: string): string {
  return text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
}

/* "bücher.example" → "xn--bcher-kva.example" */
export function asciiDomain(domain: string): string {
  return URL.canParse(`https://${domain}`) ? new URL(`https://${domain}`).hostname : domain;
}
