/* What a composer begins with that answers a message, or passes it on. */
import { me } from '../node.js';
import { date } from '../words.js';
import { compose } from './compose.js';
import { filesOf } from './files.jsx';
import { clean } from './html.js';

const BREAKS = 'address, article, blockquote, br, div, dt, h1, h2, h3, h4, h5, h6, hr, li, p, pre, section, table, tr';

/* The text of a message of which there is only HTML. */
async function textOf(html) {
  const { page } = await clean(html);

  for (const style of page.querySelectorAll('head, style')) style.remove();
  for (const element of page.querySelectorAll(BREAKS)) element.after('\n');
  return page.textContent.replace(/[^\S\n]+/g, ' ').replace(/ ?\n ?/g, '\n').replace(/\n{3,}/g, '\n\n').trim();
}

async function words(email) {
  const parts = await Promise.all(email.textBody.map(({ partId, type }) => {
    const value = email.bodyValues[partId]?.value ?? '';
    return type === 'text/html' ? textOf(value) : value.trimEnd();
  }));

  return parts.join('\n');
}

/* "Re: Re: hello" → "hello" */
function bare(subject) {
  return (subject ?? '').replace(/^((re|aw|fwd?|wg)(\[\d+\])?:\s*)+/i, '');
}

function named({ name, email }) {
  return name ? `${name} <${email}>` : email;
}

/* Without oneself, and each address once. */
function others(people, not = []) {
  const seen = new Set([me.get().user, ...not.map(({ email }) => email)].map((address) => address.toLowerCase()));

  return people.filter(({ email }) => !seen.has(email.toLowerCase()) && seen.add(email.toLowerCase()));
}

export async function answer(email, toAll = false) {
  const writer = email.replyTo?.length ? email.replyTo : email.from ?? [];
  // Who answers their own message goes on writing to the same people.
  const to = others(writer).length ? others(writer) : email.to ?? [];
  const quoted = (await words(email)).split('\n').map((line) => (line.startsWith('>') ? `>${line}` : `> ${line}`.trimEnd())).join('\n');

  compose({
    to,
    cc: toAll ? others([...email.to ?? [], ...email.cc ?? []], to) : [],
    subject: `Re: ${bare(email.subject)}`,
    text: `\n\nOn ${date(email.sentAt ?? email.receivedAt)}, ${(email.from ?? []).map(named).join(', ')} wrote:\n${quoted}\n`,
    inReplyTo: email.messageId,
    references: [...email.references ?? [], ...email.messageId ?? []],
    answers: { id: email.id, keyword: '$answered' },
  });
}

function files(email) {
  return filesOf(email).map(({ blobId, name, type, size }) => ({ blobId, name, type, size }));
}

export async function forward(email) {
  const lines = [
    ['From', (email.from ?? []).map(named).join(', ')],
    ['Date', date(email.sentAt ?? email.receivedAt)],
    ['Subject', email.subject ?? ''],
    ['To', (email.to ?? []).map(named).join(', ')],
  ];
  const text = await words(email);

  compose({
    subject: `Fwd: ${bare(email.subject)}`,
    answers: { id: email.id, keyword: '$forwarded' },
    text: `\n\n---------- Forwarded message ----------\n${lines.map(([name, value]) => `${name}: ${value}\n`).join('')}\n${text}\n`,
    attachments: files(email),
  });
}

/* Goes on writing a draft. */
export async function resume(email) {
  compose({
    draft: email,
    to: email.to ?? [],
    cc: email.cc ?? [],
    subject: email.subject ?? '',
    text: await words(email),
    inReplyTo: email.inReplyTo,
    references: email.references,
    attachments: files(email),
  });
}
