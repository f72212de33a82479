/* The calendar and the contacts, whose code (groupware/) is loaded on demand, and the links between them and mail. */
import { CalendarDays, Contact, Mail } from 'lucide-static';
import type { ComponentType, JSX } from 'preact';

import { t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import { lazy } from '../lazy.ts';
import { leaveList } from './frame.ts';
import { type AppName, appUrl, route } from './location.ts';

export interface App {
  Sidebar: ComponentType; // between the links and the footer
  Page: ComponentType;
}

export const loadApps = lazy(async () => (await import('../groupware/apps.ts')).loadApps());
export const loadInMail = lazy(() => import('../groupware/in_mail.ts'), { prefetch: true });

export function AppLinks(): JSX.Element {
  const current = route.use().app;
  const link = (icon: string, label: string, app?: AppName): JSX.Element => (
    <a
      href={app ? appUrl(app) : '#'}
      aria-label={label}
      title={label}
      aria-current={app === current || undefined}
      onClick={leaveList}
    >
      <Icon of={icon} />
    </a>
  );

  return (
    <div class="app-links">
      {link(Mail, t('Mail'))}
      {link(CalendarDays, t('Calendar'), 'calendar')}
      {link(Contact, t('Contacts'), 'contacts')}
    </div>
  );
}
