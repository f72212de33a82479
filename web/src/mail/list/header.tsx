/* The bars above the list: the search field, and the title.  The toolbar of a selection takes the title's place, so that the
 * list does not move.  A phone shows one of the bars at a time. */
import { ArrowDownUp, ArrowLeft, Ellipsis, Menu as MenuIcon } from 'lucide-static';
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

import { plural, t } from '../../i18n.ts';
import { IconButton } from '../../icon.tsx';
import { Menu } from '../../menu.tsx';
import { emptyCommand, folderMenu } from '../folders/menu.ts';
import { accountName } from '../folders/tree.ts';
import { isDrawerOpen, isSearchOpen, stopSearch } from '../frame.ts';
import { ownAccountId } from '../jmap.ts';
import { Search, SearchScope } from '../search/field.tsx';
import { search } from '../search/state.ts';
import { selectAll, selected, selectNone } from '../selection.ts';
import { list, version } from '../store.ts';
import { Toolbar } from '../toolbar.tsx';
import type { View } from '../view.ts';
import { orderMenu } from './order.ts';

export function DrawerButton(): JSX.Element {
  return <IconButton class="phone-only" icon={MenuIcon} label={t('Folders')} onClick={() => isDrawerOpen.set(true)} />;
}

function statusText(selectedCount: number): string {
  if (selectedCount) return plural('{n} selected', '{n} selected', selectedCount);
  if (list.total === undefined) return list.error ? '' : t('Loading…');
  return plural('{n} conversation', '{n} conversations', list.total);
}

function FolderActions({ view: { folder } }: { view: View }): JSX.Element | undefined {
  const empty = folder && emptyCommand(folder);

  if (!folder || list.isSearch || !folderMenu(folder).length) return undefined;
  return (
    <>
      {empty && (
        <button type="button" class="plain list-empty" onClick={empty.run}>
          {empty.label}
        </button>
      )}
      <Menu icon={Ellipsis} label={t('Folder options')} items={() => folderMenu(folder)} />
    </>
  );
}

export function ListHeader({ view }: { view: View }): JSX.Element {
  const count = selected.use().size;
  const isOpened = isSearchOpen.use();
  const isSearching = Boolean(search.use().words) || isOpened;

  version.use();
  useLayoutEffect(() => {
    if (isOpened) document.getElementById('search')?.focus();
  }, [isOpened]);
  return (
    <div class={`list-header${isSearching ? ' searching' : ''}${count ? ' selecting' : ''}`}>
      <div class="search-bar">
        <IconButton class="phone-only" icon={ArrowLeft} label={t('Close the search')} onClick={stopSearch} />
        <Search />
      </div>
      <div class="title-bar">
        {!count && <DrawerButton />}
        <input
          type="checkbox"
          aria-label={t('Select all')}
          title={t('Select all')}
          checked={count > 0}
          indeterminate={count > 0 && count < (list.total ?? 0)}
          disabled={!list.total}
          onChange={() => (count ? selectNone() : selectAll())}
        />
        <h1 tabIndex={-1} class={count ? 'visually-hidden' : undefined}>
          {list.isSearch ? t('Search results') : view.title}
        </h1>
        {!count && view.accountId !== ownAccountId() && <small class="list-account">{accountName(view.accountId)}</small>}
        <p role="status">{statusText(count)}</p>
        {!count && (
          <Menu
            class={list.order ? 'icon-button list-order chosen' : 'icon-button list-order'}
            icon={ArrowDownUp}
            label={t('Sort')}
            items={() => orderMenu(view, list.isSearch)}
          />
        )}
        {count ? <Toolbar /> : <FolderActions view={view} />}
      </div>
      <SearchScope view={view} />
    </div>
  );
}
