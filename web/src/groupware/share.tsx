/* The dialog that shares a calendar or an address book with colleagues and groups, and publishes a calendar's links. */
import { X } from 'lucide-static';
import type { JSX } from 'preact';
import { useCallback, useState } from 'preact/hooks';

import { showDialog, showModal } from '../dialog.tsx';
import { failoverOrigin } from '../failover.ts';
import { ActionButton, Copyable, useWork } from '../forms.tsx';
import { t } from '../i18n.ts';
import { Avatar, IconButton } from '../icon.tsx';
import { distinct } from '../mail/compose/addresses.ts';
import { loadColleagues, searchColleagues } from '../mail/contacts.ts';
import { isSameAddress } from '../mail/identities.ts';
import { ColleagueField } from '../mail/sharing/colleague_field.tsx';
import { findColleague, type Principal } from '../mail/sharing/principals.ts';
import { me, useQuery } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { addressBooks, type Collection, calendars, noteChange, withoutMailto } from './collections.ts';
import { escapeXml, find, findAll, send, textOf, xml } from './dav.ts';

type Access = 'read' | 'read-write' | 'no-access';

async function setAccess({ href }: Collection, address: string, access: Access): Promise<void> {
  const sharee = `<d:href>mailto:${escapeXml(address)}</d:href><d:share-access><d:${access}/></d:share-access>`;

  await send('POST', href, xml('d:share-resource', `<d:sharee>${sharee}</d:sharee>`), {
    'Content-Type': 'application/davsharing+xml',
  });
  await noteChange(href);
}

function accessesOf({ element }: Collection): Map<string, Access> {
  return new Map(
    findAll(element, 'd:sharee').map((one) => [
      withoutMailto(textOf(one, 'd:href')),
      find(one, 'd:read-write') ? 'read-write' : 'read',
    ]),
  );
}

interface AccessSelectProps {
  access: Access;
  label: string;
  mayBeNone?: boolean;
  onChange: (access: Access) => void;
}

function AccessSelect({ access, label, mayBeNone, onChange }: AccessSelectProps): JSX.Element {
  return (
    <select class="share-level" aria-label={label} value={access} onChange={(e) => onChange(e.currentTarget.value as Access)}>
      {mayBeNone && <option value="no-access">{t('No access')}</option>}
      <option value="read">{t('access|Read')}</option>
      <option value="read-write">{t('access|Write')}</option>
    </select>
  );
}

async function findGroups(typed: string): Promise<Principal[]> {
  const text = typed.trim().toLowerCase();
  const known = text ? [...(await loadColleagues()), ...(await searchColleagues(text))] : [];

  return distinct(known.filter(({ isGroup, email }) => isGroup && email.includes(text))).map(({ email }) => ({
    id: email,
    email,
  }));
}

function AddForm({ collection, except }: { collection: Collection; except: string[] }): JSX.Element {
  const [typed, setTyped] = useState('');
  const [access, choose] = useState<Access>('read');
  const [groups = []] = useQuery(useCallback(() => findGroups(typed), [typed]));
  const [isBusy, error, start] = useWork(async () => {
    const group = (await findGroups(typed)).find(({ email }) => isSameAddress(email, typed.trim()));

    await setAccess(collection, (group ?? (await findColleague(typed))).email, access);
    setTyped('');
  });

  return (
    <form
      class="share-add"
      onSubmit={(event) => {
        event.preventDefault();
        start();
      }}
    >
      <ColleagueField value={typed} onChange={setTyped} except={except} groups={groups} />
      <AccessSelect access={access} label={t('Access')} onChange={choose} />
      <button type="submit" class="main" aria-disabled={isBusy}>
        {t('Share')}
      </button>
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </form>
  );
}

function ShareRow({ collection, address, access }: { collection: Collection; address: string; access: Access }): JSX.Element {
  const [, error, start] = useWork((chosen: Access) => setAccess(collection, address, chosen));
  const isDomain = address.startsWith('@');
  const name = isDomain ? t('Everybody at {domain}', { domain: address.slice(1) }) : address;

  return (
    <li>
      <Avatar email={isDomain ? address.slice(1) : address} />
      <span class="share-address">{name}</span>
      <AccessSelect access={access} label={t('Access of {address}', { address: name })} mayBeNone={isDomain} onChange={start} />
      {!isDomain && <IconButton icon={X} label={t('Remove {address}', { address })} onClick={() => start('no-access')} />}
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </li>
  );
}

function LinkRow({ collection, suffix, title }: { collection: Collection; suffix: '' | '-busy'; title: string }): JSX.Element {
  const { href, element } = collection;
  const token = textOf(element, `p:published${suffix}`);

  async function toggle(): Promise<void> {
    const text = t('Whoever has the link loses access. A new link will be a different one.');

    if (token && !(await showDialog({ title: t('Revoke the link?'), text, yes: t('Revoke') }))) return;
    await send('POST', `${href}?${token ? 'un' : ''}publish${suffix}`, '');
    await noteChange(href);
  }

  return (
    <div class="published-link">
      <span>{title}</span>
      <ActionButton work={toggle} about={title}>
        {token ? t('Revoke') : t('Publish')}
      </ActionButton>
      {token && <Copyable text={`${failoverOrigin() || location.origin}/published/${token}.ics`} label={title} />}
    </div>
  );
}

function Sharing({ opened }: { opened: Collection }): JSX.Element {
  const { all } = (opened.isCalendar ? calendars : addressBooks).listing.use();
  const collection = all?.find(({ href }) => href === opened.href) ?? opened;
  const { owner } = collection;
  const accesses = new Map<string, Access>([[owner.replace(/.*@/, '@'), 'no-access'], ...accessesOf(collection)]);

  if (me.get()?.sealed && collection.isOwn)
    return <p class="card">{t('Your account is sealed, so its calendars and contacts cannot be shared.')}</p>;
  return (
    <>
      <AddForm collection={collection} except={[owner, ...accesses.keys()]} />
      <h3>{t('Who has access')}</h3>
      <div class="share-list">
        <ul aria-label={t('Who has access')}>
          {[...accesses].map(([address, access]) => (
            <ShareRow key={address} collection={collection} address={address} access={access} />
          ))}
        </ul>
      </div>
      {collection.isCalendar && (
        <>
          <h3>{t('Public links')}</h3>
          <LinkRow collection={collection} suffix="" title={t('Whole calendar')} />
          <LinkRow collection={collection} suffix="-busy" title={t('Busy times only')} />
          <small>{t('Anybody with a link can subscribe, without a login. Others see private events only as “Busy”.')}</small>
        </>
      )}
    </>
  );
}

export async function shareCollection(collection: Collection): Promise<void> {
  await showModal({
    title: t('Share “{folder}”', { folder: collection.name }),
    kind: 'share-dialog',
    render: (close) => (
      <>
        <Sharing opened={collection} />
        <div class="actions">
          <button type="button" onClick={() => close()}>
            {t('Done')}
          </button>
        </div>
      </>
    ),
  });
}
