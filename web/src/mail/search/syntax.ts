/* Parses the search syntax into a JMAP filter (RFC 8621 4.4.1). */

/* "2026-12-24", "2026/12/24", "24.12.2026", "2026-12", "2026" → the start of that period in local time */
function day(text) {
  const [, d, m, y] = text.match(/^(\d{1,2})\.(\d{1,2})\.(\d{4})$/) ?? [];
  const [, year, month = '1', date = '1'] = y
    ? [0, y, m, d]
    : (text.match(/^(\d{4})(?:[-/](\d{1,2})(?:[-/](\d{1,2}))?)?$/) ?? []);
  const then = new Date(year, month - 1, date);

  return Number.isNaN(then.getTime()) ? undefined : then.toISOString().replace(/\.\d+/, '');
}

const SIGNS = { unread: { notKeyword: '$seen' }, read: { hasKeyword: '$seen' }, answered: { hasKeyword: '$answered' } };
for (const name of ['flagged', 'starred', 'important']) SIGNS[name] = { hasKeyword: '$flagged' };

/* Maps the value of each operator to a condition; undefined: search for the term as text. */
const OPERATORS = {
  from: (text) => ({ from: text }),
  to: (text) => ({ operator: 'OR', conditions: [{ to: text }, { cc: text }] }),
  cc: (text) => ({ cc: text }),
  bcc: (text) => ({ bcc: text }),
  subject: (text) => ({ subject: text }),
  has: (text) => (/^(attachments?|files?)$/i.test(text) ? { hasAttachment: true } : undefined),
  is: (text) => SIGNS[text.toLowerCase()],
  before: (text) => day(text) && { before: day(text) },
  after: (text) => day(text) && { after: day(text) },
};
OPERATORS.since = OPERATORS.after;

/* from:"Ada Lovelace"   -from:ben   "two words"   word */
const TERM = /(-?)(?:([a-z]+):)?(?:"([^"]*)"?|(\S+))/gi;

/* Returns a filter that requires all terms, or null if there are none. */
export function filterOf(words) {
  const conditions = [];

  for (const [whole, not, name, quoted, bare] of words.matchAll(TERM)) {
    const value = (quoted ?? bare).trim();
    if (!value) continue;
    const known = name && OPERATORS[name.toLowerCase()]?.(value);
    const one = known || { text: name ? whole.replace(/["-]/g, (sign) => (sign === '"' ? '' : sign)) : value };
    conditions.push(not && (known || !name) ? { operator: 'NOT', conditions: [one] } : one);
  }
  return conditions.length ? { operator: 'AND', conditions } : null;
}
