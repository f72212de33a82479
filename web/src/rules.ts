/* Converts the rules of the "Incoming mail" page to a Sieve script (RFC 5228), and back.
 *
 * The script carries the rules as JSON in a comment, with a checksum over the JSON and the rest of the script.  If the checksum
 * matches, the script has not been edited and the JSON describes it, even if an older version generated it.
 *
 *     { filters: [{ field: 'from', text: 'news@', then: 'move', folder: 'News' }],
 *       forward: { to: 'ada@example.net', keep: true } or null,
 *       away: { text: 'I am back in May.', subject: '', from: '2026-12-24', until: '' } or null }
 *
 * JMAP clients also change `away` (jmapd/vacation.c), and `idle`, which stores the reply while it is disabled. */

export const EMPTY_RULES = { filters: [], forward: null, away: null };

const MARK = '# posthorn-rules 1 ';
const HEAD = '# Made by the pages of Posthorn.  If you change it, they show it as text.\n';

/* A Sieve string; both of its special characters are escaped (RFC 5228 2.4.2). */
function quote(text) {
  return `"${text.replace(/\r\n?/g, '\n').replace(/[\\"]/g, '\\$&')}"`;
}

const TESTS = {
  from: (text) => `address :contains "from" ${text}`,
  to: (text) => `address :contains ["to", "cc"] ${text}`,
  subject: (text) => `header :contains "subject" ${text}`,
  list: (text) => `header :contains "list-id" ${text}`,
};
const ACTIONS = {
  move: ({ folder }) => `fileinto :create ${quote(folder)};`,
  read: ({ folder }) => `fileinto :flags "\\\\Seen" :create ${quote(folder)};`,
  delete: () => 'fileinto :specialuse "\\\\Trash" :create "Trash";',
};

/* The first matching filter applies. */
function writeFilters(filters) {
  return filters
    .map((one, i) => `${i ? 'elsif' : 'if'} ${TESTS[one.field](quote(one.text))} {\n    ${ACTIONS[one.then](one)}\n}\n`)
    .join('');
}

/* `day` is a date in the node's time zone, or a UTC time set by a JMAP client (jmapd/vacation.c). */
function writeDay(relation, day) {
  const [zone, part] = day.length > 10 ? [':zone "+0000" ', 'iso8601'] : ['', 'date'];

  return `currentdate ${zone}:value "${relation}" "${part}" ${quote(day)}`;
}

function writeAway({ text, subject, from, until }) {
  const days = [from && writeDay('ge', from), until && writeDay('le', until)].filter(Boolean);
  const answer = `vacation${subject ? ` :subject ${quote(subject)}` : ''} ${quote(text)};`;

  return days.length ? `if allof (${days.join(', ')}) {\n    ${answer}\n}\n` : `${answer}\n`;
}

/* FNV-1a over UTF-8.  Detects manual edits; it is not a security measure. */
function sum(text) {
  return new TextEncoder()
    .encode(text)
    .reduce((hash, octet) => Math.imul(hash ^ octet, 0x01000193) >>> 0, 0x811c9dc5)
    .toString(16);
}

export function writeScript(rules) {
  const { filters, forward, away } = rules;
  const body = [
    'require ["copy", "date", "fileinto", "imap4flags", "mailbox", "relational", "special-use", "vacation"];\n',
    forward ? `redirect ${forward.keep ? ':copy ' : ''}${quote(forward.to)};\n` : '',
    away ? writeAway(away) : '',
    writeFilters(forward && !forward.keep ? [] : filters),
  ].join('');

  const signed = `${JSON.stringify(rules)}\n${body}`;

  return `${HEAD}${MARK}${sum(signed)} ${signed}`.replace(/\n/g, '\r\n');
}

/* Returns the rules, or null if the script is custom or has been edited. */
export function readScript(script) {
  const text = script.replace(/\r\n/g, '\n');

  if (!text.startsWith(HEAD + MARK)) return null;
  const [, was, signed] = text.slice(HEAD.length + MARK.length).match(/^(\w+) (.*)$/s) ?? [];
  return signed && was === sum(signed) ? JSON.parse(signed.split('\n', 1)[0]) : null;
}
