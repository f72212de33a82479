/* The reading pane: the toolbar, the subject, and a card for each message. */
import { ChevronsDownUp, ChevronsUpDown, Forward, Printer, Reply, ReplyAll } from 'lucide-static';
import type { JSX } from 'preact';
import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks';

import { createLimiter } from '../concurrency.ts';
import { t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import type { MenuItem } from '../menu.tsx';
import { useQuery } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { Loading } from '../page.tsx';
import { markEmailsRead } from './actions.ts';
import { DISPLAYED_MAX, fetchEmail } from './body.ts';
import { InlineComposers, useIsAnswering } from './compose.tsx';
import { call } from './jmap.ts';
import { LabelChips } from './labels/chips.tsx';
import { printPart } from './print.ts';
import { inBatches } from './queries.ts';
import { type Load, MessageCard } from './reader/card.tsx';
import { Highlighted } from './reader/highlight.tsx';
import { forward, reply } from './reply.ts';
import { emailsOf, findEmail, findMailbox, list, mailboxOf, openThreads, version } from './store.ts';
import { Toolbar } from './toolbar.tsx';
import type { Email, EmailSummary, Id } from './types.ts';
import { withoutQueuedCopies } from './view.ts';

/* Returns the Emails of a thread.  Those in Trash or Junk are hidden, unless that folder is open; so are drafts while
 * a composer shows them. */
function useEmails(thread: Id): EmailSummary[] {
  version.use();
  const hidden = ['trash', 'junk'].map((role) => mailboxOf(role, list.accountId)?.id).filter((id) => id !== list.mailbox);
  const all = withoutQueuedCopies(emailsOf(thread));
  const isAnswering = useIsAnswering({ thread, accountId: list.accountId });
  const visible = all.filter(
    ({ mailboxIds, keywords }) =>
      !(isAnswering && keywords.$draft) && !Object.keys(mailboxIds).every((id) => hidden.includes(id)),
  );

  return visible.length ? visible : all;
}

/* Returns a function that fetches each message once. */
function useLoad(): Load {
  return useMemo(() => {
    const loaded = new Map<Id, Promise<Email>>();

    return (summary) => {
      const email = loaded.get(summary.id) ?? fetchEmail(summary, DISPLAYED_MAX);

      loaded.set(summary.id, email);
      email.catch(() => loaded.delete(summary.id));
      return email;
    };
  }, []);
}

/* Returns a function that marks a message as read.  Those that are shown while a request is under way share the next one. */
function useMarkRead(): (email: EmailSummary) => void {
  return useMemo(() => {
    const shown: EmailSummary[] = [];
    const inTurn = createLimiter(1);

    return (email) => {
      shown.push(email);
      inTurn(() => markEmailsRead(shown.splice(0).flatMap(({ id, accountId }) => findEmail(id, accountId) ?? [])));
    };
  }, []);
}

/* The list knows the preview of only one message in each conversation. */
function usePreviews(collapsed: EmailSummary[]): ReadonlyMap<Id, string | undefined> {
  const [previews, setPreviews] = useState(new Map<Id, string | undefined>());
  const missing = collapsed.filter(({ id, preview }) => preview === undefined && !previews.has(id)).map(({ id }) => id);

  useEffect(() => {
    inBatches(missing, async (ids) => {
      const [{ list: found }] = await call(['Email/get', { accountId: list.accountId, ids, properties: ['preview'] }]);

      setPreviews((known) => new Map([...known, ...found.map(({ id, preview }) => [id, preview] as const)]));
    }).catch(() => {}); // expanding the message shows the error
  }, [missing.join()]);
  return previews;
}

type Expansion = [isExpanded: (id: Id) => boolean, setExpanded: (ids: Id[], isExpanded: boolean) => void];

/* A message starts expanded if it is unread, the last one, or the one that a search found.  In Drafts, the last one
 * would push the draft out of view. */
function useExpansion(emails: EmailSummary[]): Expansion {
  const initial = useRef(new Map<Id, boolean>()).current;
  const [chosen, setChosen] = useState<Record<Id, boolean>>({});
  const isInDrafts = findMailbox(list.mailbox)?.role === 'drafts';
  const last = isInDrafts ? undefined : emails.findLast(({ keywords }) => !keywords.$draft);

  for (const email of emails.filter(({ id }) => !initial.has(id))) {
    const isFound = Boolean(list.isSearch) && list.rows.some((row) => row?.emailId === email.id);

    initial.set(email.id, !email.keywords.$seen || Boolean(email.keywords.$draft) || email === last || isFound);
  }
  return [
    (id) => chosen[id] ?? initial.get(id) ?? false,
    (ids, isExpanded) => setChosen((known) => ({ ...known, ...Object.fromEntries(ids.map((id) => [id, isExpanded])) })),
  ];
}

let printOpenThread: (() => Promise<void>) | undefined;

/* Prints the open conversation, with all its messages expanded. */
export async function printConversation(): Promise<void> {
  await printOpenThread?.();
}

/* The shortcuts press these buttons by their `data-key`. */
function ReplyButtons({ target, load }: { target: EmailSummary; load: Load }): JSX.Element {
  const buttons: [key: string, label: string, icon: string, work: (email: Email) => unknown][] = [
    ['reply', t('Reply'), Reply, reply],
    ['all', t('Reply all'), ReplyAll, (email) => reply(email, true)],
    ['forward', t('Forward'), Forward, forward],
  ];

  return (
    <>
      {buttons.map(([key, label, icon, work]) => (
        <button
          key={key}
          type="button"
          class="reply-button plain"
          data-key={key}
          aria-label={label}
          title={label}
          onClick={() => load(target).then(work)}
        >
          <Icon of={icon} />
          <span>{label}</span>
        </button>
      ))}
    </>
  );
}

function Thread({ thread, emails }: { thread: Id; emails: EmailSummary[] }): JSX.Element {
  const pane = useRef<HTMLDivElement>(null);
  const load = useLoad();
  const [isExpanded, setExpanded] = useExpansion(emails);
  const previews = usePreviews(emails.filter(({ id }) => !isExpanded(id)));
  const [printed, setPrinted] = useState<Id[]>(); // undefined: all
  const ids = emails.map(({ id }) => id);
  const markRead = useMarkRead();
  const target = emails.findLast(({ keywords }) => !keywords.$draft);

  useEffect(() => {
    pane.current?.querySelector('h1')?.focus({ preventScroll: true });
    pane.current?.querySelector('.message + .message.open:not(.open ~ *)')?.scrollIntoView({ block: 'nearest' });
  }, []);

  async function printMessages(chosen: Id[]): Promise<void> {
    setExpanded(chosen, true);
    setPrinted(chosen);
    addEventListener('afterprint', () => setPrinted(undefined), { once: true });
    if (pane.current) await printPart(pane.current);
  }

  useEffect(() => {
    printOpenThread = () => printMessages(ids);
    return () => {
      printOpenThread = undefined;
    };
  });

  const expansion: MenuItem = ids.every(isExpanded)
    ? { label: t('Collapse all'), icon: ChevronsDownUp, run: () => setExpanded(ids, false) }
    : { label: t('Expand all'), icon: ChevronsUpDown, run: () => setExpanded(ids, true) };
  const printing: MenuItem = { label: t('Print'), icon: Printer, run: printConversation };

  return (
    <>
      <Toolbar
        isOpen
        leading={target && <ReplyButtons target={target} load={load} />}
        more={ids.length > 1 ? [expansion, printing] : [printing]}
      />
      <div ref={pane} class="thread">
        <h1 tabindex={-1} dir="auto">
          <Highlighted text={emails[0]?.subject || t('(no subject)')} />
        </h1>
        <LabelChips emails={emails} />
        {emails.map((email) => (
          <MessageCard
            key={email.id}
            summary={email}
            preview={email.preview ?? previews.get(email.id)}
            isExpanded={isExpanded(email.id)}
            isPrinted={printed?.includes(email.id) ?? true}
            load={load}
            markRead={() => markRead(email)}
            toggle={() => setExpanded([email.id], !isExpanded(email.id))}
            print={() => printMessages([email.id])}
          />
        ))}
        <InlineComposers thread={thread} accountId={list.accountId} />
      </div>
    </>
  );
}

export function Conversation({ thread }: { thread: Id }): JSX.Element {
  const emails = useEmails(thread);
  const { accountId } = list;
  const [isLoaded, error] = useQuery(useCallback(() => openThreads([thread]).then(() => true), [thread, accountId]));

  if (emails.length) return <Thread key={`${accountId} ${thread}`} thread={thread} emails={emails} />;
  return (
    <>
      <Toolbar isOpen />
      <div class="thread">
        {error && <ErrorMessage>{error}</ErrorMessage>}
        {!error && (isLoaded ? <p class="quiet">{t('This conversation no longer exists.')}</p> : <Loading />)}
      </div>
    </>
  );
}
