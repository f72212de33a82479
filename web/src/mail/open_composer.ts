/* Opens the composer: compose({ to, cc, bcc, subject, text, original, inReplyTo, references, attachments, answers, draft }) */
import { openDraft } from './drafts.ts';

/* `to`, `cc`, `bcc`: [{ name, email }]; `original`: see draft_body.ts; `attachments`: as from filesOf() in body.ts; `answers`: {
 * id, keyword }, the Email that gets $answered or $forwarded on sending; `draft`: the stored draft to resume. */
export function compose(given = {}) {
  return openDraft(given);
}
