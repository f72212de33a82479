/* The chunk with the calendar and the contacts. */
import type { App } from '../mail/apps.tsx';
import type { AppName } from '../mail/location.ts';
import { CalendarPage } from './calendar/page.tsx';
import { CalendarSidebar } from './calendar/sidebar.tsx';
import { ContactsPage } from './contacts/page.tsx';
import { ContactsSidebar } from './contacts/sidebar.tsx';
import { loadTexts } from './dav.ts';

let loadingStyles: Promise<unknown> | undefined;

function loadStyles(): Promise<unknown> {
  const link = Object.assign(document.createElement('link'), { rel: 'stylesheet', href: 'groupware.css' });

  return new Promise((onload, onerror) => document.head.append(Object.assign(link, { onload, onerror })));
}

export async function loadApps(): Promise<Record<AppName, App>> {
  loadingStyles ??= loadStyles();
  await Promise.all([loadTexts(), loadingStyles]).catch((error) => {
    loadingStyles = undefined;
    throw error;
  });
  return {
    calendar: { Sidebar: CalendarSidebar, Page: CalendarPage },
    contacts: { Sidebar: ContactsSidebar, Page: ContactsPage },
  };
}
