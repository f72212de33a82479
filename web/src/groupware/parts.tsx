/* What the calendar and the contacts have in common on the screen. */
import { Menu as MenuIcon, Search } from 'lucide-static';
import type { JSX, RefObject } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';

import { showDialog } from '../dialog.tsx';
import { t } from '../i18n.ts';
import { Icon, IconButton } from '../icon.tsx';
import { isDrawerOpen } from '../mail/frame.ts';
import { useCloseOnBack } from '../mail/location.ts';
import { appShortcuts, type Shortcut } from '../mail/shortcuts.ts';

export function SidebarButton(): JSX.Element {
  return <IconButton class="phone-only" icon={MenuIcon} label={t('Sidebar')} onClick={() => isDrawerOpen.set(true)} />;
}

interface SearchFieldProps {
  label: string;
  value: string;
  onInput: (text: string) => void;
}

export function focusSearch(): void {
  document.getElementById('app-search')?.focus();
}

export function SearchField({ label, value, onInput }: SearchFieldProps): JSX.Element {
  return (
    <search class="search" aria-label={label}>
      <form onSubmit={(event) => event.preventDefault()}>
        <Icon of={Search} />
        <input
          id="app-search"
          type="search"
          aria-label={label}
          placeholder={label}
          autocomplete="off"
          maxLength={200}
          value={value}
          onInput={(event) => onInput(event.currentTarget.value)}
          onKeyDown={(event) => event.key === 'Escape' && event.currentTarget.blur()}
        />
      </form>
    </search>
  );
}

/* Gives the page its title and its keys. */
export function useApp(title: string, shortcuts: () => Shortcut[]): void {
  useEffect(() => {
    document.title = `${title} – Posthorn`;
  }, [title]);
  useLayoutEffect(() => appShortcuts.set(shortcuts()), [shortcuts]);
}

/* For an editor in a dialog: Escape and Back ask before they discard changes.  Returns what its Cancel button calls. */
export function useDiscard(inner: RefObject<HTMLElement | null>, isChanged: () => boolean, close: () => void): () => void {
  async function discard(): Promise<void> {
    const question = { title: t('Discard the changes?'), yes: t('Discard'), no: t('Continue editing') };

    if (!isChanged() || (await showDialog(question))) close();
  }

  useCloseOnBack(() => {
    inner.current?.closest('dialog')?.dispatchEvent(new Event('cancel'));
    return true;
  });
  useLayoutEffect(() => {
    const dialog = inner.current?.closest('dialog');
    const stop = new AbortController();

    function cancel(event: Event): void {
      event.preventDefault();
      discard();
    }
    // A browser lets a page prevent only the first of several cancellations, but each key.
    dialog?.addEventListener('keydown', (e) => e.key === 'Escape' && !e.defaultPrevented && cancel(e), stop);
    dialog?.addEventListener('cancel', (e) => e.target === dialog && cancel(e), stop);
    addEventListener('beforeunload', (event) => isChanged() && event.preventDefault(), stop);
    return () => stop.abort();
  });
  return discard;
}
