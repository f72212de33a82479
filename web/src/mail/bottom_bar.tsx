/* The bottom bar of a phone. */
import { Inbox, Pencil, Search, Star } from 'lucide-static';
import type { JSX } from 'preact';

import { t } from '../i18n.ts';
import { Icon, IconButton } from '../icon.tsx';
import { leaveList, startSearch } from './frame.ts';
import { navigate, route, urlOf } from './location.ts';
import { compose } from './open_composer.ts';

function Link({ view, icon, label }: { view: string; icon: string; label: string }): JSX.Element {
  const current = route.use();
  const isCurrent = current.view === view && !current.accountId && current.settings === undefined;

  return (
    <a href={urlOf({ view })} aria-label={label} aria-current={isCurrent ? 'page' : undefined} onClick={leaveList}>
      <Icon of={icon} />
    </a>
  );
}

function search(): void {
  if (route.get().settings !== undefined) navigate({ view: '' });
  startSearch();
}

export function BottomBar(): JSX.Element {
  return (
    <nav class="bottom-bar" aria-label={t('Quick access')}>
      <Link view="" icon={Inbox} label={t('Inbox')} />
      <Link view="starred" icon={Star} label={t('Starred')} />
      <IconButton icon={Search} label={t('Search')} onClick={search} />
      <IconButton class="bottom-compose" icon={Pencil} label={t('Compose')} onClick={() => compose()} />
    </nav>
  );
}
