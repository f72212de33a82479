/* The cluster's settings: each value and its origin on every node, and the log of changes. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { showDialog, showModal } from '../dialog.tsx';
import { date } from '../format.ts';
import { ActionButton, Field, Form, type FormValues } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';
import { LocalTable } from '../table.tsx';
import { type Tab, Tabs } from '../tabs.tsx';
import { ExpiryFields, expiryText, typedExpiry } from './settings_expiry.tsx';
import { type Described, type Topic, topics } from './settings_keys.ts';
import { amountOf, itemsOf, unitsOf, withUnit } from './settings_units.ts';
import type { PageProps } from './types.ts';

type Origin = 'default' | 'cluster' | 'node' | 'file';

interface OnNode {
  node: string;
  id: string;
  value: string;
  origin: Origin;
  stored: string | null; // for this node alone
  skipped: string | null;
  reported: boolean;
}

/* An entry of `config list`. */
interface Setting {
  key: string;
  value: string;
  default: string;
  cluster: string | null;
  scope: 'file' | 'command' | 'browser';
  list: boolean;
  nodes: OnNode[];
}

/* An entry of `config log`. */
interface Change {
  time: string;
  key: string;
  value: string | null;
  was: string | null;
  for: string | null;
  node: string;
  user: string | null;
  lost: boolean;
}

interface SettingProps {
  setting: Setting;
  about: Described;
}

const CHANGES_SHOWN = 50;

function valueText(value: string, about?: Described): string {
  const choice = about?.choices?.find(([name]) => name === value.toLowerCase());

  if (choice) return choice[1];
  if (about?.key === 'expire') return expiryText(value);
  if (about?.off === value.toLowerCase()) return t('setting|Off');
  if (about?.count && /^\d+$/.test(value)) return about.count(Number(value));
  const items = value.startsWith('{') ? itemsOf(value) : [value];

  return items.map((item) => (about?.measure ? withUnit(item, about.measure) : item)).join(', ') || t('setting|none');
}

function originText(origin: Origin): string {
  return {
    default: t('setting|default'),
    cluster: t('set for all nodes'),
    node: t('set for this node'),
    file: t('overridden by its file'),
  }[origin];
}

/* Runs `config set` or `config unset`; asks first if mail would be removed sooner.  False: the user has cancelled. */
async function store(verb: 'set' | 'unset', words: string[], node: string): Promise<boolean> {
  const command = ['config', verb, ...(node ? [`--node=${node}`] : [])];
  const trial = await run([...command, '--dry-run', '--json', '--', ...words]);
  const { shorter, messages } = trial.out as { shorter: boolean; messages: number };
  const question = {
    title: t('Remove mail sooner?'),
    text: plural(
      'This applies to all users. {n} message is older than the new time, and will be removed.',
      'This applies to all users. {n} messages are older than the new time, and will be removed.',
      messages,
    ),
    yes: t('Shorten the time'),
  };

  if (shorter && !(await showDialog(question))) return false;
  await run([...command, '--yes', '--', ...words]);
  return true;
}

function ValueFields({
  setting,
  about: { choices, measure, off },
  value: stored,
}: SettingProps & { value: string }): JSX.Element {
  const value = off === stored.toLowerCase() ? '' : stored;
  const field = {
    label: t('Value'),
    name: 'value',
    autocomplete: 'off',
    autofocus: true,
    placeholder: off && t('setting|Off'),
  };
  const listed = choices?.find(([name]) => name === value.toLowerCase());

  if (setting.key === 'expire') return <ExpiryFields value={value} />;
  if (setting.list) return <Field {...field} lines={4} initial={itemsOf(value).join('\n')} />;
  if (choices)
    return <Field {...field} initial={listed?.[0] ?? value} choices={listed ? choices : [[value, value], ...choices]} />;
  if (!measure) return <Field {...field} initial={value} required={!off} />;
  const [n = value, unit] = amountOf(value, measure) ?? [];

  return (
    <div class="beside">
      <Field {...field} initial={String(n)} required={!off} />
      {(unit || !/^\d+$/.test(value)) && (
        <Field
          label={t('Unit')}
          name="unit"
          initial={unit?.suffix}
          choices={unitsOf(measure).map(({ suffix, label }) => [suffix, label])}
        />
      )}
    </div>
  );
}

