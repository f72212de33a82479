/* What the router of an office needs, so that clients there reach their server while the Internet connection is down. */
import type { JSX } from 'preact';

import { Copyable } from '../forms.tsx';
import { t } from '../i18n.ts';
import { useCommand } from '../node.ts';
import { Section } from '../page.tsx';
import { usePolling } from './commands.tsx';
import { Fact, Facts } from './facts.tsx';

const RELOAD_MS = 10_000;

/* As in admin/health/office_name.h. */
interface RouterEntry {
  node: string;
  name: string;
  address: string;
  dnsmasq: string[];
  state: 'right' | 'missing' | 'partial' | 'wrong' | 'unknown';
  found: string | null;
  certified: boolean;
}

function State({ entry: { state, found } }: { entry: RouterEntry }): JSX.Element {
  const marks: Record<string, [kind: string, mark: string, note: string]> = {
    right: ['good', t('correct'), ''],
    missing: ['warn', t('missing'), ''],
    partial: ['warn', t('incomplete'), t('The router still passes some lookups of this name to the Internet.')],
    wrong: ['bad', t('out of date'), t('The router answers with {address}.', { address: found ?? '' })],
  };
  const [kind, mark, note] = marks[state] ?? ['', t('unknown'), ''];

  return (
    <span role="status">
      <span class={`mark ${kind}`}>{mark}</span>
      {note}
    </span>
  );
}

function Entry({ entry }: { entry: RouterEntry }): JSX.Element {
  const { node, name, address, dnsmasq, certified } = entry;

  return (
    <Section
      title={t('Router entry for {node}', { node })}
      lead={t(
        'With this DNS host entry in its router, the office can use mail while its Internet connection is down. Also give the server a fixed DHCP lease, so that it keeps this address.',
      )}
    >
      {!certified && (
        <p class="card">
          {t('This server has no trusted certificate for {name} yet. Wait for it, or mail clients will show a warning.', {
            name,
          })}
        </p>
      )}
      <Facts>
        <Fact label={t('State')} value={<State entry={entry} />} />
        <Fact label={t('Name')} value={<Copyable text={name} label={name} />} />
        <Fact label={t('IP address')} value={<Copyable text={address} label={address} />} />
        <Fact label={t('Lines for dnsmasq')} value={dnsmasq.map((line) => <Copyable key={line} text={line} label={line} />)} />
      </Facts>
    </Section>
  );
}

/* Most sites have no such server, and see nothing.  The list of nodes above reports a node that does not answer. */
export function RouterEntries(): JSX.Element {
  const [status, , reload] = useCommand<{ router_entries?: RouterEntry[] }>('status');

  usePolling(reload, RELOAD_MS);
  return (
    <>
      {status?.router_entries?.map((entry) => (
        <Entry key={entry.node} entry={entry} />
      ))}
    </>
  );
}
