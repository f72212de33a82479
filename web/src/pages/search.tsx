/* The results of the console's search box: people, addresses, messages, settings and pages. */
import type { JSX } from 'preact';

import { date, fold } from '../format.ts';
import { t } from '../i18n.ts';
import { useCommand } from '../node.ts';
import { nodePhrase } from '../node_texts.ts';
import { Await, Page, pageUrl, Row, Rows, Section } from '../page.tsx';
import type { TraceResult } from '../trace.tsx';
import { aliasUrl, targetNames } from './aliases.tsx';
import { someOf } from './members.tsx';
import { topics } from './settings_keys.ts';
import type { Alias, User } from './types.ts';
import { userUrl } from './users.tsx';

const SHOWN_MAX = 6; // of each kind
const ASKED_MAX = 100; // a message has several entries in the trace

export interface Hit {
  title: string;
  href: string;
  note?: string | null;
}

function Hits({ title, hits }: { title: string; hits: Hit[] }): JSX.Element {
  return (
    <>
      <Rows label={title} none={t('Nothing was found.')}>
        {hits.slice(0, SHOWN_MAX).map((hit, i) => (
          <Row key={i} {...hit} />
        ))}
      </Rows>
      {hits.length > SHOWN_MAX && <p class="quiet">{t('There are more results. Narrow the search to see them.')}</p>}
    </>
  );
}

/* Each kind is loaded by itself, because the trace waits for other nodes. */
function Found<T>({ title, argv, hits }: { title: string; argv: string[]; hits: (result: T) => Hit[] }): JSX.Element {
  return (
    <Section title={title}>
      <Await of={useCommand<T>(...argv, `-n=${ASKED_MAX}`)}>{(result) => <Hits title={title} hits={hits(result)} />}</Await>
    </Section>
  );
}

function userHit(user: User): Hit {
  return { title: user.name, href: userUrl(user), note: user.full_name };
}

function aliasHit(alias: Alias): Hit {
  return { title: alias.name, href: aliasUrl(alias), note: someOf(targetNames(alias)) };
}

function traceHits({ entries, unreached }: TraceResult, text: string): Hit[] {
  const href = pageUrl('trace', text);
  const messages = [...new Map(entries.map((entry) => [entry.message_id || entry.id, entry])).values()];

  return [
    ...unreached.map(({ node, reason }) => ({
      href,
      title: t('Entries of {node} are missing: {reason}.', { node, reason: nodePhrase(reason) }),
    })),
    ...messages.map(({ subject, from, sender, recipient, time }) => ({
      href,
      title: subject || t('No subject'),
      note: `${date(time)} · ${from || sender} → ${recipient}`,
    })),
  ];
}

export function SearchResults({ text, pages }: { text: string; pages: Hit[] }): JSX.Element {
  const search = `--search=${text}`;
  const settings = topics().flatMap(({ keys }) =>
    keys.map(({ key, label, text: note }) => ({ title: label, href: pageUrl('settings', key), note })),
  );
  const matches = (hit: Hit): boolean =>
    text.split(/\s+/).every((word) => fold(Object.values(hit).join(' ')).includes(fold(word)));

  return (
    <Page title={t('Results for “{text}”', { text })}>
      <div class="results">
        <Found<User[]> title={t('People')} argv={['user', 'list', search]} hits={(users) => users.map(userHit)} />
        <Found<Alias[]>
          title={t('Groups and aliases')}
          argv={['alias', 'list', search]}
          hits={(aliases) => aliases.map(aliasHit)}
        />
        <Found<TraceResult> title={t('Messages')} argv={['trace', search]} hits={(result) => traceHits(result, text)} />
        <Section title={t('Settings')}>
          <Hits title={t('Settings')} hits={[...pages, ...settings].filter(matches)} />
        </Section>
      </div>
    </Page>
  );
}
