/* The current search, and what it means in an account. */
import { fold } from '../../format.ts';
import { me } from '../../node.ts';
import { observable } from '../../observable.ts';
import { nameOf, pathOf } from '../folders/tree.ts';
import { allLabels } from '../labels/labels.ts';
import { mailboxesOf } from '../store.ts';
import type { Id } from '../types.ts';
import { type ParsedSearch, parseSearch } from './syntax.ts';

const NO_SEARCH = { words: '', everywhere: true };
const ROLE_ALIASES = new Map([
  ['spam', 'junk'],
  ['bin', 'trash'],
]);

/* `everywhere`: in all folders of the account, not only in the open list. */
export const search = observable(NO_SEARCH);

export function endSearch(): void {
  search.set(NO_SEARCH);
}

const comparable = (name: string): string => fold(name).replace(/\s*\/\s*/g, '/');

function folderIds(accountId: Id, typed: string): Id[] {
  const name = comparable(typed);

  return mailboxesOf(accountId)
    .filter(
      (folder) =>
        folder.role === (ROLE_ALIASES.get(name) ?? name) ||
        [folder.name, nameOf(folder), pathOf(folder)].map(comparable).includes(name),
    )
    .map(({ id }) => id);
}

export function currentSearch(accountId: Id): ParsedSearch {
  return parseSearch(search.get().words, {
    folderIds: (name) => folderIds(accountId, name),
    keywordOf: (typed) => allLabels().find(({ name, keyword }) => [fold(name), keyword].includes(fold(typed)))?.keyword,
    me: me.get()?.user ?? '',
  });
}
