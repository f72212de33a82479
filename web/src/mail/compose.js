/* Opens the composer: compose({ to, cc, bcc, subject, text, inReplyTo, references, attachments, answers, draft }) */
import { begin } from './drafts.js';

/* `to`, `cc`, `bcc`: [{ name, email }]; `attachments`: [{ blobId, name, type, size }]; `answers`: { id, keyword }, the Email
 * that gets $answered or $forwarded once this is sent; `draft`: the Email that this goes on with. */
export function compose(given = {}) {
  return begin(given);
}