/* A value such as "never" or "25 MB" needs no unit. */
function typedValue({ key, off }: Described, values: FormValues): string {
  const { value = '', unit = '' } = values;

  if (key === 'expire') return typedExpiry(values);
  if (off && ['', off].includes(value.trim())) return off;
  return /^\d+$/.test(value.trim()) ? value.trim() + unit : value;
}

function Editor({ setting, about, close }: SettingProps & { close: (isChanged?: boolean) => void }): JSX.Element {
  const [node, setNode] = useState('');
  const own = node ? (setting.nodes.find(({ id }) => id === node)?.stored ?? null) : setting.cluster;
  const inherited = (node ? setting.cluster : null) ?? setting.default;
  const value = own ?? inherited;

  async function change(verb: 'set' | 'unset', ...words: string[]): Promise<void> {
    if (await store(verb, [setting.key, ...words], node)) close(true);
  }
  return (
    <Form
      send={(values: FormValues) => change('set', typedValue(about, values))}
      button={t('Save')}
      cancel={() => close()}
      keep
    >
      <p>{about.text}</p>
      {setting.nodes.length > 1 && (
        <Field
          label={t('Applies to')}
          initial={node}
          choices={[['', t('All nodes')], ...setting.nodes.map(({ id, node: name }) => [id, name] as const)]}
          onInput={(event) => setNode(event.currentTarget.value)}
        />
      )}
      <ValueFields key={node} setting={setting} about={about} value={value} />
      <p class="quiet">
        {t('Default: {value}', { value: valueText(setting.default, about) })}
        <br />
        <code>{setting.key}</code>
      </p>
      {own !== null && (
        <ActionButton work={() => change('unset')}>
          {t('Reset to {value}', { value: valueText(inherited, about) })}
        </ActionButton>
      )}
    </Form>
  );
}

/* The nodes on which the cluster's value is not in force. */
function Exceptions({ setting, about }: SettingProps): JSX.Element {
  return (
    <>
      {setting.nodes.map(({ id, node, value, origin, skipped }) => (
        <div key={id}>
          {(origin === 'node' || origin === 'file') && (
            <>
              {`${node}: `}
              <strong>{valueText(value, about)}</strong> <span class="mark bad">{originText(origin)}</span>
            </>
          )}
          {skipped !== null && <div>{t('{node} cannot use the stored value, and skips it.', { node })}</div>}
        </div>
      ))}
    </>
  );
}

function SettingRow({ setting, about, reload }: SettingProps & { reload: () => Promise<unknown> }): JSX.Element {
  async function edit(): Promise<void> {
    const render = (close: (isChanged?: boolean) => void): JSX.Element => (
      <Editor setting={setting} about={about} close={close} />
    );

    if (!(await showModal<boolean>({ title: about.label, render }))) return;
    await reload();
    showToast(t('The setting is saved.'));
  }
  return (
    <Row
      title={`${about.label}: ${valueText(setting.cluster ?? setting.default, about)}`}
      mark={originText(setting.cluster === null ? 'default' : 'cluster')}
      note={
        <>
          <div>
            {about.text} {setting.cluster !== null && t('Default: {value}', { value: valueText(setting.default, about) })}
          </div>
          {setting.scope !== 'browser' && (
            <div>
              {t('For security, this can be changed only on a node itself.')} <code>{setting.key}</code>
            </div>
          )}
          <Exceptions setting={setting} about={about} />
        </>
      }
    >
      {setting.scope === 'browser' && (
        <button type="button" aria-label={`${t('Change')}: ${about.label}`} onClick={edit}>
          {t('Change')}
        </button>
      )}
    </Row>
  );
}

