/* Address completion, from the senders and recipients in the user's own mail. */
import { me } from '../node.ts';
import { call } from './jmap.ts';

const NEWEST = 250; // messages scanned in each of Sent and Inbox
const SHOWN = 8;
const WROTE = 3; // weight of a recipient relative to a sender

let user;
let loading;
let known = new Map(); // address in lower case: { name, email, score }

function add({ name, email }, score) {
  if (!email?.includes('@')) return;
  const key = email.toLowerCase();
  const one = known.get(key) ?? { name: null, email, score: 0 };

  known.set(key, { ...one, name: one.name ?? name, score: one.score + score });
}

/* `emails` is sorted newest first: the newest display name wins, and newer messages weigh more. */
function addAll(emails, fields, weight) {
  emails.forEach((email, i) => {
    for (const field of fields) for (const one of email[field] ?? []) add(one, weight * (1 - i / (2 * NEWEST)));
  });
}

function ask(filter, limit, properties) {
  return call(
    ['Email/query', { filter, limit, sort: [{ property: 'receivedAt', isAscending: false }] }],
    ['Email/get', { '#ids': { resultOf: '0', name: 'Email/query', path: '/ids' }, properties }],
  ).then(([, { list }]) => list);
}

async function load() {
  const [{ list: boxes }] = await call(['Mailbox/get', { properties: ['role'] }]);
  const idOf = (role) => boxes.find((box) => box.role === role)?.id;

  known = new Map();
  if (idOf('sent')) addAll(await ask({ inMailbox: idOf('sent') }, NEWEST, ['to', 'cc', 'bcc']), ['to', 'cc', 'bcc'], WROTE);
  if (idOf('inbox')) addAll(await ask({ inMailbox: idOf('inbox') }, NEWEST, ['from', 'replyTo']), ['from'], 1);
}

/* Loads the contacts, once per user. */
export function loadContacts() {
  if (user !== me.get()?.user) {
    user = me.get()?.user;
    loading = undefined;
  }
  loading ??= load().catch(() => {
    loading = undefined;
  });
  return loading;
}

function fits({ name, email }, words) {
  const text = `${name ?? ''} ${email}`.toLowerCase();

  return words.every(
    (word) => text.split(/[\s.@_<>"'(),-]+/).some((part) => part.startsWith(word)) || text.includes(` ${word}`),
  );
}

/* Returns the best matches for `typed`, except the addresses in `not`. */
export function matchContacts(typed, not = []) {
  const words = typed.toLowerCase().split(/\s+/).filter(Boolean);
  const chosen = new Set(not.map(({ email }) => email.toLowerCase()));

  if (!words.length) return [];
  return [...known.entries()]
    .filter(([key, one]) => !chosen.has(key) && fits(one, words))
    .map(([, one]) => one)
    .sort((a, b) => b.score - a.score)
    .slice(0, SHOWN);
}

const looked = new Set();

/* Searches all mail for older contacts.  True if it found new ones. */
export async function searchContacts(typed) {
  const text = typed.trim().toLowerCase();

  if (text.length < 3 || looked.has(text)) return false;
  looked.add(text);
  const before = known.size;
  const found = await ask({ operator: 'OR', conditions: [{ from: text }, { to: text }] }, 20, ['from', 'to', 'cc']).catch(
    () => [],
  );
  addAll(found, ['from', 'to', 'cc'], 0.1);
  return known.size > before;
}

/* 'Ada <ada@example.org>, "Lovelace, Ben" <ben@example.org>; cleo@example.org' → [{ name, email }] */
export function parseAddresses(text) {
  const parts = text.match(/(?:"(?:\\.|[^"\\])*"|<[^>]*>|[^,;\n"<])+/g) ?? [];

  return parts
    .map((part) => {
      const [, before, address] = part.match(/^(.*)<([^>]*)>\s*$/s) ?? [null, '', part];
      const name = before
        .trim()
        .replace(/^"(.*)"$/s, '$1')
        .replace(/\\(.)/g, '$1');
      return { name: name || null, email: address.trim().replace(/^mailto:/i, '') };
    })
    .filter(({ email }) => email);
}

export function isAddress(email) {
  return /^[^\s@<>,;]+@[^\s@<>,;]+$/.test(email) || /^"[^"]+"@[^\s@<>,;]+$/.test(email);
}

export function nameOf({ name, email }) {
  return name || email;
}
