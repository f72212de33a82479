/* The nodes of the cluster, as this node sees them. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { DialogButton, showDialog } from '../dialog.tsx';
import { join, relativeTime } from '../format.ts';
import { ActionButton, Field, type FormValues } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { RequestError, run, useCommand } from '../node.ts';
import { showToast, withLanguages } from '../notices.tsx';
import { Await, Page } from '../page.tsx';
import { PlainTable } from '../table.tsx';
import { ServerAbilities } from './cluster_abilities.tsx';
import { backlogText, Diagram, linkState } from './cluster_diagram.tsx';
import { Drill } from './cluster_drill.tsx';
import { departureWarnings } from './cluster_move.tsx';
import { ClusterPlacement, loadOf } from './cluster_placement.tsx';
import { RouterEntries } from './cluster_router.tsx';
import { options, splitList, usePolling } from './commands.tsx';
import { DataCheck } from './data_check.tsx';
import { problemText } from './health.tsx';
import { JoinLaptop, JoinServer, type JoinToken } from './join_token.tsx';
import type { ClusterNode, ClusterStatus, Finding, PageProps } from './types.ts';

const RELOAD_MS = 5000;

function lastMerge({ self, link }: ClusterNode): string {
  if (self) return '';
  return link?.merged ? t('merged {time}', { time: relativeTime(link.merged) }) : t('no merge needed yet');
}

function addressOf({ link, addresses }: ClusterNode): string {
  return link?.address || addresses?.[0] || '';
}

function Name({ node: { name, users, abilities } }: { node: ClusterNode }): JSX.Element {
  return (
    <>
      <span class="unbroken">{name}</span>
      {users && <div class="quiet">{t('holds only {users}', { users: join(users) })}</div>}
      {abilities && <ServerAbilities abilities={abilities} />}
    </>
  );
}

/* A finding without a node is this node's own. */
function Health({ node, health }: { node: ClusterNode; health: Finding[] }): JSX.Element {
  const findings = health.filter(
    (finding) => finding.severity !== 'advice' && (finding.node ? finding.node === node.name : node.self),
  );

  // A node's version comes with its report; without one, nothing is known.
  if (!node.self && !(node.link?.connected && node.version)) return <span class="mark">{t('unknown')}</span>;
  if (!findings.length) return <span class="mark good unbroken">{t('Healthy')}</span>;
  return (
    <>
      {findings.map((finding) => (
        <div key={finding.problem}>
          <span class={finding.severity === 'error' ? 'mark bad' : 'mark'}>
            {finding.severity === 'error' ? t('Error') : t('Warning')}
          </span>{' '}
          {withLanguages(problemText(finding))}
        </div>
      ))}
    </>
  );
}

async function changeAddress({ id, name, self }: ClusterNode): Promise<void> {
  const answer = await showDialog({
    title: t('Address of {name}', { name }),
    text: self
      ? t('All other nodes will connect to this node at this address.')
      : t('This node will connect to {name} at this address. Other nodes are not affected.', { name }),
    field: { name: 'address', label: t('Host and port'), hint: t('Enter - to return to the default address.') },
    yes: t('Save'),
  });

  if (!answer?.address) return;
  await run(['cluster', 'address', '--', id, answer.address.trim()]);
  showToast(t('Saved.'));
}

async function remove({ name, id, link }: ClusterNode, soleUsers = 0): Promise<void> {
  const advice = link?.connected
    ? t(
        'This node is connected. Do this for a stolen or retired one. Stop it afterwards: mail that it accepts is no longer replicated.',
      )
    : t('Do this only if the node will not return. Its unreplicated changes are lost, and it needs a new token to rejoin.');
  const loss = plural(
    'It is the only server that holds {n} user, whose mail will be lost. Drain it first if you can.',
    'It is the only server that holds {n} users, whose mail will be lost. Drain it first if you can.',
    soleUsers,
  );
  const text = (
    <>
      {soleUsers > 0 && <strong>{loss} </strong>}
      {await departureWarnings(['cluster', 'remove', id])}
      {advice}
    </>
  );

  if (!(await showDialog({ title: t('Remove {name} permanently?', { name }), yes: t('Remove'), text }))) return;
  await run(['cluster', 'remove', '--yes', id]);
  showToast(t('{name} was removed.', { name }));
}

