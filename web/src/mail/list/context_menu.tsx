/* The menu that a right click or the menu key opens on a row.  On a selected row, it applies to the whole selection. */
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';

import { t } from '../../i18n.ts';
import { type Anchor, ContextMenu, type MenuItem } from '../../menu.tsx';
import { observable } from '../../observable.ts';
import { fetchEmail } from '../body.ts';
import { commands } from '../commands.ts';
import { messageCommands } from '../message_commands.ts';
import { focusList, selected } from '../selection.ts';
import { emailsOf, findEmail, list } from '../store.ts';
import type { EmailSummary } from '../types.ts';

export const contextMenu = observable<{ head: EmailSummary; anchor: Anchor } | undefined>(undefined);

export function openContextMenu(event: MouseEvent, index: number): void {
  const head = findEmail(list.rows[index]?.emailId ?? '');
  const row = document.getElementById(`row-${index}`);
  const pointer = { left: event.clientX, top: event.clientY, bottom: event.clientY };

  if (!head || !row) return;
  event.preventDefault();
  contextMenu.set({ head, anchor: event.currentTarget === row ? pointer : row.getBoundingClientRect() });
}

function itemsFor(head: EmailSummary): (MenuItem | false)[] {
  const ids = selected.get().has(head.threadId) ? [...selected.get()] : [head.threadId];
  const newest = (!list.isSearch && emailsOf(head.threadId).findLast((email) => list.holds?.(email))) || head;
  const filing = Object.values(commands).flatMap((offer) => offer(ids) ?? []);

  if (ids.length > 1) return filing;
  return [...messageCommands(newest, fetchEmail), ...filing.map((item, i) => (i ? item : { ...item, class: 'starts-group' }))];
}

const dismiss = (): void => contextMenu.set(undefined);

export function ListContextMenu(): JSX.Element | undefined {
  const open = contextMenu.use();

  useEffect(() => dismiss, [list]);
  return (
    open && (
      <ContextMenu label={t('Actions')} anchor={open.anchor} items={itemsFor(open.head)} leave={focusList} onLeft={dismiss} />
    )
  );
}
