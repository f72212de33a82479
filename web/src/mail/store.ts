/* The client-side cache: all mailboxes, and the parts of one conversation list that have been displayed.
 *
 * A list may have 100,000 conversations.  `list.total` gives its length; rows are fetched in pages of PAGE as they become
 * visible.  After a change, the visible pages are fetched again, and the old rows stay until then. */
import { me } from '../node.ts';
import { observable } from '../observable.ts';
import { watchChanges } from './changes.ts';
import { call } from './jmap.ts';

const PAGE = 40;
const GET_MAX = 500; // Emails per /get or /set call
const LIGHT = ['threadId', 'mailboxIds', 'keywords', 'from', 'to', 'subject', 'receivedAt', 'hasAttachment', 'size'];

/* The user's mailboxes, from Mailbox/get; undefined: not loaded yet. */
export const mailboxes = observable(undefined);
/* Incremented whenever `list`, `emails` or `threads` change. */
export const version = observable(0);

export const emails = new Map(); // id → its light properties, and `preview` if it heads a conversation of the list
export const threads = new Map(); // id → ids of its Emails, oldest first

/* `mailbox`: the id of the listed mailbox; undefined for all.  `heads[i]`: the id of the Email that represents conversation i. */
export let list = newList({});

let inSight = [0, 0];
let changes = Promise.resolve(); // the queue of pending changes
let epoch = 0; // counts completed changes; a response from an earlier epoch is stale
const foreseen = new Set(); // optimistic updates: each maps Email ids to patches

function newList({ filter, mailbox }) {
  return { filter, mailbox, heads: [], pages: new Set(), total: undefined, why: undefined };
}

export function notifyChange() {
  version.set(version.get() + 1);
}

export function mailboxOf(role) {
  return mailboxes.get()?.find((one) => one.role === role);
}

export async function loadMailboxes() {
  const user = me.get()?.user;
  const [{ list: found }] = await call(['Mailbox/get', {}]);

  if (me.get()?.user === user) mailboxes.set(found);
}

/* Conversations. ---------------------------------------------------------------------------------------------------- */

function keep(found) {
  for (const email of found) {
    let now = { ...emails.get(email.id), ...email };
    for (const patches of foreseen) if (patches.has(email.id)) now = patched(now, patches.get(email.id));
    emails.set(email.id, now);
  }
}

/* Calls `work` on `all` in batches of GET_MAX. */
export async function inBatches(all, work) {
  for (let i = 0; i < all.length; i += GET_MAX) await work(all.slice(i, i + GET_MAX));
}

/* Fetches the Emails of these threads: all of them, or only those not cached. */
async function loadThreads(ids, onlyMissing = false) {
  await inBatches(ids, async (some) => {
    const [{ list: found }] = await call(['Thread/get', { ids: some }]);
    const all = found.flatMap(({ emailIds }) => emailIds);

    await inBatches(onlyMissing ? all.filter((id) => !emails.has(id)) : all, async (part) => {
      keep((await call(['Email/get', { ids: part, properties: LIGHT }]))[0].list);
    });
    for (const id of some) threads.delete(id);
    for (const { id, emailIds } of found) threads.set(id, emailIds);
  });
  notifyChange();
}

/* Fetches rows from `position` on.  Returns their thread ids; none if the response is stale. */
async function loadHeads(into, position, limit, properties) {
  const begun = epoch;
  const [query, { list: found }] = await call(
    [
      'Email/query',
      {
        filter: into.filter,
        sort: [{ property: 'receivedAt', isAscending: false }],
        collapseThreads: true,
        position,
        limit,
        calculateTotal: true,
      },
    ],
    ['Email/get', { '#ids': { resultOf: '0', name: 'Email/query', path: '/ids' }, properties }],
  );

  if (into !== list || begun !== epoch) return [];
  keep(found);
  into.total = query.total;
  into.isIncomplete = query.isIncomplete;
  into.heads.length = Math.min(into.heads.length, query.total);
  query.ids.forEach((id, i) => {
    into.heads[position + i] = id;
  });
  if (foreseen.size) tidyList();
  return found.map(({ threadId }) => threadId);
}

async function loadPage(into, page) {
  const { pages } = into; // refresh() replaces the set
  const found = await loadHeads(into, page * PAGE, PAGE, [...LIGHT, 'preview']);

  if (!found.length && into.total !== 0) return;
  pages.add(page);
  notifyChange();
  await loadThreads([...new Set(found)]);
}