function Nodes({
  status,
  person,
  reload,
}: {
  status: ClusterStatus;
  person: PageProps['person'];
  reload: () => Promise<void>;
}): JSX.Element {
  const isAlone = !status.nodes.length; // a single node lists none
  const nodes = isAlone ? [{ id: person.node, name: person.node, version: person.version, self: true }] : status.nodes;

  function actions(node: ClusterNode): JSX.Element {
    return (
      <>
        {!isAlone && (
          <ActionButton work={() => changeAddress(node).then(reload)} about={node.name}>
            {t('Address…')}
          </ActionButton>
        )}
        {!node.self && (
          <ActionButton kind="danger" work={() => remove(node, loadOf(status, node)?.sole).then(reload)} about={node.name}>
            {t('Remove…')}
          </ActionButton>
        )}
      </>
    );
  }
  return (
    <>
      <Diagram nodes={nodes} />
      <PlainTable<ClusterNode>
        label={t('Nodes')}
        rows={nodes}
        rowKey={(node) => node.id}
        columns={[
          { label: t('Node'), cell: (node) => <Name node={node} /> },
          {
            label: t('State'),
            cell: (node) => (
              <div>
                {linkState(node)[1]}
                <div class="quiet unbroken">{addressOf(node)}</div>
              </div>
            ),
          },
          {
            label: t('Health'),
            cell: (node) => (
              <div>
                <Health node={node} health={status.health} />
              </div>
            ),
          },
          { label: t('Version'), cell: (node) => <span class="unbroken">{node.version ?? t('unknown')}</span> },
          {
            label: t('Backlog'),
            cell: (node) => (
              <div>
                {backlogText(node)}
                <div class="quiet">{lastMerge(node)}</div>
              </div>
            ),
          },
          { label: t('Actions'), kind: 'actions', cell: actions },
        ]}
      />
      <ClusterPlacement status={status} reload={reload} />
    </>
  );
}

function InviteFields(): JSX.Element {
  const [kind, setKind] = useState('server');

  return (
    <>
      <p>{t('A new node replicates and serves all mail. Users can keep working while one node is down.')}</p>
      <Field
        label={t('Kind of node')}
        name="kind"
        choices={[
          ['server', t('Server: serves all users')],
          ['laptop', t('Laptop: holds only the mail of some users')],
        ]}
        initial={kind}
        onInput={({ currentTarget }) => setKind(currentTarget.value)}
      />
      {kind === 'laptop' && <Field label={t('Users')} name="users" required hint={t('Separate addresses with commas.')} />}
      <Field
        label={t('Address of this node')}
        name="address"
        hint={t('Optional. Enter a host and port if other nodes cannot reach this node by its name.')}
      />
    </>
  );
}

function Invite(): JSX.Element {
  const [token, setToken] = useState<JoinToken & { isLaptop: boolean }>();

  async function invite({ kind, users = '', address }: FormValues): Promise<void> {
    const grants = splitList(users).map((user) => `--user=${user}`);

    setToken(undefined);
    if (kind === 'laptop' && !grants.length) throw new RequestError(t('Name the users whose mail the laptop may hold.'));
    const { out } = await run(['cluster', 'invite', '--json', ...grants, ...options({ address })]);

    setToken({ ...(out as JoinToken), isLaptop: kind === 'laptop' });
  }
  return (
    <>
      <DialogButton title={t('Add a node')} button={t('Create a join token')} send={invite} kind="main">
        <InviteFields />
      </DialogButton>
      {token && (token.isLaptop ? <JoinLaptop token={token} /> : <JoinServer token={token} />)}
    </>
  );
}

export function Cluster({ person }: PageProps): JSX.Element {
  const status = useCommand<ClusterStatus>('cluster', 'status', '--verbose');
  const [, , reload] = status;

  usePolling(reload, RELOAD_MS);
  return (
    <Page
      title={t('Servers')}
      lead={t('Every node stores, accepts and serves mail. Changes made during a partition are merged afterwards.')}
    >
      <Invite />
      <Await of={status}>{(loaded) => <Nodes status={loaded} person={person} reload={reload} />}</Await>
      <RouterEntries />
    </Page>
  );
}

export function Checks({ person }: PageProps): JSX.Element {
  return (
    <Page title={t('Checks')}>
      <DataCheck node={person.node} />
      <Drill />
    </Page>
  );
}
