/* Prepares the composer for a reply, a forward or a stored draft. */

import { date } from '../format.ts';
import { me } from '../node.ts';
import { filesOf, partText, sourceOf, untruncated } from './body.ts';
import { htmlOfText, joinHtml, splitBodies } from './draft_body.ts';
import { quote, textOfHtml } from './html_text.ts';
import { fitsInRequest } from './jmap.ts';
import { compose } from './open_composer.ts';

/* Returns the plain text of `parts`, which is the textBody or the htmlBody of `email`. */
async function textOf(email, parts) {
  const texts = await Promise.all(
    parts
      .filter(({ partId }) => email.bodyValues[partId])
      .map((part) => (part.type === 'text/html' ? textOfHtml(partText(email, part)) : partText(email, part))),
  );

  return texts.map((text, i) => (i < texts.length - 1 ? text.trimEnd() : text)).join('\n\n');
}

/* Returns { text, html, files }: all that a message says.  `html` is undefined if it has only plain text. */
async function contentOf(shown) {
  const email = await untruncated(shown);
  const files = filesOf(email);
  const own = await textOf(email, email.textBody);
  const text = own.trim() ? own : await textOf(email, email.htmlBody);

  if (!email.htmlBody.some(({ type }) => type === 'text/html')) return { text, files };
  const html = joinHtml(
    email.htmlBody.flatMap((part) => {
      const file = files.find(({ partId }) => partId === part.partId);

      if (!file) return part.type === 'text/html' ? partText(email, part) : htmlOfText(partText(email, part));
      if (file.isInline || !file.type.startsWith('image/')) return [];
      // An image between two texts, as Apple Mail sends it, keeps its place.
      Object.assign(file, { cid: crypto.randomUUID(), isInline: true });
      return `<div><img src="cid:${file.cid}" style="max-width: 100%"></div>`;
    }),
  );

  return { text, html, files };
}

/* "Re: Re: hello" → "hello" */
function bare(subject) {
  return (subject ?? '').replace(/^((re|aw|fwd?|wg)(\[\d+\])?:\s*)+/i, '');
}

function named({ name, email }) {
  return name ? `${name} <${email}>` : email;
}

/* Returns `people` without duplicates, the user, and the addresses in `not`. */
function others(people, not = []) {
  const seen = new Set([me.get().user, ...not.map(({ email }) => email)].map((address) => address.toLowerCase()));

  return people.filter(({ email }) => !seen.has(email.toLowerCase()) && seen.add(email.toLowerCase()));
}

export async function reply(shown, toAll = false) {
  const email = await untruncated(shown);
  const writer = email.replyTo?.length ? email.replyTo : (email.from ?? []);
  // A reply to the user's own message goes to its recipients.
  const to = others(writer).length ? others(writer) : (email.to ?? []);
  // The text alternative may differ from the HTML that the user has read.
  const quoted = quote((await textOf(email, email.htmlBody)).trimEnd());

  compose({
    to,
    cc: toAll ? others([...(email.to ?? []), ...(email.cc ?? [])], to) : [],
    subject: `Re: ${bare(email.subject)}`,
    text: `\n\nOn ${date(email.sentAt ?? email.receivedAt)}, ${(email.from ?? []).map(named).join(', ')} wrote:\n${quoted}\n`,
    inReplyTo: email.messageId,
    references: [...(email.references ?? []), ...(email.messageId ?? [])],
    answers: { id: email.id, keyword: '$answered' },
  });
}

export async function forward(email) {
  const people = (list) => (list ?? []).map(named).join(', ');
  const fields = [
    ['From', people(email.from)],
    ['Date', date(email.sentAt ?? email.receivedAt)],
    ['Subject', email.subject],
    ['To', people(email.to)],
    ['Cc', people(email.cc)],
  ].filter(([, value]) => value);
  const head = `\n\n---------- Forwarded message ----------\n${fields.map(([name, value]) => `${name}: ${value}\n`).join('')}`;
  const { text, html, files } = await contentOf(email);
  const letter = { subject: `Fwd: ${bare(email.subject)}`, answers: { id: email.id, keyword: '$forwarded' } };

  if (!fitsInRequest({ text, html })) compose({ ...letter, text: head, attachments: [sourceOf(email)] });
  else if (html === undefined) compose({ ...letter, text: `${head}\n${text.trimEnd()}\n`, attachments: files });
  else compose({ ...letter, text: head, original: { html, text }, attachments: files });
}

/* Resumes editing a stored draft. */
export async function resume(email) {
  const { text, html, files } = await contentOf(email);

  compose({
    draft: email,
    to: email.to ?? [],
    cc: email.cc ?? [],
    subject: email.subject ?? '',
    ...(html === undefined ? { text } : splitBodies({ html, text })),
    inReplyTo: email.inReplyTo,
    references: email.references,
    attachments: files,
  });
}
