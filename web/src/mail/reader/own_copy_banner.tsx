/* A member who writes to a group also receives the message, and the conversation then shows it twice. */
import { Inbox } from 'lucide-static';
import type { JSX } from 'preact';

import { t } from '../../i18n.ts';
import { isInRole, isOutgoing } from '../folders/tree.ts';
import { emailsOf } from '../store.ts';
import type { EmailSummary } from '../types.ts';
import { Banner } from './banners.tsx';

export function OwnCopyBanner({ summary }: { summary: EmailSummary }): JSX.Element | null {
  const id = summary.messageId?.[0];
  const isSentCopy = (other: EmailSummary): boolean => isInRole(other, 'sent') && other.messageId?.[0] === id;

  if (!id || isOutgoing(summary) || !isInRole(summary, 'inbox')) return null;
  if (!emailsOf(summary.threadId, summary.accountId).some(isSentCopy)) return null;
  return <Banner icon={Inbox}>{t('You were among the recipients, and this is your copy. The message was sent once.')}</Banner>;
}
