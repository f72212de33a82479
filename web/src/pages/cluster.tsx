/* The nodes of the cluster, as this node sees them. */
import { useEffect, useState } from 'preact/hooks';
import { showDialog } from '../dialog.tsx';
import { join, relativeTime, size } from '../format.ts';
import { ActionButton, Copyable } from '../forms.tsx';
import { plural } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Page, Section } from '../page.tsx';

/* A standalone node lists no nodes, not even itself. */
const alone = (name) => [{ id: name, name, self: true }];

/* Returns the state of the link to a node: [CSS class, text]. */
export function linkState({ self, link }) {
  if (self) return ['self', 'this node'];
  if (!link) return ['off', 'never seen'];
  if (!link.connected) return ['off', link.heard ? `offline, last seen ${relativeTime(link.heard)}` : 'offline'];
  return ['on', 'connected'];
}

/* Describes the replication backlog in both directions. */
export function backlogText({ self, link }) {
  if (self || !link) return '';
  const lacks = [
    link.incoming_messages &&
      `${plural('{n} message', '{n} messages', link.incoming_messages)} (${size(link.incoming_octets)}) to receive`,
    link.behind_changes && `${plural('{n} change', '{n} changes', link.behind_changes)} to send`,
  ].filter(Boolean);

  return join(lacks) || (link.connected ? 'in sync' : 'no known backlog');
}

function lastMerge({ self, link }) {
  if (self) return '';
  return link?.merged ? `merged ${relativeTime(link.merged)}` : 'no merge needed yet';
}

/* The diagram: this node, with a line to each peer.  On a phone, the peers are below it. ---------------------------- */

const BOX = { width: 270, height: 88 };
const GAP = 24;
const NARROW = '(max-width: 45rem)';

function useNarrow() {
  const [narrow, setNarrow] = useState(() => matchMedia(NARROW).matches);

  useEffect(() => {
    const media = matchMedia(NARROW);
    const look = () => setNarrow(media.matches);
    media.addEventListener('change', look);
    return () => media.removeEventListener('change', look);
  }, []);
  return narrow;
}

/* Returns the layout: { width, height, self: [x, y], others: [[x, y]…], lines: [SVG path…] } */
function arrange(n, narrow) {
  const step = BOX.height + GAP;
  const middle = BOX.height / 2;

  if (narrow) {
    const others = Array.from({ length: n }, (_, i) => [40, (i + 1) * step]);

    return {
      width: 40 + BOX.width,
      height: (n + 1) * step - GAP,
      self: [0, 0],
      others,
      lines: others.map(([x, y]) => `M20 ${BOX.height}V${y + middle - 12}Q20 ${y + middle} ${x} ${y + middle}`),
    };
  }
  const right = BOX.width + 180;
  const height = Math.max(n, 1) * step - GAP;
  const top = (height - BOX.height) / 2;
  const others = Array.from({ length: n }, (_, i) => [right, i * step]);

  return {
    width: right + BOX.width,
    height,
    self: [0, top],
    others,
    lines: others.map(
      ([x, y]) => `M${BOX.width} ${top + middle}C${x - 80} ${top + middle} ${BOX.width + 80} ${y + middle} ${x} ${y + middle}`,
    ),
  };
}

function Box({ node, place: [x, y] }) {
  const [kind, state] = linkState(node);

  return (
    <g class={`node ${kind}`} transform={`translate(${x} ${y})`}>
      <rect width={BOX.width} height={BOX.height} rx="12" />
      <text x="16" y="28" class="name">
        {node.name}
      </text>
      <text x="16" y="50">
        {state}
      </text>
      <text x="16" y="71">
        {backlogText(node)}
      </text>
    </g>
  );
}

function Picture({ nodes }) {
  const self = nodes.find((node) => node.self);
  const others = nodes.filter((node) => !node.self);
  const places = arrange(others.length, useNarrow());

  return (
    <svg
      class="cluster"
      viewBox={`-2 -2 ${places.width + 4} ${places.height + 4}`}
      style={{ maxWidth: `${places.width}px` }}
      role="img"
      aria-label={`${plural('{n} node', '{n} nodes', nodes.length)}; the table below has the same information`}
    >
      {others.map((node, i) => (
        <path key={node.id} class={`link ${linkState(node)[0]}`} d={places.lines[i]} />
      ))}
      <Box node={self} place={places.self} />
      {others.map((node, i) => (
        <Box key={node.id} node={node} place={places.others[i]} />
      ))}
    </svg>
  );
}

/* The table. -------------------------------------------------------------------------------------------------------- */

function Table({ nodes, remove }) {
  return (
    <div class="wide" role="region" aria-label="Nodes" tabindex="0">
      <table>
        <thead>
          <tr>
            <th>Node</th>
            <th>State</th>
            <th>Backlog</th>
            <th>Last merge</th>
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
                    Remove…
                  </ActionButton>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Invite() {
  const [made, setMade] = useState();

  return (
    <Section
      title="Add a node"
      lead="A new node replicates and serves all mail. Users can keep working while one node is down."
    >
      {made && (
        <div class="card good" role="status">
          <p>This token lets one node join, and is valid for an hour:</p>
          <Copyable text={made.said.trim()} label="the token" secret />
          <pre>{made.errors.trim()}</pre>
        </div>
      )}
      <ActionButton work={async () => setMade(await run(['cluster', 'invite']))}>Create a join token</ActionButton>
    </Section>
  );
}

const AGAIN_MS = 5000;

export function Cluster({ person }) {
  const status = useCommand('cluster', 'status');
  const again = status[2];

  useEffect(() => {
    const timer = setInterval(() => document.hidden || again(), AGAIN_MS);
    return () => clearInterval(timer);
  }, [again]);
  async function remove({ name, id }) {
    const yes = await showDialog({
      title: `Remove ${name} permanently?`,
      yes: 'Remove',
      text: 'Do this only if the node will not return. Its unreplicated changes are lost, and it needs a new token to rejoin.',
    });

    if (!yes) return;
    await run(['cluster', 'remove', id]);
    await again();
    showToast(`${name} was removed.`);
  }
  return (
    <Page
      title="Nodes"
      lead="Every node stores, accepts and serves mail. Changes made during a partition are merged afterwards."
    >
      <Await of={status}>
        {({ nodes, trouble }) => (
          <>
            {[trouble, ...nodes.map((node) => node.trouble)].filter(Boolean).map((text) => (
              <ErrorMessage key={text}>{text}</ErrorMessage>
            ))}
            <Picture nodes={nodes.length ? nodes : alone(person.node)} />
            <Table nodes={nodes.length ? nodes : alone(person.node)} remove={remove} />
          </>
        )}
      </Await>
      <Invite />
    </Page>
  );
}
