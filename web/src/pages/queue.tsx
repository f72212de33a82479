/* The outbound queue. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { showDialog } from '../dialog.tsx';
import { relativeTime } from '../format.ts';
import { ActionButton } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { read, run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows } from '../page.tsx';
import type { QueueEntry } from './types.ts';

interface Details {
  id: string;
  subject: string;
}

const SHOWN_MAX = 50;

/* Returns the subjects by id.  `queue list` has none, so this runs `queue show`. */
function useSubjects(ids: string[]): Record<string, string> {
  const [subjects, setSubjects] = useState({});
  const key = ids.join(' ');

  useEffect(() => {
    if (!key) return;
    read<Details | Details[]>(['queue', 'show', ...key.split(' ')])
      .then((all) => setSubjects(Object.fromEntries([all].flat().map(({ id, subject }) => [id, subject]))))
      .catch(() => {}); // a message may have been delivered since; the list works without subjects
  }, [key]);
  return subjects;
}

interface EntryProps {
  entry: QueueEntry;
  subject?: string;
  reload: () => Promise<void>;
}

function Entry({ entry: { id, from, to, created }, subject = '', reload }: EntryProps): JSX.Element {
  const time = relativeTime(created);

  async function change(verb: string, report: string): Promise<void> {
    await run(['queue', verb, id]);
    await reload();
    showToast(report);
  }
  async function drop(): Promise<void> {
    const text = t('“{subject}” will be removed from the queue. The sender is not notified.', { subject });

    if (await showDialog({ title: t('Drop this message?'), yes: t('queue|Drop'), text }))
      await change('drop', t('Message dropped.'));
  }
  return (
    <Row
      title={subject || t('No subject')}
      note={
        <>
          {from ? t('from {sender}, {time}', { sender: from, time }) : t('from this server, {time}', { time })}
          <ul class="recipients">
            {to.map(({ address, text }) => (
              <li key={address}>{t('to {address}: {status}', { address, status: text })}</li>
            ))}
          </ul>
        </>
      }
    >
      <ActionButton work={() => change('retry', t('Retrying now.'))} about={subject || undefined}>
        {t('Retry now')}
      </ActionButton>
      {to.some(({ state }) => state === 'waits') && (
        <ActionButton work={() => change('hold', t('The message is on hold until you retry it.'))} about={subject || undefined}>
          {t('queue|Hold')}
        </ActionButton>
      )}
      <ActionButton work={drop} kind="danger" about={subject || undefined}>
        {t('queue|Drop…')}
      </ActionButton>
    </Row>
  );
}

export function Queue(): JSX.Element {
  const queue = useCommand<QueueEntry[]>('queue', 'list');
  const [entries = [], , reload] = queue;
  const shown = entries.slice(0, SHOWN_MAX);
  const subjects = useSubjects(shown.map(({ id }) => id));

  async function retryAll(): Promise<void> {
    await run(['queue', 'retry']);
    await reload();
    showToast(t('Retrying all messages now.'));
  }
  return (
    <Page
      title={t('Queue')}
      lead={t('Outbound mail that has not been delivered yet. Delivery is retried automatically for several days.')}
    >
      <Await of={queue}>
        {() => (
          <Rows label={t('Queue')} none={t('The queue is empty.')}>
            {shown.map((entry) => (
              <Entry key={entry.id} entry={entry} subject={subjects[entry.id]} reload={reload} />
            ))}
          </Rows>
        )}
      </Await>
      {entries.length > SHOWN_MAX && (
        <p class="quiet">
          {plural('{n} more message is not shown here.', '{n} more messages are not shown here.', entries.length - SHOWN_MAX)}
        </p>
      )}
      {entries.length > 1 && <ActionButton work={retryAll}>{t('Retry all now')}</ActionButton>}
    </Page>
  );
}