/* Returns the first visible page that is not cached.  An empty list has one page, because mail may have arrived. */
function missing() {
  const [first, last] = inSight;

  for (let page = Math.floor(first / PAGE); page * PAGE <= last; page++) {
    if (!list.pages.has(page) && (list.total === undefined || page === 0 || page * PAGE < list.total)) return page;
  }
  return undefined;
}

let filling = false;

/* Fetches one page at a time, so that pages scrolled past quickly are skipped. */
async function fill() {
  if (filling || !list.filter) return;
  filling = true;
  try {
    for (let page; (page = missing()) !== undefined; ) {
      await loadPage(list, page);
    }
    list.why = undefined;
  } catch (why) {
    list.why = why.message;
    notifyChange();
  }
  filling = false;
}

/* Clears the cache, for the next user. */
export function resetStore() {
  mailboxes.set(undefined);
  emails.clear();
  threads.clear();
  list = newList({});
}

/* Sets the visible rows, and fetches them. */
export function setVisibleRange(first, last) {
  inSight = [first, last];
  fill();
}

/* openList({ filter, mailbox }) */
export function openList(of) {
  list = newList(of);
  inSight = [0, 0];
  notifyChange();
  fill();
}

/* Fetches the missing rows of a range, for a selection that extends beyond the viewport. */
export async function loadRange(first, last) {
  const into = list;

  for (let at = first; at <= last && into === list; at++) {
    if (into.heads[at] === undefined) await loadHeads(into, at, GET_MAX, LIGHT);
  }
}

/* Returns the thread id of a row; undefined: not loaded yet. */
export function threadAt(place) {
  return emails.get(list.heads[place])?.threadId;
}

export function indexOfThread(thread) {
  return list.heads.findIndex((id) => emails.get(id)?.threadId === thread);
}

export function emailsOf(thread) {
  return (threads.get(thread) ?? []).map((id) => emails.get(id)).filter(Boolean);
}

/* Fetches the threads that are not cached. */
export async function openThreads(ids) {
  const missing = ids.filter((id) => !threads.has(id));

  if (missing.length) await loadThreads(missing, true);
}

/* Changes. ---------------------------------------------------------------------------------------------------------- */

/* Returns `email` with a patch applied (RFC 8620 5.3). */
function patched(email, patch) {
  const now = { ...email, keywords: { ...email.keywords }, mailboxIds: { ...email.mailboxIds } };

  for (const [path, value] of Object.entries(patch)) {
    const [set, member] = path.split('/');
    if (value === null) delete now[set][member];
    else now[set][member] = value;
  }
  return now;
}

/* Removes the conversations that are no longer in the listed mailbox. */
function tidyList() {
  const box = list.mailbox;

  if (!box) return;
  const heads = [];
  let gone = 0;
  list.heads.forEach((id, at) => {
    // skips rows that are not loaded
    const head = emails.get(id);
    if (head && ![head, ...emailsOf(head.threadId)].some(({ mailboxIds }) => mailboxIds[box])) gone++;
    else heads[at - gone] = id;
  });
  list.heads = heads;
  list.total -= gone;
}

/* Applies [[Email id, patch], …] to the cache before the node confirms.  Returns a function to call on success or failure, after
 * which the node's data applies again. */
export function applyOptimistic(updates) {
  const patches = new Map(updates);

  for (const [id, patch] of updates) emails.set(id, patched(emails.get(id), patch));
  foreseen.add(patches);
  tidyList();
  notifyChange();
  return () => foreseen.delete(patches);
}

/* Fetches Emails again whose cached state may be wrong. */
export async function refetchEmails(ids) {
  await inBatches(ids, async (some) => keep((await call(['Email/get', { ids: some, properties: LIGHT }]))[0].list));
  notifyChange();
}

/* Runs `work`, which changes mail on the node, after all earlier changes; then refreshes the lists. */
export async function changeMail(work) {
  const done = changes.then(work);

  changes = done.catch(() => {});
  try {
    return await done;
  } finally {
    epoch++;
    refresh();
  }
}

function refresh() {
  list.pages = new Set();
  fill();
  loadMailboxes().catch(() => {}); // the page already shows that the node is unreachable
}

/* Keeps the cache up to date.  Returns a function that stops watching. */
export function watchMail(shown) {
  return watchChanges(() => {
    const thread = shown();

    refresh();
    if (thread) loadThreads([thread]).catch(() => {});
  });
}
