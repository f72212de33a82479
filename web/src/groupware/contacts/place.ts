/* What the contacts page shows.  The route is "#contacts/LIST|HREF": an address book, a group or nothing; and the open contact. */
import { useCallback } from 'preact/hooks';

import { locale } from '../../i18n.ts';
import { route } from '../../mail/location.ts';
import { useQuery } from '../../node.ts';
import { addressBooks, type Collection } from '../collections.ts';
import { useLast } from '../use_last.ts';
import { type Contact, loadCards } from './cards.ts';
import { type Group, groupsOf } from './groups.ts';

export interface Contents {
  books: Collection[];
  people: Contact[]; // of the directory only while it is chosen
  groups: Group[];
}

const collator = new Intl.Collator(locale, { sensitivity: 'base' });

export function currentPlace(): { list: string; open: string } {
  const [, list = '', open = ''] = route.get().page?.match(/^(.*)\|([^|]*)$/s) ?? [];

  return { list, open };
}

export const pageOf = (list: string, open = ''): string => (list || open ? `${list}|${open}` : '');

export async function loadContents(): Promise<Contents> {
  const books = await addressBooks.load();
  const all = await loadCards(books.filter(({ isDirectory, href }) => !isDirectory || href === currentPlace().list));

  all.sort((a, b) => collator.compare(a.name, b.name));
  return { books, people: all.filter(({ isGroup }) => !isGroup), groups: groupsOf(all) };
}

/* Follows the address books.  The last result stays while the next one loads. */
export function useContents(): [contents: Contents | undefined, error: string | undefined, retry: () => Promise<void>] {
  route.use();
  const { all } = addressBooks.listing.use();
  const isDirectory = currentPlace().list.endsWith('/directory/');
  const [contents, error, retry] = useQuery(useCallback(() => loadContents(), [all, isDirectory]));

  return [useLast(contents), error, retry];
}
