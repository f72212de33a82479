/* The note on a message that waits in Outbox, or was stopped there. */
import { Clock } from 'lucide-static';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { date, join } from '../../format.ts';
import { t } from '../../i18n.ts';
import { loadComposer } from '../open_composer.ts';
import { type Delivery, isScheduled, isSent, reasonOf, type Submission, useQueued } from '../queued.ts';
import type { Email, EmailSummary } from '../types.ts';
import { Banner } from './banners.tsx';

interface QueuedBannerProps {
  summary: EmailSummary;
  load: (email: EmailSummary) => Promise<Email>;
}

function describe(delivery: Delivery): string {
  const { address, delivered } = delivery;

  if (isSent(delivery)) return t('Sent to {address}', { address });
  return delivered === 'queued'
    ? t('Not yet sent to {address}', { address })
    : t('Could not be sent to {address}', { address });
}

function Deliveries({ deliveries }: { deliveries: Delivery[] }): JSX.Element {
  const waiting = deliveries.filter(({ delivered }) => delivered === 'queued').map(({ address }) => address);

  return (
    <>
      {!deliveries.length && t('Not sent yet')}
      {deliveries.map((delivery) => (
        <span key={delivery.address} class="delivery">
          <strong>{describe(delivery)}</strong> <bdi lang="en">{reasonOf(delivery)}</bdi>
        </span>
      ))}
      {waiting.length > 0 && (
        <span class="delivery">{t('The server keeps trying to reach {addresses}.', { addresses: join(waiting) })}</span>
      )}
    </>
  );
}

export function QueuedBanner({ summary, load }: QueuedBannerProps): JSX.Element | null {
  const { submission, deliveries } = useQueued(summary);
  const [isBusy, setBusy] = useState(false);

  async function edit(pending: Submission): Promise<void> {
    setBusy(true);
    try {
      await (await loadComposer()).cancelAndEdit(await load(summary), pending);
    } finally {
      setBusy(false);
    }
  }

  if (summary.keywords.$partlysent)
    return <Banner icon={Clock}>{t('Sending was stopped when only some of the recipients had this message.')}</Banner>;
  if (!submission && !deliveries.length) return null;
  return (
    <Banner
      icon={Clock}
      actions={
        submission && (
          <button type="button" disabled={isBusy} onClick={() => edit(submission)}>
            {t('Cancel sending and edit')}
          </button>
        )
      }
    >
      {submission && isScheduled(submission) ? (
        t('Scheduled for {time}', { time: date(submission.sendAt) })
      ) : (
        <Deliveries deliveries={deliveries} />
      )}
    </Banner>
  );
}
