/* The contacts: the list of an address book or a group, and the open contact. */
import { Contact as ContactIcon, Plus, SearchX, UserRound } from 'lucide-static';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { fold } from '../../format.ts';
import { plural, t } from '../../i18n.ts';
import { Avatar, IconButton } from '../../icon.tsx';
import { isDrawerOpen } from '../../mail/frame.ts';
import { appUrl, openApp } from '../../mail/location.ts';
import { Failure, Placeholder } from '../../mail/placeholder.tsx';
import type { Shortcut } from '../../mail/shortcuts.ts';
import { Loading } from '../../page.tsx';
import { focusSearch, SearchField, SidebarButton, useApp } from '../parts.tsx';
import { newResource } from '../resources.ts';
import { type Contact, newCard } from './cards.ts';
import { ContactDetails } from './details.tsx';
import { showEditor } from './editor.tsx';
import { type Contents, currentPlace, loadContents, pageOf, useContents } from './place.ts';

const PAGE_SIZE = 200; // rows that are added at a time

/* It goes into the address book or the group that is shown. */
export async function startContact(): Promise<void> {
  isDrawerOpen.set(false);
  const { books, groups } = await loadContents();
  const { list } = currentPlace();
  const book =
    books.find(({ href, isWritable }) => isWritable && list.startsWith(href)) ?? books.find(({ isWritable }) => isWritable);
  const card = newCard('');
  const resource = book && newResource(book, card.text('UID'));

  if (resource && (await showEditor(resource, groups, [list], card)))
    openApp('contacts', pageOf(list.endsWith('/') && list !== book.href ? '' : list, resource.href));
}

function stepInList(rows: number): void {
  const links = [...document.querySelectorAll<HTMLElement>('.contact-list a')];
  const next = links[Math.max(0, links.findIndex((link) => link.ariaCurrent) + rows)];

  next?.click();
  next?.focus();
}

function shortcuts(): Shortcut[] {
  return [
    ['c', t('New contact'), startContact],
    ['j', t('Next contact'), () => stepInList(1)],
    ['k', t('Previous contact'), () => stepInList(-1)],
    ['/', t('Search'), focusSearch],
  ];
}

function listOf({ books, people, groups }: Contents, list: string): { title: string; contacts: Contact[] } {
  const book = books.find(({ href }) => href === list);
  const group = groups.find(({ id }) => id === list);
  const members = new Set(group?.members);

  if (group) return { title: group.name, contacts: people.filter((contact) => members.has(contact)) };
  if (book) return { title: book.name, contacts: people.filter((contact) => contact.book === list) };
  return { title: t('All contacts'), contacts: people.filter((contact) => !contact.book.endsWith('/directory/')) };
}

function List({ contacts }: { contacts: Contact[] }): JSX.Element {
  const { list, open } = currentPlace();
  const [limit, setLimit] = useState(PAGE_SIZE);

  function onScroll({ currentTarget: { scrollTop, scrollHeight, clientHeight } }: { currentTarget: HTMLElement }): void {
    if (scrollTop + 3 * clientHeight > scrollHeight && limit < contacts.length) setLimit(limit + PAGE_SIZE);
  }

  return (
    <ul class="contact-list" onScroll={onScroll}>
      {contacts.slice(0, limit).map(({ href, name, emails: [email = ''], card }) => (
        <li key={href}>
          <a href={appUrl('contacts', pageOf(list, href))} aria-current={href === open ? 'true' : undefined}>
            <Avatar name={name} email={email || name} />
            <bdi>{name || t('(no name)')}</bdi>
            <small>{email || card.text('TEL').replace(/^tel:/, '')}</small>
          </a>
        </li>
      ))}
    </ul>
  );
}

export function ContactsPage(): JSX.Element {
  const [contents, error, retry] = useContents();
  const [typed, setTyped] = useState('');
  const { list, open } = currentPlace();
  const { title, contacts } = contents ? listOf(contents, list) : { title: t('Contacts'), contacts: [] };
  const digits = /^[\d\s+()/-]+$/.test(typed) && typed.replace(/\D/g, '').replace(/^0+/, ''); // a phone number in any notation
  const wanted = digits ? [digits] : fold(typed).split(/\s+/).filter(Boolean);
  const found = contacts.filter(({ words }) => wanted.every((word) => words.includes(word)));
  const contact = contents?.people.find(({ href }) => href === open);

  useApp(title, shortcuts);
  useEffect(() => setTyped(''), [list]);
  return (
    <div class={contact ? 'contacts with-contact' : 'contacts'}>
      <section class="pane" aria-label={t('Contacts')}>
        <div class="title-bar">
          <SidebarButton />
          <h1>{title}</h1>
          <p role="status">{contents && plural('{n} contact', '{n} contacts', found.length)}</p>
          <IconButton class="phone-only" icon={Plus} label={t('New contact')} onClick={startContact} />
        </div>
        <div class="title-bar contact-search">
          <SearchField label={t('Search contacts')} value={typed} onInput={setTyped} />
        </div>
        {error && <Failure cause={error} retry={retry} />}
        {!contents && !error && <Loading />}
        {found.length > 0 && <List key={`${list} ${typed}`} contacts={found} />}
        {contents && found.length === 0 && typed && (
          <Placeholder icon={SearchX}>{t('No contact here has these words.')}</Placeholder>
        )}
        {contents && found.length === 0 && !typed && (
          <Placeholder icon={ContactIcon} hint={t('The menu of an address book imports a file.')}>
            {t('There are no contacts here yet.')}
          </Placeholder>
        )}
      </section>
      <section class="pane contact-pane" aria-label={t('Contact')}>
        {contents && contact ? (
          <ContactDetails key={contact.href} contact={contact} contents={contents} />
        ) : (
          <Placeholder icon={UserRound}>{t('Select a contact to see it.')}</Placeholder>
        )}
      </section>
    </div>
  );
}
