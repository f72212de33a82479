/* The outbound queue. */
import type { JSX } from 'preact';

import { showDialog } from '../dialog.tsx';
import { date } from '../format.ts';
import { ActionButton } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run } from '../node.ts';
import { nodePhrase } from '../node_texts.ts';
import { showToast, withLanguages } from '../notices.tsx';
import { Page, Time } from '../page.tsx';
import { Table, useCommandTable } from '../table.tsx';
import type { QueueEntry } from './types.ts';

/* Rewords a status of admin/commands/queue/queue_status.c, whose time is in the node's zone.  A remote reply stays as it is. */
function statusOf(text: string, at: string): string {
  const time = date(at);
  const states: Record<string, string> = {
    'deferred until': t('deferred until {time}', { time }),
    'scheduled for': t('scheduled for {time}', { time }),
    'held since': t('held since {time}', { time }),
    'dropped at': t('dropped on {time}', { time }),
    'failed at': t('failed on {time}', { time }),
    'sent at': t('sent on {time}', { time }),
    'due now': t('due now'),
  };
  const [, words = '', reason, reply = ''] = /^(\w+ \w+)(?: [\d -]+:\d\d)?(?:: (.*?)( \(\d{3}\).*)?)?$/.exec(text) ?? [];

  if (text.startsWith('in doubt: '))
    return t('handed over on {time}, but never confirmed; a retry may send it twice', { time });
  if (/^sending: .* received /.test(text)) return t('handed over on {time}, and not confirmed yet', { time });
  if (!states[words]) return nodePhrase(text);
  return states[words] + (reason ? `: ${nodePhrase(reason)}${reply}` : '');
}

function Recipients({ to }: Pick<QueueEntry, 'to'>): JSX.Element {
  return (
    <ul>
      {to.map(({ address, text, at }) => (
        <li key={address}>
          {address}
          <div class="quiet">{withLanguages(statusOf(text, at))}</div>
        </li>
      ))}
    </ul>
  );
}

function Buttons({ entry: { id, to, subject }, reload }: { entry: QueueEntry; reload: () => Promise<void> }): JSX.Element {
  const about = subject || t('No subject');
  const retried = to.some(({ state }) => state === 'held') ? t('The message is no longer on hold.') : t('Retrying now.');

  async function change(verb: string, report: string): Promise<void> {
    await run(['queue', verb, id]);
    await reload();
    showToast(report);
  }
  async function drop(): Promise<void> {
    const text = t('“{subject}” will be removed from the queue. The sender is not notified.', { subject: about });

    if (await showDialog({ title: t('Drop this message?'), yes: t('queue|Drop'), text }))
      await change('drop', t('Message dropped.'));
  }
  return (
    <>
      <ActionButton work={() => change('retry', retried)} about={about}>
        {t('Retry now')}
      </ActionButton>
      {to.some(({ state }) => state === 'waits') && (
        <ActionButton work={() => change('hold', t('The message is on hold until you retry it.'))} about={about}>
          {t('queue|Hold')}
        </ActionButton>
      )}
      <ActionButton work={drop} kind="danger" about={about}>
        {t('queue|Drop…')}
      </ActionButton>
    </>
  );
}

export function Queue(): JSX.Element {
  const queue = useCommandTable<QueueEntry>(['queue', 'list'], 'created');

  async function retryAll(): Promise<void> {
    await run(['queue', 'retry', '--deferred']);
    await queue.reload();
    showToast(t('Retrying all messages except held and scheduled ones.'));
  }
  return (
    <Page
      title={t('Queue')}
      lead={t('Outbound mail that has not been delivered yet. Delivery is retried automatically for several days.')}
    >
      <Table
        of={queue}
        label={t('Queue')}
        empty={t('The queue is empty.')}
        rowKey={({ id }) => id}
        columns={[
          {
            label: t('heading|Sender'),
            sort: 'from',
            cell: ({ from, subject }) => (
              <>
                {from || t('This server')}
                <div class="quiet">{subject || t('No subject')}</div>
              </>
            ),
          },
          { label: t('Recipients'), sort: 'to', cell: ({ to }) => <Recipients to={to} /> },
          { label: t('time|Queued'), sort: 'created', kind: 'time', cell: ({ created }) => <Time of={created} /> },
          { label: t('Actions'), kind: 'actions', cell: (entry) => <Buttons entry={entry} reload={queue.reload} /> },
        ]}
      >
        {!queue.view.search && (queue.page?.total ?? 0) > 1 && (
          <ActionButton work={retryAll}>{t('Retry all now')}</ActionButton>
        )}
      </Table>
    </Page>
  );
}
