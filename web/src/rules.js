/* What people choose in the pages, as a Sieve script (RFC 5228), and back.
 *
 * The script has the choices as JSON in a comment, with a sum of that and the rest.  If the sum is right, nobody has changed the
 * script by hand, and the choices are what it does.  So a script that an older version wrote can still be read.
 *
 *     { filters: [{ field: 'from', text: 'news@', then: 'move', folder: 'News' }],
 *       forward: { to: 'ada@example.net', keep: true } or null,
 *       away: { text: 'I am back in May.', subject: '', from: '2026-12-24', until: '' } or null }
 *
 * Mail programs change `away`, too (jmapd/vacation.c); and `idle`, which has it while it is off. */

export const NOTHING = { filters: [], forward: null, away: null };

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

/* The first filter that fits is the one that counts. */
function writeFilters(filters) {
  return filters.map((one, i) =>
    `${i ? 'elsif' : 'if'} ${TESTS[one.field](quote(one.text))} {\n    ${ACTIONS[one.then](one)}\n}\n`).join('');
}

/* A day as the node's clock has it, or a time in UTC, which mail programs can choose (jmapd/vacation.c). */
function writeDay(relation, day) {
  const [zone, part] = day.length > 10 ? [':zone "+0000" ', 'iso8601'] : ['', 'date'];

  return `currentdate ${zone}:value "${relation}" "${part}" ${quote(day)}`;
}

function writeAway({ text, subject, from, until }) {
  const days = [from && writeDay('ge', from), until && writeDay('le', until)].filter(Boolean);
  const answer = `vacation${subject ? ` :subject ${quote(subject)}` : ''} ${quote(text)};`;

  return days.length ? `if allof (${days.join(', ')}) {\n    ${answer}\n}\n` : `${answer}\n`;
}

/* FNV-1a of its UTF-8: finds changes by hand, not by enemies. */
function sum(text) {
  return new TextEncoder().encode(text).reduce((hash, octet) => Math.imul(hash ^ octet, 0x01000193) >>> 0, 0x811c9dc5).toString(16);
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

/* The choices; null: somebody else wrote the script, or changed it. */
export function readScript(script) {
  const text = script.replace(/\r\n/g, '\n');

  if (!text.startsWith(HEAD + MARK)) return null;
  const [, was, signed] = text.slice(HEAD.length + MARK.length).match(/^(\w+) (.*)$/s) ?? [];
  return signed && was === sum(signed) ? JSON.parse(signed.split('\n', 1)[0]) : null;
}
