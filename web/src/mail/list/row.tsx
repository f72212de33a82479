/* A row of the list.  It is an option of a list box, which may contain no controls: its checkbox, star and hover actions are for
 * the pointer only, and the toolbar and the keys offer the same. */
import { Check, ChevronsUp, Paperclip, Star } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';

import { date, size } from '../../format.ts';
import { t } from '../../i18n.ts';
import { Avatar, Icon } from '../../icon.tsx';
import { me } from '../../node.ts';
import { type Command, commands } from '../commands.ts';
import { isOutbox, isQueued, nameOf, pathOf } from '../folders/tree.ts';
import { importanceOf } from '../importance.ts';
import { LabelChips } from '../labels/chips.tsx';
import { openConversation } from '../location.ts';
import { listTimeOf } from '../queries.ts';
import { isScheduled, isSent, reasonOf, useQueued } from '../queued.ts';
import { selected, selectNone, selectTo, setCursor, toggle } from '../selection.ts';
import { emailsOf, findMailbox, list } from '../store.ts';
import type { Address, EmailSummary, Id } from '../types.ts';
import { shownEmailsOf, withoutQueuedCopies } from '../view.ts';
import { contextMenu, openContextMenu } from './context_menu.tsx';
import { rowTime, wakeTime } from './dates.ts';
import { startDrag } from './drag.ts';
import { isByDate } from './order.ts';
import { useSwipe } from './swipe.ts';

const LABELS_MAX = 2;
const LEAD_MAX = 10; // characters of a snippet before its first hit
const ENTITIES: Record<string, string> = { '&amp;': '&', '&lt;': '<', '&gt;': '>', '&quot;': '"', '&#39;': "'" };

