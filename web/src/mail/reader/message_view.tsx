/* The header and the body of a message that is in no mailbox, such as an attached one (parseEmail() in body.ts). */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import { t } from '../../i18n.ts';
import { Files } from '../attachments.tsx';
import { filesOf, partText } from '../body.ts';
import { MessageFrame } from '../message_frame.tsx';
import { MessageText } from '../message_text.tsx';
import type { Email } from '../types.ts';

/* Includes the message's own attachments. */
export function MessageView({ email }: { email: Email }): JSX.Element {
  const files = useMemo(() => filesOf(email), [email]);

  return (
    <div class="message-view">
      {email.htmlBody.map((part) => {
        const text = partText(email, part);

        if (text === undefined) return null;
        return part.type === 'text/html' ? (
          <MessageFrame key={part.partId} html={text} files={files} title={t('Attached message')} />
        ) : (
          <MessageText key={part.partId} text={text} />
        );
      })}
      <Files email={email} files={files} />
    </div>
  );
}
