/* The importance that the sender gives a message.  Outlook reads Importance (RFC 2156 5.3.4), Thunderbird X-Priority. */
import type { EmailSummary } from './types.ts';

export type Importance = 'high' | 'low';

export const IMPORTANCE_FIELDS = ['header:Importance:asText', 'header:X-Priority:asText'] as const;

type Fields = Pick<EmailSummary, (typeof IMPORTANCE_FIELDS)[number]>;

/* undefined: normal. */
export function importanceOf(email: Fields): Importance | undefined {
  const value = IMPORTANCE_FIELDS.map((name) => email[name]).find(Boolean) ?? '';

  if (/^\s*(?:high|[12])/i.test(value)) return 'high';
  return /^\s*(?:low|[45])/i.test(value) ? 'low' : undefined;
}

export function importanceFields(importance: Importance): Fields {
  return { 'header:Importance:asText': importance, 'header:X-Priority:asText': importance === 'high' ? '1' : '5' };
}
