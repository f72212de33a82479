/* The sidebar of the contacts: the address books and the groups. */
import { BookUser, Building2, Contact, Mail, Pencil, Plus, Trash2, UsersRound } from 'lucide-static';
import type { JSX } from 'preact';

import { showDialog } from '../../dialog.tsx';
import { t } from '../../i18n.ts';
import { Icon } from '../../icon.tsx';
import { compose } from '../../mail/open_composer.ts';
import { Entry } from '../../mail/sidebar/entry.tsx';
import { folded } from '../../mail/sidebar/folds.ts';
import { Section } from '../../mail/sidebar/sidebar.tsx';
import type { MenuItem } from '../../menu.tsx';
import { addCollection, collectionMenu } from '../collection_menu.tsx';
import { addressBooks, type Collection } from '../collections.ts';
import { addressesOf, createGroup, type Group, renameGroup } from './groups.ts';
import { startContact } from './page.tsx';
import { currentPlace, pageOf, useContents } from './place.ts';

async function askName(title: string, yes: string, initial?: string): Promise<string | undefined> {
  return (await showDialog({ title, yes, field: { name: 'name', label: t('Name'), initial, maxLength: 200 } }))?.name
    ?.trim()
    .normalize();
}

async function addGroup(books: Collection[]): Promise<void> {
  const writable = books.filter(({ isWritable }) => isWritable);
  const book = writable.find(({ href }) => currentPlace().list.startsWith(href)) ?? writable[0];
  const name = await askName(t('New group'), t('Create'));

  if (book && name) await createGroup(book, name);
}

function groupMenu(group: Group): MenuItem[] {
  const { name } = group;
  const question = {
    title: t('Delete “{name}”?', { name }),
    text: t('Its contacts stay in the address book.'),
    yes: t('Delete'),
  };

  return [
    { label: t('Write to the group'), icon: Mail, run: () => compose({ to: addressesOf(group) }) },
    {
      label: t('Rename…'),
      icon: Pencil,
      run: () =>
        askName(t('Rename the group'), t('Rename'), name).then((next) => (next ? renameGroup(group, next) : undefined)),
    },
    { label: t('Delete'), icon: Trash2, run: async () => (await showDialog(question)) && renameGroup(group) },
  ];
}

function Link({ list, ...props }: { list: string; name: string; icon: string; menu?: () => MenuItem[] }): JSX.Element {
  return <Entry {...props} place={{ app: 'contacts', view: pageOf(list) }} isCurrent={currentPlace().list === list} />;
}

export function ContactsSidebar(): JSX.Element {
  folded.use();
  const [contents] = useContents();

  return (
    <>
      <button type="button" class="main compose-button" onClick={startContact}>
        <Icon of={Plus} />
        {t('New contact')}
      </button>
      <nav aria-label={t('Address books')}>
        <ul>
          <Link list="" name={t('All contacts')} icon={Contact} />
        </ul>
        {contents && (
          <>
            <Section
              foldKey="address-books"
              title={t('Address books')}
              add={{ label: t('New address book'), run: () => addCollection(addressBooks) }}
            >
              <ul>
                {contents.books.map((book) => (
                  <Link
                    key={book.href}
                    list={book.href}
                    name={book.name}
                    icon={book.isDirectory ? Building2 : BookUser}
                    menu={book.isDirectory ? undefined : () => collectionMenu(book)}
                  />
                ))}
              </ul>
            </Section>
            <Section
              foldKey="contact-groups"
              title={t('Groups')}
              add={{ label: t('New group'), run: () => addGroup(contents.books) }}
            >
              <ul>
                {contents.groups.map((group) => (
                  <Link key={group.id} list={group.id} name={group.name} icon={UsersRound} menu={() => groupMenu(group)} />
                ))}
              </ul>
              {contents.groups.length === 0 && <small class="section-note">{t('No groups yet')}</small>}
            </Section>
          </>
        )}
      </nav>
    </>
  );
}
