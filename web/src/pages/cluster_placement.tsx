/* The users of each server: draining, leaving and rebalancing. */
import type { JSX } from 'preact';

import { type Close, showDialog, showModal } from '../dialog.tsx';
import { join } from '../format.ts';
import { ActionButton } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { read, run } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Row, Rows, Section } from '../page.tsx';
import { departureWarnings } from './cluster_move.tsx';
import { serversOf } from './placement.tsx';
import type { ClusterNode, ClusterStatus, ServerLoad } from './types.ts';

const MOVES_SHOWN = 5;

interface Plan {
  total: number;
  moves: { user: string; to: string[] }[];
  nodes: { name: string; before: number; after: number }[];
}

interface PlacementProps {
  status: ClusterStatus;
  reload: () => Promise<void>;
}

export function loadOf({ placement }: ClusterStatus, node: ClusterNode): ServerLoad | undefined {
  return placement?.servers.find(({ id }) => id === node.id);
}

async function drain({ id, name }: ClusterNode): Promise<void> {
  const text = t(
    'Its users move to the other servers, and can keep working. It erases their mail once the others have all of it.',
  );

  if (await showDialog({ title: t('Drain {name}?', { name }), text, yes: t('Drain'), isSafe: true }))
    await run(['cluster', 'drain', id]);
}

async function leave({ name }: ClusterNode): Promise<void> {
  const text = (
    <>
      {await departureWarnings(['cluster', 'leave'])}
      {t('It will no longer accept mail or logins. First point your DNS records and mail clients at another node.')}
    </>
  );

  if (!(await showDialog({ title: t('Remove {name} permanently?', { name }), text, yes: t('Leave the cluster') }))) return;
  await run(['cluster', 'leave', '--yes']);
  showToast(t('{name} has left the cluster. Continue on another node.', { name }));
}

function Preview({ plan: { total, moves, nodes }, close }: { plan: Plan; close: Close<boolean> }): JSX.Element {
  return (
    <>
      <ul>
        {moves.map(({ user, to }) => (
          <li key={user}>{`${user} → ${join(to)}`}</li>
        ))}
        {total > moves.length && <li>{t('and {n} more', { n: total - moves.length })}</li>}
      </ul>
      <p>{t('Users per server, before and after:')}</p>
      <ul>
        {nodes.map(({ name, before, after }) => (
          <li key={name}>{`${name}: ${before} → ${after}`}</li>
        ))}
      </ul>
      <div class="actions">
        <button type="button" onClick={() => close()}>
          {t('Cancel')}
        </button>
        <button type="button" class="main" onClick={() => close(true)}>
          {t('Rebalance')}
        </button>
      </div>
    </>
  );
}

async function rebalance(): Promise<void> {
  const plan = await read<Plan>(['cluster', 'rebalance', '--dry-run', `-n=${MOVES_SHOWN}`]);
  const title = plural('Move {n} user?', 'Move {n} users?', plan.total);

  if (!plan.total) showToast(t('No user needs to move.'));
  else if (await showModal<boolean>({ title, render: (close) => <Preview plan={plan} close={close} /> }))
    await run(['cluster', 'rebalance', '-n=0']);
}

function loadText({ self }: ClusterNode, load: ServerLoad | undefined): string {
  if (!load) return t('Holds all users');
  if (load.drain === 'drained' && !load.spool) return t('Keeps no mailboxes, and passes mail and clients on');
  if (load.drain === 'drained') return self ? t('Ready to leave') : t('Ready to leave: open this page on that node');
  if (!load.drain) return plural('Holds {n} user', 'Holds {n} users', load.users);
  if (load.remaining === null) return t('Does not answer');
  return plural('{n} account left to hand over', '{n} accounts left to hand over', load.remaining);
}

function Server({ node, status, reload }: PlacementProps & { node: ClusterNode }): JSX.Element {
  const load = loadOf(status, node);
  const state = load?.drain;

  return (
    <Row
      title={node.name}
      note={loadText(node, load)}
      mark={state && { draining: t('draining'), drained: t('drained') }[state]}
    >
      <ActionButton
        work={() => (state ? run(['cluster', 'drain', '--cancel', node.id]) : drain(node)).then(reload)}
        about={node.name}
      >
        {state ? t('Cancel the drain') : t('Drain…')}
      </ActionButton>
      {state === 'drained' && node.self && (
        <ActionButton kind="danger" work={() => leave(node).then(reload)}>
          {t('Leave the cluster…')}
        </ActionButton>
      )}
    </Row>
  );
}

export function ClusterPlacement({ status, reload }: PlacementProps): JSX.Element | null {
  const servers = serversOf(status);
  const moving = status.placement?.moving ?? 0;

  if (!servers.length) return null;
  return (
    <Section
      title={t('Placement')}
      lead={t('Each user is held by some or all servers. To replace a server, use “Move this site”.')}
    >
      <Rows label={t('Placement')}>
        {servers.map((node) => (
          <Server key={node.id} node={node} status={status} reload={reload} />
        ))}
      </Rows>
      {status.placement && (
        <div class="actions">
          <ActionButton work={() => rebalance().then(reload)}>{t('Rebalance…')}</ActionButton>
          <span aria-live="polite">{moving > 0 && plural('{n} user is moving.', '{n} users are moving.', moving)}</span>
        </div>
      )}
    </Section>
  );
}
