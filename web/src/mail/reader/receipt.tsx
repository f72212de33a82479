/* Answers a request for a read receipt (RFC 8098), and only if the user says so.  The keyword $mdnsent tells all mail clients
 * that the user has decided (RFC 3503). */
import { MailCheck } from 'lucide-static';
import type { JSX } from 'preact';

import { date } from '../../format.ts';
import { useWork } from '../../forms.tsx';
import { rich, t } from '../../i18n.ts';
import { RequestError } from '../../node.ts';
import { ErrorMessage, showToast } from '../../notices.tsx';
import { declineReceipt } from '../actions.ts';
import { recordAnswer, submitAnswer } from '../answer.ts';
import { isInRole, isOutgoing } from '../folders/tree.ts';
import { identityFor, sendingAccountFor } from '../identities.ts';
import type { Address, Email, EmailSummary } from '../types.ts';
import { AddressList } from './addresses.tsx';
import { Banner } from './banners.tsx';

const REPORT_TYPE = 'message/disposition-notification';
const isAscii = (text: string): boolean => /^[ -~]*$/.test(text);

/* An answer to junk or forged mail would only confirm the address.  In a folder that is merely shared, its owner decides. */
function mayAnswer(email: Email): boolean {
  const { accountId, keywords, attachments, failedDmarc } = email;
  const isReceipt = attachments.some(({ type }) => type === REPORT_TYPE); // RFC 8098 2.1
  const needsExtension = /=\s*required/i.test(email['header:Disposition-Notification-Options:asText'] ?? ''); // 2.2

  if (keywords.$mdnsent || keywords.$draft || isOutgoing(email) || isReceipt || needsExtension) return false;
  return !failedDmarc && !isInRole(email, 'junk') && sendingAccountFor(accountId) === accountId;
}

/* RFC 8098 3.2.4, RFC 6533 3 */
function typedAddress(address: string): string {
  const escaped = (character: string): string => `\\x{${character.codePointAt(0)?.toString(16).toUpperCase()}}`;

  return isAscii(address) ? `rfc822;${address}` : `utf-8;${address.replace(/[^!-~]|[+=\\]/gu, escaped)}`;
}

function reportOf(email: Email, recipient: string): string {
  const fields = {
    'Original-Recipient': email['header:Original-Recipient:asText'],
    'Final-Recipient': typedAddress(recipient),
    'Original-Message-ID': email.messageId?.[0] && `<${email.messageId[0]}>`,
    Disposition: 'manual-action/MDN-sent-manually; displayed',
  };

  return Object.entries(fields)
    .map(([name, value]) => (value && isAscii(value) ? `${name}: ${value}\r\n` : ''))
    .join('');
}

async function sendReceipt(email: Email, to: Address[]): Promise<void> {
  const identity = await identityFor(email);

  if (!identity) throw new RequestError(t('You have no address to send from.'));
  const subject = email.subject || t('(no subject)');
  const text = t('{address} has opened your message “{subject}” of {date}.', {
    address: identity.email,
    subject,
    date: date(email.sentAt ?? email.receivedAt),
  });
  const content = {
    to,
    subject: t('Read: {subject}', { subject }),
    bodyStructure: {
      type: 'multipart/report',
      subParts: [
        { partId: 'text', type: 'text/plain' },
        { partId: 'report', type: REPORT_TYPE },
      ],
    },
    bodyValues: { text: { value: `${text}\n` }, report: { value: reportOf(email, identity.email) } },
  };
  const envelope = { mailFrom: { email: '' }, rcptTo: to.map((address) => ({ email: address.email })) }; // RFC 8098 3

  await submitAnswer(email, identity, content, envelope);
  await recordAnswer(email, { 'keywords/$mdnsent': true });
  showToast(t('Read receipt sent.'));
}

/* Names the bare addresses that would get the receipt, since they need not be the sender's. */
export function ReceiptBanner({ email, summary }: { email: Email; summary: EmailSummary }): JSX.Element | null {
  const to = (email['header:Disposition-Notification-To:asAddresses'] ?? []).map((address) => ({ ...address, name: null }));
  const [isBusy, error, send] = useWork(() => sendReceipt(email, to));

  if (!to.length || !mayAnswer({ ...email, ...summary })) return null;
  return (
    <>
      <Banner
        icon={MailCheck}
        actions={
          <>
            <button type="button" aria-disabled={isBusy} onClick={() => send()}>
              {t('Send receipt')}
            </button>
            <button type="button" disabled={isBusy} onClick={() => declineReceipt(summary)}>
              {t('Ignore request')}
            </button>
          </>
        }
      >
        {rich('The sender asks for a read receipt to {addresses}.', { addresses: <AddressList of={to} /> })}
      </Banner>
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </>
  );
}