/* Renders the text of a SearchSnippet. */
function highlighted(snippet: string): ComponentChildren {
  return snippet
    .split(/<\/?mark>/)
    .map((piece) => piece.replace(/&#?\w+;/g, (entity) => ENTITIES[entity] ?? entity))
    .map((text, i) => (i % 2 ? <mark key={i}>{text}</mark> : text));
}

/* Drops the words before the first hit, which would push it out of a narrow row. */
function nearFirstHit(snippet: string): string {
  const lead = snippet.slice(0, Math.max(0, snippet.indexOf('<mark>')));
  const cut = lead.length > LEAD_MAX ? lead.indexOf(' ', lead.length - LEAD_MAX) : -1;

  return cut < 0 ? snippet : `…${snippet.slice(cut + 1)}`;
}

function isMe({ email }: Address): boolean {
  return email.toLowerCase() === me.get()?.user;
}

/* "Ada Lovelace" alone, but "Ada, Ben, me" */
function namesOf(people: Address[]): string {
  const distinct = [...new Map(people.map((person) => [person.email.toLowerCase(), person])).values()];

  return distinct
    .map((person) => {
      const name = person.name?.trim();
      if (isMe(person)) return t('me');
      if (distinct.length === 1) return name || person.email;
      return name ? name.replace(/^[^,]*,\s*(?=\S)/, '').replace(/\s.*/s, '') : person.email.replace(/@.*/, '');
    })
    .join(', ');
}

/* Returns the senders or, in Sent, Drafts, Outbox and a list that is sorted by them, the recipients. */
function correspondents(head: EmailSummary, emails: EmailSummary[]): { text: string; face?: Address } {
  const folder = findMailbox(list.mailbox);

  if (list.order?.property === 'to' || (folder && (isOutbox(folder) || ['sent', 'drafts'].includes(folder.role ?? '')))) {
    const names = namesOf(head.to ?? []);
    return { text: names ? t('To: {names}', { names }) : t('(no recipient)'), face: head.to?.[0] };
  }
  const senders = emails.flatMap(({ from }) => from ?? []);
  return { text: namesOf(senders) || t('(no sender)'), face: senders.findLast((sender) => !isMe(sender)) ?? senders[0] };
}

function subjectOf({ subject }: EmailSummary): string {
  return subject === undefined ? t('(not available offline)') : subject?.trim() || t('(no subject)');
}

interface PointerActionProps {
  class: string;
  title?: string;
  run?: (event: MouseEvent) => unknown;
  children: ComponentChildren;
}

function PointerAction({ class: kind, title, run, children }: PointerActionProps): JSX.Element {
  async function onClick(event: MouseEvent): Promise<void> {
    event.stopPropagation();
    await run?.(event);
  }

  return (
    <span class={kind} title={title} aria-hidden="true" onClick={onClick}>
      {children}
    </span>
  );
}

function HoverActions({ ids }: { ids: Id[] }): JSX.Element {
  const offered = [
    commands.restore(ids) ?? commands.archive(ids),
    commands.delete(ids),
    commands.read(ids),
    commands.snooze(ids),
  ];

  return (
    <span class="row-actions">
      {offered.map(
        (command) =>
          command && (
            <PointerAction key={command.label} class="row-action" title={command.label} run={command.run}>
              <Icon of={command.icon} />
            </PointerAction>
          ),
      )}
    </span>
  );
}

/* The time of arrival, of return from Snoozed or of a scheduled send. */
function Time({ head }: { head: EmailSummary }): JSX.Element {
  const { snoozed } = head;
  const time = list.properties?.includes('snoozed') ? listTimeOf(head) : head.receivedAt;
  const isInSnoozed = findMailbox(list.mailbox)?.role === 'snoozed';
  const { submission } = useQueued(head);

  if (submission && isScheduled(submission))
    return (
      <time class="row-snoozed" dateTime={submission.sendAt}>
        {t('Scheduled for {time}', { time: wakeTime(new Date(submission.sendAt)) })}
      </time>
    );
  // It was imported, or filed here by a filter or another client.
  if (isInSnoozed && snoozed === null)
    return <span title={t('This message stays here until you snooze it or move it to the inbox.')}>{t('No return time')}</span>;
  if (isInSnoozed && snoozed)
    return (
      <time class="row-snoozed" dateTime={snoozed.until}>
        {t('Until {time}', { time: wakeTime(new Date(snoozed.until)) })}
      </time>
    );
  return (
    <time class={time === head.receivedAt ? undefined : 'row-snoozed'} dateTime={time} title={date(head.receivedAt)}>
      {rowTime(new Date(time), isByDate(list.order))}
    </time>
  );
}

/* Says where a search has found a message, unless that is the inbox. */
function FolderChip({ head }: { head: EmailSummary }): JSX.Element | null {
  const folders = Object.keys(head.mailboxIds).flatMap((id) => findMailbox(id) ?? []);
  const [first] = folders;

  if (!first || folders.some(({ role }) => role === 'inbox')) return null;
  return (
    <span class="label-chips">
      <span class="label-chip label-grey" title={folders.map(pathOf).join(', ')}>
        {nameOf(first)}
      </span>
    </span>
  );
}

function QueuedMark({ email }: { email?: EmailSummary }): JSX.Element {
  const { deliveries } = useQueued(email);
  const sent = deliveries.filter(isSent).length;

  if (!sent && !deliveries.some(reasonOf)) return <span class="row-count">{t('In Outbox')}</span>; // nothing has gone wrong
  return (
    <span class="row-draft">
      {sent ? t('Sent to {sent} of {total}', { sent, total: deliveries.length }) : t('Not sent yet')}
    </span>
  );
}

function Summary({ head, index }: { head: EmailSummary; index: number }): JSX.Element {
  const thread = emailsOf(head.threadId);
  const shown = withoutQueuedCopies(shownEmailsOf(head.threadId));
  const emails = shown.length ? shown : [head];
  const { text, face } = correspondents(head, emails);
  const isUnread = emails.some(({ keywords }) => !keywords.$seen);
  const isStarred = emails.some(({ keywords }) => keywords.$flagged);
  const hasAttachment = emails.some((email) => email.hasAttachment);
  const star = commands.star([head.threadId]);
  const snippet = list.snippets.get(head.id);
  const states = [isUnread && t('Unread.'), isStarred && t('Starred.'), hasAttachment && t('With attachment.')];

  return (
    <div class={isUnread ? 'row-content unread' : 'row-content'}>
      <PointerAction class="pick" title={t('Select')} run={(event) => (event.shiftKey ? selectTo(index) : toggle(index))}>
        <Avatar name={face?.name} email={face?.email ?? ''} />
        <span class="pick-box">{selected.get().has(head.threadId) && <Icon of={Check} />}</span>
      </PointerAction>
      <span class="visually-hidden">{states.filter(Boolean).join(' ')}</span>
      <span class="row-people">
        <span class="from" dir="auto">
          {text}
        </span>
        {emails.length > 1 && <span class="row-count">{emails.length}</span>}
        {emails.some(({ keywords }) => keywords.$draft) && <span class="row-draft">{t('Draft')}</span>}
        {thread.some(isQueued) && <QueuedMark email={thread.findLast(isQueued)} />}
      </span>
      <span class="row-text">
        {list.isSearch && !list.mailbox && <FolderChip head={head} />}
        <LabelChips emails={emails} max={LABELS_MAX} />
        <span class="row-words">
          <span class="subject" dir="auto">
            {snippet?.subject ? highlighted(snippet.subject) : subjectOf(head)}
          </span>
          <span class="preview" dir="auto">
            {snippet?.preview ? highlighted(nearFirstHit(snippet.preview)) : head.preview}
          </span>
        </span>
      </span>
      <span class="row-time">
        {emails.some((email) => importanceOf(email) === 'high') && (
          <span class="row-important" role="img" aria-label={t('High importance')} title={t('High importance')}>
            <Icon of={ChevronsUp} />
          </span>
        )}
        {list.order?.property === 'size' && <span>{`${size(head.size)} ·`}</span>}
        {hasAttachment && <Icon of={Paperclip} />}
        <Time head={head} />
      </span>
      {(star || isStarred) && (
        <PointerAction class={isStarred ? 'row-star starred' : 'row-star'} title={star?.label} run={star?.run}>
          <Icon of={Star} />
        </PointerAction>
      )}
    </div>
  );
}

interface RowProps {
  head: EmailSummary;
  index: number;
  top: number; // px
  isCursor: boolean;
  isSelected: boolean;
  isOpen: boolean;
}

export function Row({ head, index, top, isCursor, isSelected, isOpen }: RowProps): JSX.Element {
  const ids = [head.threadId];
  const swipeCommand = (isRightward: boolean): Command | undefined =>
    isRightward ? (commands.restore(ids) ?? commands.archive(ids)) : commands.delete(ids);
  const { offset, isArmed, handlers } = useSwipe((isRightward) => swipeCommand(isRightward)?.run);
  const [wasHovered, setHovered] = useState(false); // most rows never need their hover actions
  const swiped = offset ? swipeCommand(offset > 0) : undefined;
  const hasMenu = contextMenu.use()?.head.threadId === head.threadId;
  const classes = ['row', isCursor && 'cursor', isSelected && 'picked', isOpen && 'open', hasMenu && 'has-menu'];

  async function onClick(event: MouseEvent): Promise<void> {
    const isTap = event instanceof PointerEvent && event.pointerType === 'touch';

    if (event.shiftKey) return selectTo(index);
    if (event.ctrlKey || event.metaKey || (isTap && selected.get().size)) return toggle(index);
    selectNone();
    setCursor(index);
    openConversation(head.threadId);
  }

  return (
    // biome-ignore lint/a11y/useFocusableInteractive lint/a11y/useKeyWithClickEvents: the list box has the focus and the keys
    <div
      id={`row-${index}`}
      role="option"
      class={classes.filter(Boolean).join(' ')}
      style={{ top: `${top}px`, '--swipe': `${offset}px` }}
      aria-posinset={index + 1}
      aria-setsize={list.total}
      aria-selected={isSelected || (isOpen && !selected.get().size)}
      draggable={matchMedia('(pointer: fine)').matches || undefined}
      onClick={onClick}
      onContextMenu={(event) => openContextMenu(event, index)}
      onMouseEnter={() => setHovered(true)}
      onDragStart={(event) => startDrag(event, isSelected ? [...selected.get()] : ids)}
      {...handlers}
    >
      {swiped && (
        <span class={`row-swipe ${offset > 0 ? 'rightward' : 'leftward'} ${isArmed ? 'armed' : ''}`} aria-hidden="true">
          <Icon of={swiped.icon} />
          {swiped.label}
        </span>
      )}
      <Summary head={head} index={index} />
      {wasHovered && <HoverActions ids={ids} />}
    </div>
  );
}
