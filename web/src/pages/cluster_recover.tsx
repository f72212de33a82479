/* The task "Finish the recovery", after `posthorn setup --recover`.  The node decides what is done. */
import { Circle, CircleCheck } from 'lucide-static';
import type { JSX } from 'preact';

import { showDialog } from '../dialog.tsx';
import { date } from '../format.ts';
import { ActionButton } from '../forms.tsx';
import { t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import { run, useCommand } from '../node.ts';
import { asSentence } from '../node_texts.ts';
import { showToast, withLanguages } from '../notices.tsx';
import { Await, Page, pageUrl, Section } from '../page.tsx';
import { usePolling } from './commands.tsx';
import { problemText } from './health.tsx';

interface RecoveryStep {
  name: 'dns' | 'certificate' | 'files' | 'servers' | 'laptops' | 'queue' | 'backup';
  done: boolean;
  items: { text: string; done: boolean }[];
}

interface RecoveryStatus {
  backup: string;
  done: boolean;
  steps: RecoveryStep[];
  notes: string[];
}

interface Wording {
  title: string;
  advice: string;
  lead?: [route: string, label: string];
}

const RELOAD_MS = 5000;

/* The node's own advice is written for the command line. */
function wordingOf({ name }: RecoveryStep): Wording {
  const nodes: Wording['lead'] = ['nodes', t('See the nodes')];

  return {
    dns: {
      title: t('Publish the DNS records'),
      advice: t('Make the names lead to this host. Behind NAT, that is its public address, which it cannot check itself.'),
      lead: ['domains', t('See the domains')],
    },
    certificate: {
      title: t('Get a trusted certificate'),
      advice: t('Backups contain no certificates. One can be ordered once the names lead to this host.'),
      lead: ['certificate', t('See the certificate')],
    },
    files: {
      title: t('Put back missing files'),
      advice: t('Backups do not contain these files. Copy them to this host, and restart the node.'),
    },
    servers: {
      title: t('Recover or remove the other servers'),
      advice: t('Recover a lost server on another host, in the same way as this one. Remove it if it is not to return.'),
      lead: nodes,
    },
    laptops: {
      title: t('Let the laptops return'),
      advice: t('Laptops reconnect by themselves, and give back mail that is newer than the backup. Remove only lost ones.'),
      lead: nodes,
    },
    queue: {
      title: t('Decide on held mail'),
      advice: t('The lost server may have sent this mail already. Ask the senders, then retry or drop it.'),
      lead: ['queue', t('See the queue')],
    },
    backup: {
      title: t('Make a backup'),
      advice: t('Backups continue to the same target, with the same key.'),
      lead: ['backups', t('See backups')],
    },
  }[name] as Wording;
}

function Sentences({ texts }: { texts: string[] }): JSX.Element {
  return (
    <ul>
      {texts.map((problem) => (
        <li key={problem}>{withLanguages(asSentence(problemText({ problem, name: '' })))}</li>
      ))}
    </ul>
  );
}

function Step({ step }: { step: RecoveryStep }): JSX.Element {
  const { title, advice, lead } = wordingOf(step);

  return (
    <li class={step.done ? 'done' : undefined}>
      <h2>
        <Icon of={step.done ? CircleCheck : Circle} />
        {title}
        {step.done && <span class="visually-hidden">{t('step|done')}</span>}
      </h2>
      {step.items.length > 0 && (
        <div class="step">
          <Sentences texts={step.items.map(({ text }) => text)} />
          {!step.done && <p class="quiet">{advice}</p>}
          {!step.done && lead && (
            <a class="button" href={pageUrl(lead[0])}>
              {lead[1]}
            </a>
          )}
        </div>
      )}
    </li>
  );
}

async function finish({ done }: RecoveryStatus): Promise<void> {
  const question = {
    title: t('Finish the recovery?'),
    text: t('Some steps are not done. This list will be gone, but the health checks remain, and laptops can still return.'),
    yes: t('Finish'),
  };

  if (!done && !(await showDialog(question))) return;
  await run(['recovery', 'finish', '--yes']);
  showToast(t('The recovery is finished.'));
  location.hash = pageUrl('overview');
}

function Task({ recovery }: { recovery: RecoveryStatus }): JSX.Element {
  return (
    <div class="recovery">
      <p>
        {t(
          'This server was recovered from the backup of {time}. Later mail returns only from laptops and other servers. Repeat later changes of users, passwords and nodes.',
          { time: date(recovery.backup) },
        )}
      </p>
      <ol class="steps">
        {recovery.steps.map((step) => (
          <Step key={step.name} step={step} />
        ))}
      </ol>
      {recovery.notes.length > 0 && (
        <Section title={t('Differences from the lost server')}>
          <Sentences texts={recovery.notes} />
        </Section>
      )}
      <ActionButton kind={recovery.done ? 'main' : undefined} work={() => finish(recovery)}>
        {t('Finish')}
      </ActionButton>
    </div>
  );
}

export function Recovery(): JSX.Element {
  const status = useCommand<{ recovery: RecoveryStatus | null }>('recovery', 'status');
  const [, , reload] = status;

  usePolling(reload, RELOAD_MS);
  return (
    <Page title={t('Finish the recovery')} back={['overview', t('Overview')]}>
      <Await of={status}>
        {({ recovery }) => (recovery ? <Task recovery={recovery} /> : <p>{t('This node has no unfinished recovery.')}</p>)}
      </Await>
    </Page>
  );
}