function TopicSection({ topic, all, reload }: { topic: Topic; all: Setting[]; reload: () => Promise<unknown> }): JSX.Element {
  return (
    <Rows label={topic.title}>
      {topic.keys.flatMap((about) =>
        all
          .filter(({ key }) => key === about.key)
          .map((setting) => <SettingRow key={setting.key} setting={setting} about={about} reload={reload} />),
      )}
    </Rows>
  );
}

/* What describes a machine: shown as its file has it. */
function Files({ all }: { all: Setting[] }): JSX.Element {
  const inFile = all.filter(({ scope }) => scope === 'file');

  return (
    <Section title={t('Set on each node')} lead={t('Names, ports and paths are in the configuration file of each node.')}>
      {all[0]?.nodes.map(({ id, node, reported }) => (
        <details key={id}>
          <summary>{node}</summary>
          <Rows label={node} none={t('This node has not reported its settings.')}>
            {(reported ? inFile : []).flatMap(({ key, nodes }) =>
              nodes
                .filter((there) => there.id === id)
                .map(({ value, origin }) => (
                  <Row key={key} title={key} note={valueText(value)} mark={origin === 'default' && originText(origin)} />
                )),
            )}
          </Rows>
        </details>
      ))}
    </Section>
  );
}

function Changes(): JSX.Element {
  const described = topics().flatMap(({ keys }) => keys);
  const aboutOf = (key: string): Described | undefined => described.find((about) => about.key === key);
  const newValue = ({ key, value, was, for: node, lost }: Change): JSX.Element => (
    <>
      {value === null ? t('setting|reset') : valueText(value, aboutOf(key))} {node && `(${t('only for {node}', { node })})`}
      {lost && <span class="mark bad">{t('lost to a change on another node')}</span>}
      {was !== null && <div class="quiet">{t('before: {value}', { value: valueText(was, aboutOf(key)) })}</div>}
    </>
  );

  return (
    <Await of={useCommand<Change[]>('config', 'log', `-n=${CHANGES_SHOWN}`)}>
      {(changes) => (
        <LocalTable
          label={t('Recent changes')}
          empty={t('No setting has been changed yet.')}
          rows={changes.map((change) => ({ ...change, label: aboutOf(change.key)?.label ?? change.key }))}
          columns={[
            { label: t('Name'), cell: ({ label }) => label },
            { label: t('Value'), cell: newValue },
            { label: t('User'), cell: ({ user, node }) => user ?? node },
            { label: t('Time'), kind: 'time', cell: ({ time }) => date(time) },
          ]}
        />
      )}
    </Await>
  );
}

/* "#settings/spam" is a tab, and "#settings/spam.greylist" the same with that setting first. */
export function Settings({ rest: [asked] }: PageProps): JSX.Element {
  const settings = useCommand<Setting[]>('config', 'list');
  const [, , reload] = settings;
  const isAsked = ({ key }: Described): number => Number(key === asked);
  const sorted = topics().map((topic) => ({ ...topic, keys: topic.keys.toSorted((a, b) => isAsked(b) - isAsked(a)) }));

  return (
    <Page title={t('Settings')} lead={t('Changes take effect on all nodes at once. A node’s own file overrides them.')}>
      <Await of={settings}>
        {(all) => (
          <Tabs
            path={['settings']}
            current={sorted.find(({ keys }) => keys.some(isAsked))?.name ?? asked}
            tabs={[
              ...sorted.map(
                (topic): Tab => [topic.name, topic.title, <TopicSection topic={topic} all={all} reload={reload} />],
              ),
              ['files', t('Set on each node'), <Files all={all} />],
              ['changes', t('Recent changes'), <Changes />],
            ]}
          />
        )}
      </Await>
    </Page>
  );
}
