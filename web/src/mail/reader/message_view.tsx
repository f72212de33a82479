/* The header and the body of a message that is in no mailbox, such as an attached one (parseEmail() in body.ts). */
import type { JSX } from 'preact';

import { t } from '../../i18n.ts';
import type { Email } from '../types.ts';
import { HeaderFields } from './addresses.tsx';
import { MessageBody } from './message_body.tsx';

/* Includes the message's own attachments. */
export function MessageView({ email }: { email: Email }): JSX.Element {
  return (
    <div class="message-view">
      <HeaderFields email={email} />
      <MessageBody key={email.blobId} email={email} title={t('Attached message')} />
    </div>
  );
}
