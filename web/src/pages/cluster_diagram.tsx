/* The diagram of the cluster: this node, with a line to each peer.  On a phone, the peers are below it. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { join, relativeTime, size } from '../format.ts';
import { plural, t } from '../i18n.ts';
import type { ClusterNode } from './types.ts';

type Point = [x: number, y: number];

interface Layout {
  width: number;
  height: number;
  self: Point;
  others: Point[];
  lines: string[]; // SVG paths
}

const BOX = { width: 270, height: 88 };
const GAP = 24;
const NARROW = '(max-width: 45rem)';

export function linkState({ self, link }: ClusterNode): [cssClass: string, text: string] {
  if (self) return ['self', t('this node')];
  if (!link) return ['off', t('never seen')];
  if (link.connected) return ['on', t('connected')];
  return ['off', link.heard ? t('offline, last seen {time}', { time: relativeTime(link.heard) }) : t('offline')];
}

/* Describes the replication backlog in both directions. */
export function backlogText({ self, link, in_step: isInStep }: ClusterNode): string {
  if (self || !link) return '';
  const { incoming_messages: incoming, behind_changes: outgoing } = link;
  const backlog = [
    incoming &&
      plural('{n} message ({size}) to receive', '{n} messages ({size}) to receive', incoming, {
        size: size(link.incoming_octets),
      }),
    outgoing && plural('{n} change to send', '{n} changes to send', outgoing),
  ].filter((text) => typeof text === 'string');

  if (backlog.length > 0) return join(backlog);
  if (!link.connected) return t('no known backlog');
  return isInStep ? t('in sync') : t('not in sync');
}

function useNarrow(): boolean {
  const [isNarrow, setNarrow] = useState(() => matchMedia(NARROW).matches);

  useEffect(() => {
    const media = matchMedia(NARROW);
    const update = (): void => setNarrow(media.matches);
    media.addEventListener('change', update);
    return () => media.removeEventListener('change', update);
  }, []);
  return isNarrow;
}

function arrange(n: number, narrow: boolean): Layout {
  const step = BOX.height + GAP;
  const middle = BOX.height / 2;

  if (narrow) {
    const others = Array.from({ length: n }, (_, i): Point => [40, (i + 1) * step]);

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
  const others = Array.from({ length: n }, (_, i): Point => [right, i * step]);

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

function Box({ node, at = [0, 0] }: { node: ClusterNode; at?: Point }): JSX.Element {
  const [kind, state] = linkState(node);

  return (
    <g class={`node ${kind}`} transform={`translate(${at.join(' ')})`}>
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

export function Diagram({ nodes }: { nodes: ClusterNode[] }): JSX.Element {
  const self = nodes.find((node) => node.self);
  const others = nodes.filter((node) => !node.self);
  const layout = arrange(others.length, useNarrow());
  const label = plural(
    '{n} node; the table below has the same information',
    '{n} nodes; the table below has the same information',
    nodes.length,
  );

  return (
    <svg
      class="cluster"
      viewBox={`-2 -2 ${layout.width + 4} ${layout.height + 4}`}
      style={{ maxWidth: `${layout.width}px` }}
      role="img"
      aria-label={label}
    >
      {others.map((node, i) => (
        <path key={node.id} class={`link ${linkState(node)[0]}`} d={layout.lines[i]} />
      ))}
      {self && <Box node={self} at={layout.self} />}
      {others.map((node, i) => (
        <Box key={node.id} node={node} at={layout.others[i]} />
      ))}
    </svg>
  );
}
