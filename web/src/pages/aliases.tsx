/* The alias list. */
import type { JSX } from 'preact';

import { DialogButton, showDialog } from '../dialog.tsx';
import { asciiDomain } from '../format.ts';
import { ActionButton, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { RequestError, read, run } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Page, pageUrl, Time } from '../page.tsx';
import { Table, useCommandTable } from '../table.tsx';
import { someOf } from './members.tsx';
import type { Alias, PageProps } from './types.ts';

/* Addresses are separated by blanks, commas or semicolons.  A URL may contain the last two, so it ends only at a blank. */
function splitTargets(text: string): string[] {
  if (/^\s*:(refuse|fail):/i.test(text)) return [text.trim()];
  return (text.match(/https?:\/\/\S+|[^\s,;]+/gi) ?? []).map((target) => target.replace(/[,;]$/, ''));
}

/* Returns the host of a target that is a URL; its path may be a secret. */
function hostOf(target: string): string | undefined {
  return /^https:\/\/([^/?#]+)/.exec(target)?.[1];
}

/* Catch-alls, webhooks and refusals are only on the page Aliases. */
export function isGroup({ name, group, targets }: Alias): boolean {
  return group && !name.includes('*') && !targets.some((target) => /^(https?)?:|,/.test(target));
}

export function aliasUrl(alias: Alias): string {
  return pageUrl(isGroup(alias) ? 'groups' : 'aliases', alias.name);
}

export function targetNames({ targets }: Alias): string[] {
  return targets.map((target) => hostOf(target) ?? target);
}

/* The commands that create an alias would change who gets the mail of an existing one. */
export async function refuseExistingAlias(address: string): Promise<void> {
  const typed = address.trim();
  const domainOf = (domain: string): string => (typed.includes('@') ? `@${asciiDomain(domain.slice(1))}` : '');
  const normal = (text: string): string =>
    text
      .normalize()
      .toLowerCase()
      .replace(/@[^@]*$/, domainOf);

  if ((await read<Alias[]>(['alias', 'list'])).some(({ name }) => normal(name) === normal(typed)))
    throw new RequestError(t('{address} exists already.', { address }));
}

export async function removeAlias(alias: Alias, onRemoved: () => unknown): Promise<void> {
  const { name } = alias;
  const text = t('Mail for this address will be rejected, and will no longer reach {recipients}.', {
    recipients: someOf(targetNames(alias)),
  });

  if (!(await showDialog({ title: t('Remove {name}?', { name }), yes: t('Remove'), text }))) return;
  await run(['alias', 'remove', name]);
  await onRemoved();
  showToast(t('{name} was removed.', { name }));
}

function Targets(alias: Alias): JSX.Element {
  const { targets } = alias;

  if (isGroup(alias)) return <a href={aliasUrl(alias)}>{someOf(targets)}</a>;
  return (
    <ul>
      {targets.map((target) => {
        const name = hostOf(target);

        return <li key={target}>{name ? <a href={pageUrl('webhooks')}>{t('Webhook: {name}', { name })}</a> : target}</li>;
      })}
    </ul>
  );
}

export function Aliases({ rest: [search] }: PageProps): JSX.Element {
  const aliases = useCommandTable<Alias>(['alias', 'list'], 'name', search);
  const { reload } = aliases;

  async function add({ address = '', targets = '' }: FormValues): Promise<void> {
    await run(['alias', 'add', address.trim(), ...splitTargets(targets)]);
    await reload();
    showToast(t('Alias {address} saved.', { address }));
  }
  return (
    <Page
      title={t('Aliases')}
      lead={t('All addresses that have no mailbox of their own: further addresses of people, groups, forwards and catch-alls.')}
    >
      <DialogButton title={t('Add an alias')} button={t('Add')} send={add} kind="main">
        <Field
          label={t('Address')}
          name="address"
          required
          autocomplete="off"
          hint={t('*@example.org is a catch-all: it receives mail for all unknown addresses in the domain.')}
        />
        <Field
          label={t('Recipients')}
          name="targets"
          lines={2}
          required
          hint={t(
            'Addresses, or HTTPS URLs that receive each message as a webhook. If the alias already exists, they are added to it.',
          )}
        />
      </DialogButton>
      <Table
        of={aliases}
        label={t('Aliases')}
        empty={t('No aliases yet.')}
        rowKey={({ name }) => name}
        columns={[
          { label: t('Alias'), sort: 'name', cell: ({ name }) => <span class="unbroken">{name}</span> },
          { label: t('Recipients'), sort: 'target', cell: (alias) => <Targets {...alias} /> },
          { label: t('Created'), sort: '-created', kind: 'time', cell: ({ created }) => <Time of={created} /> },
          {
            label: t('Actions'),
            kind: 'actions',
            cell: (alias) => (
              <ActionButton work={() => removeAlias(alias, reload)} about={alias.name}>
                {t('Remove')}
              </ActionButton>
            ),
          },
        ]}
      />
    </Page>
  );
}
