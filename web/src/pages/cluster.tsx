/* The nodes of the cluster, as this node sees them. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { showDialog } from '../dialog.tsx';
import { relativeTime } from '../format.ts';
import { ActionButton, Copyable } from '../forms.tsx';
import { t } from '../i18n.ts';
import { type CommandResult, run, useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Page, Section } from '../page.tsx';
import { backlogText, Diagram, linkState } from './cluster_diagram.tsx';
import type { ClusterNode, ClusterStatus, PageProps } from './types.ts';

const RELOAD_MS = 5000;

function lastMerge({ self, link }: ClusterNode): string {
  if (self) return '';
  return link?.merged ? t('merged {time}', { time: relativeTime(link.merged) }) : t('no merge needed yet');
}

function Table({ nodes, remove }: { nodes: ClusterNode[]; remove: (node: ClusterNode) => Promise<void> }): JSX.Element {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll it
    <section class="wide" aria-label={t('Nodes')} tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th>{t('Node')}</th>
            <th>{t('State')}</th>
            <th>{t('Backlog')}</th>
            <th>{t('Last merge')}</th>
            <td />
          </tr>
        </thead>
        <tbody>
          {nodes.map((node) => (
            <tr key={node.id}>
              <th scope="row">{node.name}</th>
              <td>{linkState(node)[1]}</td>
              <td>{backlogText(node)}</td>
              <td>{lastMerge(node)}</td>
              <td>
                {!node.self && !node.link?.connected && (
                  <ActionButton kind="danger" work={() => remove(node)} about={node.name}>
                    {t('Remove…')}
                  </ActionButton>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Invite(): JSX.Element {
  const [invitation, setInvitation] = useState<CommandResult>();

  return (
    <Section
      title={t('Add a node')}
      lead={t('A new node replicates and serves all mail. Users can keep working while one node is down.')}
    >
      {invitation && (
        <div class="card good" role="status">
          <p>{t('This token lets one node join, and is valid for an hour. Enter it when you set up the new node.')}</p>
          <Copyable text={invitation.said.trim()} label={t('the token')} secret />
        </div>
      )}
      <ActionButton work={async () => setInvitation(await run(['cluster', 'invite']))}>{t('Create a join token')}</ActionButton>
    </Section>
  );
}

export function Cluster({ person }: PageProps): JSX.Element {
  const status = useCommand<ClusterStatus>('cluster', 'status');
  const [, , reload] = status;

  useEffect(() => {
    const timer = setInterval(() => document.hidden || reload(), RELOAD_MS);
    return () => clearInterval(timer);
  }, [reload]);

  async function remove({ name, id }: ClusterNode): Promise<void> {
    const text = t(
      'Do this only if the node will not return. Its unreplicated changes are lost, and it needs a new token to rejoin.',
    );

    if (!(await showDialog({ title: t('Remove {name} permanently?', { name }), yes: t('Remove'), text }))) return;
    await run(['cluster', 'remove', id]);
    await reload();
    showToast(t('{name} was removed.', { name }));
  }
  return (
    <Page
      title={t('Nodes')}
      lead={t('Every node stores, accepts and serves mail. Changes made during a partition are merged afterwards.')}
    >
      <Await of={status}>
        {({ nodes: members, trouble }) => {
          const nodes = members.length ? members : [{ id: person.node, name: person.node, self: true }]; // a single node lists none
          const errors = [trouble, ...members.map((node) => node.trouble)].filter(Boolean);

          return (
            <>
              {errors.map((text) => (
                <ErrorMessage key={text}>{text}</ErrorMessage>
              ))}
              <Diagram nodes={nodes} />
              <Table nodes={nodes} remove={remove} />
            </>
          );
        }}
      </Await>
      <Invite />
    </Page>
  );
}
