/* Tabs.  Each has a URL, so that links and the browser's history lead to it. */
import type { ComponentChildren, JSX } from 'preact';

import { t } from './i18n.ts';
import { pageUrl } from './page.tsx';

type TabLink = { href: string; label: string; isCurrent: boolean };
export type Tab = [name: string, label: string, content: ComponentChildren];

export function TabLinks({ label, links }: { label: string; links: TabLink[] }): JSX.Element {
  return (
    <nav class="tabs" aria-label={label}>
      {links.map(({ href, label, isCurrent }) => (
        <a key={href} href={href} aria-current={isCurrent ? 'page' : undefined}>
          {label}
        </a>
      ))}
    </nav>
  );
}

/* Shows the tab named `current`, or else the first.  A tab's route is `path` and its name; that of the first is `path`. */
export function Tabs({ path, current, tabs }: { path: string[]; current?: string; tabs: (Tab | false)[] }): JSX.Element {
  const offered = tabs.filter((tab) => tab !== false);
  const [shown, , content] = offered.find(([name]) => name === current) ?? offered[0] ?? [];
  const links = offered.map(([name, label], i) => ({
    href: i ? pageUrl(...path, name) : pageUrl(...path),
    label,
    isCurrent: name === shown,
  }));

  return (
    <>
      <TabLinks label={t('Parts of this page')} links={links} />
      {content}
    </>
  );
}
