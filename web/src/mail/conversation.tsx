/* The reading pane.  Unread messages and the last message are expanded. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { date } from '../format.ts';
import { ErrorMessage } from '../notices.tsx';
import { flagEmail, markRead } from './actions.ts';
import { File, Files } from './attachments.tsx';
import { fetchEmail, filesOf, partText, sourceOf } from './body.ts';
import { MessageFrame } from './message_frame.tsx';
import { MessageText } from './message_text.tsx';
import { forward, reply, resume } from './reply.ts';
import { emailsOf, list, mailboxOf, openThreads, version } from './store.ts';
import { Toolbar } from './toolbar.tsx';

const BODY_MAX = 2_000_000; // bytes displayed

export function AddressList({ of = [] }) {
  return (
    of?.map(({ name, email }, i) => (
      <>
        {i > 0 && ', '}
        <span title={email}>{name || email}</span>
      </>
    )) ?? null
  );
}

/* Renders the text and HTML parts in order. */
function Body({ email, files }) {
  return email.htmlBody.map((part, i) => {
    const { partId, type } = part;
    const value = partText(email, part);

    if (value === undefined) return null;
    return (
      <div key={partId}>
        {type === 'text/html' ? (
          <MessageFrame html={value} files={files} title={i ? `Message, part ${i + 1}` : 'Message'} />
        ) : (
          <MessageText text={value} />
        )}
        {email.bodyValues[partId].isTruncated && (
          <p class="quiet">This message is too long to show in full. Download “Original” for the whole message.</p>
        )}
      </div>
    );
  });
}

function Head({ email, whole }) {
  return (
    <dl class="people">
      <dt>From</dt>
      <dd>{email.from?.map(({ name, email: address }) => `${name ?? ''} <${address}>`.trim()).join(', ')}</dd>
      <dt>To</dt>
      <dd>
        <AddressList of={whole.to} />
      </dd>
      {whole.cc?.length > 0 && (
        <>
          <dt>Cc</dt>
          <dd>
            <AddressList of={whole.cc} />
          </dd>
        </>
      )}
    </dl>
  );
}

function Message({ email, isOpen, toggle }) {
  const [whole, setWhole] = useState();
  const [why, setWhy] = useState();
  const files = useMemo(() => whole && filesOf(whole), [whole]);

  useEffect(() => {
    if (isOpen && !whole) fetchEmail(email, BODY_MAX).then(setWhole, (trouble) => setWhy(trouble.message));
  }, [isOpen, email.id]);
  return (
    <article class={isOpen ? 'message open' : 'message'} aria-label={`From ${email.from?.[0]?.name || email.from?.[0]?.email}`}>
      <header>
        <button type="button" class="fold" aria-expanded={isOpen} onClick={toggle}>
          <strong>
            <AddressList of={email.from} />
          </strong>
          <time datetime={email.receivedAt}>{date(email.receivedAt)}</time>
        </button>
        <button
          type="button"
          class="star"
          aria-pressed={Boolean(email.keywords.$flagged)}
          aria-label="Flag"
          onClick={() => flagEmail(email)}
        >
          {email.keywords.$flagged ? '★' : '☆'}
        </button>
      </header>
      {why && !whole && <ErrorMessage>{why}</ErrorMessage>}
      {isOpen && !whole && !why && (
        <p class="quiet" role="status">
          Loading…
        </p>
      )}
      {isOpen && whole && (
        <>
          <Head email={email} whole={whole} />
          {/* Above the body, whose height changes as it loads: a button that moves loses clicks. */}
          <div class="actions">
            {email.keywords.$draft ? (
              <button type="button" data-key="reply" onClick={() => resume(whole)}>
                Continue editing
              </button>
            ) : (
              <>
                <button type="button" data-key="reply" onClick={() => reply(whole)}>
                  Reply
                </button>
                <button type="button" data-key="all" onClick={() => reply(whole, true)}>
                  Reply to all
                </button>
                <button type="button" data-key="forward" onClick={() => forward(whole)}>
                  Forward
                </button>
              </>
            )}
            <File file={sourceOf(whole)}>Original</File>
          </div>
          <Body email={whole} files={files} />
          <Files files={files} />
        </>
      )}
    </article>
  );
}

/* Returns the Emails of a thread.  Those in Trash or Junk are hidden, unless that folder is open. */
function useMails(thread) {
  version.use();
  const aside = ['trash', 'junk'].map((role) => mailboxOf(role)?.id).filter((id) => id && id !== list.mailbox);
  const mails = emailsOf(thread);
  const here = mails.filter(({ mailboxIds }) => !Object.keys(mailboxIds).every((id) => aside.includes(id)));

  return here.length ? here : mails;
}

export function Conversation({ thread }) {
  const mails = useMails(thread);
  const [toggled, setToggled] = useState({}); // { id: is it open }
  const [why, setWhy] = useState();
  const heading = useRef();
  const isHere = mails.length > 0;

  useEffect(() => {
    openThreads([thread]).catch((trouble) => setWhy(trouble.message));
  }, [thread]);
  useEffect(() => {
    if (isHere) heading.current.focus({ preventScroll: true });
  }, [thread, isHere]);
  useEffect(() => {
    // expand unread messages, and initially the last one; they stay expanded once read
    const fresh = mails.filter(({ id, keywords }) => !keywords.$seen && !(id in toggled));
    const last = Object.keys(toggled).length ? [] : mails.slice(-1);
    if (fresh.length + last.length === 0) return;
    setToggled({ ...toggled, ...Object.fromEntries([...fresh, ...last].map(({ id }) => [id, true])) });
    if (fresh.length) markRead([thread], true);
  }, [thread, mails.length]);

  if (why) return <ErrorMessage>{why}</ErrorMessage>;
  if (!isHere)
    return (
      <p class="quiet" role="status">
        Loading…
      </p>
    );
  return (
    <>
      <Toolbar isOpen />
      <h1 ref={heading} tabindex="-1">
        {mails[0].subject || '(no subject)'}
      </h1>
      {mails.map((email) => (
        <Message
          key={email.id}
          email={email}
          isOpen={toggled[email.id] ?? false}
          toggle={() => setToggled({ ...toggled, [email.id]: !toggled[email.id] })}
        />
      ))}
    </>
  );
}
