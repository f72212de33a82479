/* The frame of the admin console: the sidebar, which on a phone is a drawer behind an app bar. */
import { BookOpen, LogOut, Mail, Menu, Search, X } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import type { Area } from './areas.tsx';
import { valuesOf } from './forms.tsx';
import { t } from './i18n.ts';
import { Avatar, Icon, IconButton } from './icon.tsx';
import { useManualUrl } from './manual.ts';
import { logout } from './node.ts';
import { pageUrl } from './page.tsx';

interface FrameProps {
  areas: Area[];
  current?: Area;
  help: string; // the topic of the page in the manual
  user: string;
  children: ComponentChildren;
}

function SearchForm({ onSearch }: { onSearch: () => void }): JSX.Element {
  function search(form: HTMLFormElement): void {
    const text = valuesOf(form).text?.trim();

    if (!text) return;
    location.hash = pageUrl('search', text);
    onSearch();
  }
  return (
    <form
      class="table-search"
      onSubmit={(event) => {
        event.preventDefault();
        search(event.currentTarget);
      }}
    >
      <Icon of={Search} />
      <input
        type="search"
        name="text"
        aria-label={t('Search everything')}
        placeholder={t('Search everything')}
        autocapitalize="none"
      />
    </form>
  );
}

function Brand({ children }: { children: ComponentChildren }): JSX.Element {
  return (
    <div class="brand">
      <img class="logo" src="icon.svg" alt="" />
      <strong>{t('Posthorn')}</strong>
      {children}
    </div>
  );
}

export function ConsoleFrame({ areas, current, help, user, children }: FrameProps): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const sidebar = useRef<HTMLElement>(null);
  const opener = useRef<HTMLButtonElement>(null);
  const helpUrl = useManualUrl(help);
  const close = (): void => setOpen(false);

  useEffect(() => {
    if (!isOpen) return;
    const onKey = ({ key }: KeyboardEvent): unknown => key === 'Escape' && close();

    sidebar.current?.querySelector<HTMLElement>('[aria-current]')?.focus();
    addEventListener('keydown', onKey);
    return () => {
      removeEventListener('keydown', onKey);
      if (!document.querySelector('h1:focus')) opener.current?.focus();
    };
  }, [isOpen]);
  return (
    <div class={isOpen ? 'console drawer-open' : 'console'}>
      <header class="app-bar">
        <Brand>
          <button ref={opener} type="button" class="plain" aria-expanded={isOpen} onClick={() => setOpen(true)}>
            <Icon of={Menu} />
            {t('Menu')}
          </button>
        </Brand>
      </header>
      <aside ref={sidebar} class="sidebar" aria-label={t('Sidebar')}>
        <Brand>
          <IconButton class="phone-only" icon={X} label={t('Close')} onClick={close} />
        </Brand>
        <SearchForm onSearch={close} />
        <nav aria-label={t('Administration')}>
          <ul>
            {areas.map((area) => (
              <li key={area.label}>
                <a href={pageUrl(area.pages[0].route)} aria-current={area === current ? 'page' : undefined} onClick={close}>
                  <Icon of={area.icon} />
                  {area.label}
                </a>
              </li>
            ))}
          </ul>
        </nav>
        <div class="sidebar-footer">
          {helpUrl && (
            <a href={helpUrl} target="_blank" rel="noopener">
              <Icon of={BookOpen} />
              {t('Help')}
            </a>
          )}
          <a href="/mail/">
            <Icon of={Mail} />
            {t('Mail')}
          </a>
          <div class="account">
            <Avatar email={user} />
            <span title={user}>{user}</span>
            <IconButton icon={LogOut} label={t('Log out')} onClick={logout} />
          </div>
        </div>
      </aside>
      <div class="drawer-backdrop" aria-hidden="true" onClick={close} />
      <main class="page">{children}</main>
    </div>
  );
}
