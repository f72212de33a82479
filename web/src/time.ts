/* Times as text for programs, not for people (format.ts). */

export const DAY_MS = 86_400_000;

/* → "2026-12-24T17:14:07Z", a UTCDate without fractions (RFC 8620 1.4) */
export function utcTime(time: Date): string {
  return time.toISOString().replace(/\.\d+/, '');
}

/* → "2026-12-24T18:14", in the browser's time zone, as a datetime-local input takes it */
export function localTime(time: Date): string {
  return new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}
