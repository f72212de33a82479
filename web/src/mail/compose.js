/* Opens the composer: compose({ to, cc, bcc, subject, text, original, inReplyTo, references, attachments, answers, draft }) */
import { begin } from './drafts.js';

/* `to`, `cc`, `bcc`: [{ name, email }]; `original`: see draft_body.js; `attachments`: as from filesOf() in body.js;
 * `answers`: { id, keyword }, the Email that gets $answered or $forwarded once this is sent; `draft`: the Email that this goes on with. */
export function compose(given = {}) {
  return begin(given);
}
