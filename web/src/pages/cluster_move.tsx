/* The task "Move this site".  The old server takes the steps by itself; this page starts them, and shows its report. */
import { Circle, CircleCheck, CircleDot, CircleMinus } from 'lucide-static';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { showDialog } from '../dialog.tsx';
import { relativeTime, size } from '../format.ts';
import { ActionButton, Checkbox, Copyable, Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import { read, run, useCommand, useQuery } from '../node.ts';
import { asSentence, loadNodeTexts, nodePhrase } from '../node_texts.ts';
import { showToast, withLanguages } from '../notices.tsx';
import { Await, Page } from '../page.tsx';
import { PlainTable } from '../table.tsx';
import { MoreOptions, options, usePolling } from './commands.tsx';
import { serversOf } from './placement.tsx';
import type { ClusterStatus, PageProps } from './types.ts';

const RELOAD_MS = 2000;
const ICONS = { done: CircleCheck, current: CircleDot, pending: Circle, skipped: CircleMinus };

interface Step {
  name: string;
  state: keyof typeof ICONS;
  may_skip: boolean;
}

interface RecordChange {
  action: 'add' | 'change';
  name: string;
  type: string;
  value: string;
}

/* `site status --json` */
interface Move {
  state: 'none' | 'running' | 'done';
  from: string;
  to: string | null;
  stays: boolean;
  drained: boolean;
  steps: Step[];
  waits: { problem: string; fix: string | null }[];
  records: RecordChange[];
  progress: { done: number; total: number; bytes?: number } | null; // accounts if there are bytes, else seconds
  notes: string[];
  token?: string;
}

type Change = (...words: string[]) => Promise<void>;

function titleOf(step: string): string {
  const titles: Record<string, string> = {
    join: t('Add the new server'),
    copy: t('Copy the mail'),
    settings: t('Carry over the settings'),
    certificate: t('Get a certificate'),
    name: t('Check the name that mail clients use'),
    dns: t('Change the DNS records'),
    ttl: t('Let the old records expire'),
    abilities: t('Check sending and receiving'),
    drain: t('Drain the old server'),
    leave: t('Take the old server out of the cluster'),
  };

  return titles[step] ?? step;
}

function sentence(text: string): string {
  return asSentence(nodePhrase(text));
}

/* Returns what the site would lose with a node, for the dialog of `cluster leave` or `cluster remove`.  That dialog counts the
 * node's users itself. */
export async function departureWarnings(argv: string[]): Promise<JSX.Element[]> {
  const [{ errors }] = await Promise.all([run([...argv, '--ask']), loadNodeTexts()]);

  return [...errors.matchAll(/^(?:warning|note): (?!.* only holder ).*/gm)].map(([text]) => (
    <strong key={text}>{withLanguages(`${sentence(text.replace(/^note: /, ''))} `)}</strong>
  ));
}

function StartFields({ node }: { node: string }): JSX.Element {
  const [status] = useCommand<ClusterStatus>('cluster', 'status');
  const others = status ? serversOf(status).filter(({ self }) => !self) : [];

  return (
    <>
      <p>
        {t(
          'Once the new server does all its work, {name} erases its mail and leaves the cluster permanently. If the Internet cannot reach the new server, as in most offices, {name} stays and passes mail and clients on.',
          { name: node },
        )}
      </p>
      {others.length > 0 && (
        <Field
          label={t('Move to')}
          name="to"
          choices={[['', t('A host that has yet to join')], ...others.map(({ id, name }) => [id, name] as const)]}
        />
      )}
      <Checkbox name="drain" label={t('If {name} has to stay, let it keep no mailboxes', { name: node })} />
      <MoreOptions>
        <Field
          label={t('Address of this node')}
          name="address"
          hint={t('Optional. Enter a host and port if other nodes cannot reach this node by its name.')}
        />
      </MoreOptions>
    </>
  );
}

function Progress({ of: { done, total, bytes } }: { of: NonNullable<Move['progress']> }): JSX.Element {
  const text =
    bytes === undefined
      ? t('This step ends {time}.', { time: relativeTime(new Date(Date.now() + (total - done) * 1000)) })
      : t('Accounts: {done} of {total}; {size} sent', { done, total, size: size(bytes) });

  return (
    <div class="setup-progress">
      <progress value={done} max={total || 1} aria-label={text} />
      <span class="quiet">{text}</span>
    </div>
  );
}

function Records({ records }: { records: RecordChange[] }): JSX.Element {
  return (
    <PlainTable<RecordChange>
      label={t('DNS records')}
      rows={records}
      rowKey={({ name, type, value }) => `${name} ${type} ${value}`}
      columns={[
        { label: t('Actions'), cell: ({ action }) => (action === 'add' ? t('Add') : t('Replace')) },
        { label: t('Name'), cell: ({ name }) => name },
        { label: t('Type'), cell: ({ type }) => type },
        { label: t('Value'), cell: ({ name, value }) => <Copyable text={value} label={name} /> },
      ]}
    />
  );
}

function Waits({ move: { waits, records, progress } }: { move: Move }): JSX.Element {
  return (
    <>
      <div aria-live="polite">
        {waits.map(({ problem, fix }) => (
          <p key={problem}>
            {withLanguages(sentence(problem))} {fix && <strong>{withLanguages(sentence(fix))}</strong>}
          </p>
        ))}
      </div>
      {records.length > 0 && <Records records={records} />}
      {progress && <Progress of={progress} />}
    </>
  );
}

async function skip({ name }: Step, change: Change): Promise<void> {
  const text = t('The move goes on without what this step waits for. Mail or clients may fail until you have seen to it.');

  if (await showDialog({ title: t('Skip this step?'), text, yes: t('Skip') })) await change(`--skip=${name}`);
}

async function cancel(change: Change): Promise<void> {
  const text = t('All servers stay in the cluster. If you have changed DNS records yourself, check them afterwards.');

  if (!(await showDialog({ title: t('Cancel the move?'), text, yes: t('Cancel the move'), no: t('Back'), isSafe: true })))
    return;
  await change('--cancel');
  showToast(t('The move was cancelled.'));
}

function Invitation({ token, change }: { token?: string; change: Change }): JSX.Element {
  if (!token) return <ActionButton work={change}>{t('Create a join token')}</ActionButton>;
  return <Copyable text={`posthorn setup --join ${token}`} label={t('the command')} secret />;
}

interface RunningProps {
  move: Move;
  isHere: boolean; // this page comes from the old server, which alone makes tokens
  token?: string;
  change: Change;
}

function Running({ move, isHere, token, change }: RunningProps): JSX.Element {
  const { from, to, steps, waits } = move;
  const states = { done: t('Done'), current: t('Under way'), pending: t('Not begun'), skipped: t('Skipped') };

  return (
    <>
      <h2>{to ? t('From {from} to {to}', { from, to }) : t('From {from} to a new server', { from })}</h2>
      {!steps.length && <Waits move={move} />}
      <ol class="steps move-steps" aria-label={t('Steps')}>
        {steps.map((step) => (
          <li key={step.name} class={step.state} aria-current={step.state === 'current' && 'step'}>
            <div class="move-step">
              <Icon of={ICONS[step.state]} />
              <span>{titleOf(step.name)}</span>
              <small class="quiet">{states[step.state]}</small>
            </div>
            {step.state === 'current' && (
              <div class="step">
                <Waits move={move} />
                {!to && isHere && <Invitation token={token} change={change} />}
                {step.may_skip && waits.some(({ fix }) => fix) && (
                  <ActionButton work={() => skip(step, change)}>{t('Skip this step…')}</ActionButton>
                )}
              </div>
            )}
          </li>
        ))}
      </ol>
      <ActionButton work={() => cancel(change)}>{t('Cancel the move…')}</ActionButton>
    </>
  );
}

function Ended({ move: { from, to, stays, drained } }: { move: Move }): JSX.Element {
  const names = { from, to: to ?? '' };
  const copy = drained ? t('{from} keeps no mailboxes.', { from }) : t('{from} keeps its copy of the mail.', { from });

  return (
    <p class="card good" role="status">
      {stays
        ? `${t('{to} has joined, but the Internet cannot reach it. So {from} stays: mail and clients from outside come through it.', names)} ${copy}`
        : t('The site has moved to {to}, and {from} has left the cluster. Stop {from}, and erase its data.', names)}
    </p>
  );
}

async function readMove(): Promise<Move> {
  const [move] = await Promise.all([read<Move>(['site', 'status']), loadNodeTexts()]);

  return move;
}

export function SiteMove({ person }: PageProps): JSX.Element {
  const status = useQuery(readMove);
  const [, , reload] = status;
  const [token, setToken] = useState<string>();

  async function change(...words: string[]): Promise<void> {
    setToken((await read<Move>(['site', 'move', ...words])).token);
    await reload();
  }

  function start({ to, drain, address }: FormValues): Promise<void> {
    return change(...(to ? [to] : []), ...options({ drain: Boolean(drain), address }));
  }

  usePolling(reload, RELOAD_MS);
  return (
    <Page
      title={t('Move this site')}
      lead={t('Replace a server by another one. Users keep working, and the move goes on if you close this page.')}
    >
      <Await of={status}>
        {(move) => (
          <>
            {move.state === 'running' && (
              <Running move={move} isHere={move.from === person.node} token={token} change={change} />
            )}
            {move.state === 'done' && <Ended move={move} />}
            {move.notes.map((note) => (
              <p key={note} class="quiet">
                {withLanguages(sentence(note))}
              </p>
            ))}
            {move.state !== 'running' && (move.stays || move.from !== person.node) && (
              <Form send={start} button={t('Start the move')} label={t('Move this site')}>
                <StartFields node={person.node} />
              </Form>
            )}
          </>
        )}
      </Await>
    </Page>
  );
}
