/* Leaving a mailing list: by a request from the node (RFC 8058), or else by mail or on the list's page (RFC 2369). */
import { Newspaper } from 'lucide-static';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { showModal } from '../../dialog.tsx';
import { useWork } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { ErrorMessage, showToast } from '../../notices.tsx';
import { sendingAccountFor } from '../identities.ts';
import { call } from '../jmap.ts';
import { composeMailto } from '../open_composer.ts';
import { changeMail } from '../store.ts';
import type { Email, EmailSummary } from '../types.ts';
import { nameOf } from './addresses.tsx';
import { Banner } from './banners.tsx';

declare module '../types.ts' {
  interface Responses {
    'Email/unsubscribe': object;
  }
}

function urlOf(email: Email, scheme: RegExp): URL | undefined {
  const urls = email['header:List-Unsubscribe:asURLs']?.map((url) => url.replace(/\s/g, ''));
  const found = urls?.find((url) => scheme.test(url) && URL.canParse(url));

  return found ? new URL(found) : undefined;
}

const mailtoOf = (email: Email): URL | undefined => urlOf(email, /^mailto:/i);
const pageOf = (email: Email): URL | undefined => urlOf(email, /^https?:/i);

async function postUnsubscribe({ accountId, id }: Email): Promise<void> {
  await call(['Email/unsubscribe', { accountId, id }]);
  // The keyword is only a reminder, which a read-only folder refuses.
  changeMail(() => call(['Email/set', { accountId, update: { [id]: { 'keywords/$unsubscribed': true } } }])).catch(() => {});
}

function Choices({ email, close }: { email: Email; close: (isDone?: boolean) => void }): JSX.Element {
  const [isBusy, error, post] = useWork(() => postUnsubscribe(email).then(() => close(true)));
  const [mailto, page] = [mailtoOf(email), pageOf(email)];
  const actsForOwner = sendingAccountFor(email.accountId) === email.accountId; // not in a folder that is merely shared
  const isOneClick = Boolean(email.oneClickUnsubscribeUrl) && actsForOwner && !error;

  async function write(url: URL): Promise<void> {
    close();
    await composeMailto(url.href);
  }

  return (
    <>
      <p>
        {isOneClick
          ? t('The sender will be asked to stop sending you mail from this list.')
          : t('To leave this list, follow the sender’s own procedure.')}
      </p>
      {error && <ErrorMessage>{t('The request to unsubscribe failed: {reason}', { reason: error })}</ErrorMessage>}
      <div class="actions">
        <button type="button" onClick={() => close()}>
          {t('Cancel')}
        </button>
        {isOneClick && (
          <button type="button" class="main" aria-disabled={isBusy} onClick={() => post()}>
            {isBusy ? t('Working…') : t('Unsubscribe')}
          </button>
        )}
        {!isOneClick && page && (
          <a href={page.href} target="_blank" rel="noopener noreferrer" onClick={() => setTimeout(close)}>
            {t('Unsubscribe at {host}', { host: page.hostname })}
          </a>
        )}
        {!isOneClick && mailto && (
          <button type="button" class="main" onClick={() => write(mailto)}>
            {t('Unsubscribe by mail')}
          </button>
        )}
      </div>
    </>
  );
}

export function ListBanner({ email, keywords }: { email: Email } & Pick<EmailSummary, 'keywords'>): JSX.Element | null {
  const [isDone, setDone] = useState(false);

  async function ask(): Promise<void> {
    const title = t('Unsubscribe from {sender}?', { sender: nameOf(email.from?.[0]) });

    if (!(await showModal<boolean>({ title, render: (close) => <Choices email={email} close={close} /> }))) return;
    setDone(true);
    showToast(t('Unsubscribed.'));
  }

  // An answer to forged mail would only confirm the address.
  if (email.failedDmarc || !(mailtoOf(email) ?? pageOf(email))) return null;
  if (isDone || keywords.$unsubscribed) return <Banner icon={Newspaper}>{t('You have unsubscribed from this list.')}</Banner>;
  return (
    <Banner
      icon={Newspaper}
      actions={
        <button type="button" onClick={ask}>
          {t('Unsubscribe')}
        </button>
      }
    >
      {t('Sent by a mailing list.')}
    </Banner>
  );
}
