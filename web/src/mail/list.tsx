/* The virtualized conversation list: only visible rows are rendered and fetched (store.ts). */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { me } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { openConversation, route } from './location.ts';
import { cursor, selected, selectTo, setCursor, targetThreads, toggle } from './selection.ts';
import { emails, emailsOf, list, mailboxOf, setVisibleRange, version } from './store.ts';

const ROW_REM = 4.75;
const SPARE = 6; // rows rendered outside the viewport

const days = new Intl.DateTimeFormat(undefined, { day: 'numeric', month: 'short' });
const years = new Intl.DateTimeFormat(undefined, { dateStyle: 'short' });
const hours = new Intl.DateTimeFormat(undefined, { timeStyle: 'short' });

/* Returns the time for today, the day for this year, otherwise the full date. */
function when(text) {
  const then = new Date(text),
    now = new Date();

  if (then.toDateString() === now.toDateString()) return hours.format(then);
  return (then.getFullYear() === now.getFullYear() ? days : years).format(then);
}

function first({ name, email }) {
  return email === me.get()?.user ? 'me' : name || email;
}

/* "Ada, Ben (3)"; for sent mail: "To: Cleo" */
function names(head, mails) {
  const isSent = list.mailbox && [mailboxOf('sent')?.id, mailboxOf('drafts')?.id].includes(list.mailbox);
  const people = isSent ? (head.to ?? []) : mails.flatMap(({ from }) => from ?? []);
  const all = [...new Set(people.map(first))].join(', ') || '(nobody)';

  return `${isSent ? 'To: ' : ''}${all}${mails.length > 1 ? ` (${mails.length})` : ''}`;
}

/* An SVG, because not every system has a font with a paper clip. */
function Clip() {
  return (
    <svg class="clip" viewBox="0 0 16 16">
      <path d="M13 7 7.5 12.5a3 3 0 0 1-4.3-4.3L9 2.5a2 2 0 0 1 2.9 2.9L6.3 11a1 1 0 0 1-1.4-1.4L10 4.5" />
    </svg>
  );
}

function Row({ at, isCursor, isPicked, isOpen }) {
  const head = emails.get(list.heads[at]);
  const style = { top: `${at * ROW_REM}rem`, height: `${ROW_REM}rem` };
  const common = {
    id: `row-${at}`,
    role: 'option',
    style,
    'aria-posinset': at + 1,
    'aria-setsize': list.total,
    'aria-selected': isPicked || isOpen,
  };

  if (!head) return <div {...common} class="row" aria-label="Loading…" />;
  const mails = emailsOf(head.threadId);
  const whole = mails.length ? mails : [head];
  const unread = whole.some(({ keywords }) => !keywords.$seen);
  const flagged = whole.some(({ keywords }) => keywords.$flagged);

  function click(event) {
    if (event.shiftKey) selectTo(at);
    else if (event.ctrlKey || event.metaKey || event.target.closest('.pick')) toggle(at);
    else {
      selected.set(new Set());
      setCursor(at);
      openConversation(head.threadId);
    }
  }

  function drag(event) {
    const ids = isPicked ? targetThreads() : [head.threadId];

    event.dataTransfer.setData('application/x-conversations', JSON.stringify(ids));
    event.dataTransfer.effectAllowed = 'move';
  }

  return (
    <div
      {...common}
      class={`row${unread ? ' unread' : ''}${isCursor ? ' cursor' : ''}${isPicked ? ' picked' : ''}`}
      draggable
      onClick={click}
      onDragStart={drag}
    >
      <span class="pick" aria-hidden="true" />
      <span class="visually-hidden">
        {unread && 'Unread. '}
        {flagged && 'Flagged. '}
        {head.hasAttachment && 'With attachment. '}
      </span>
      <span class="from">{names(head, whole)}</span>
      <time datetime={head.receivedAt}>{when(head.receivedAt)}</time>
      <span class="subject">{head.subject === undefined ? '(not available offline)' : head.subject || '(no subject)'}</span>
      <span class="signs" aria-hidden="true">
        {head.hasAttachment && <Clip />}
        {flagged && ' ★'}
      </span>
      <span class="preview">{head.preview}</span>
    </div>
  );
}

function remPx() {
  return parseFloat(getComputedStyle(document.documentElement).fontSize);
}

/* Returns [first, last] of the visible rows. */
function useSight(box) {
  const [sight, setSight] = useState([0, 20]);

  useLayoutEffect(() => {
    const see = () => {
      const row = ROW_REM * remPx();
      const { scrollTop, clientHeight } = box.current;
      const now = [Math.floor(scrollTop / row), Math.ceil((scrollTop + clientHeight) / row)];
      setSight((last) => (last[0] === now[0] && last[1] === now[1] ? last : now));
    };
    const watcher = new ResizeObserver(see);
    watcher.observe(box.current);
    box.current.addEventListener('scroll', see, { passive: true });
    return () => watcher.disconnect();
  }, []);
  return sight;
}

export function List({ label, none }) {
  const box = useRef();
  const [begin, end] = useSight(box);
  version.use();
  const at = cursor.use();
  const picked = selected.use();
  const { thread } = route.use();
  const total = list.total ?? 0;
  const rows = [];

  useEffect(() => setVisibleRange(begin, end), [begin, end, list]);
  useEffect(() => {
    // scroll the cursor into view
    const row = ROW_REM * remPx();
    const { scrollTop, clientHeight } = box.current;
    if (at * row < scrollTop) box.current.scrollTop = at * row;
    else if ((at + 1) * row > scrollTop + clientHeight) box.current.scrollTop = (at + 1) * row - clientHeight;
  }, [at]);
  useEffect(() => {
    box.current.scrollTop = 0;
  }, [list.filter]);
  useEffect(() => {
    // take the focus, so that the arrow keys work at once
    if (document.activeElement === document.body) box.current.focus({ preventScroll: true });
  }, []);

  for (let i = Math.max(0, begin - SPARE); i < Math.min(total, end + SPARE); i++) {
    const id = emails.get(list.heads[i])?.threadId;
    rows.push(
      <Row
        key={i}
        at={i}
        isCursor={i === at}
        isPicked={picked.has(id)}
        isOpen={!picked.size && id !== undefined && id === thread}
      />,
    );
  }
  return (
    <>
      {list.why && <ErrorMessage>{list.why}</ErrorMessage>}
      {list.isIncomplete && (
        <p class="quiet" role="status">
          Some messages are not stored on this computer, and their text was not searched.
        </p>
      )}
      <div
        ref={box}
        id="list"
        class="list"
        role="listbox"
        tabindex="0"
        aria-label={label}
        aria-multiselectable="true"
        aria-activedescendant={rows.some(({ key }) => key === at) ? `row-${at}` : undefined}
      >
        <div role="presentation" style={{ height: `${total * ROW_REM}rem` }}>
          {rows}
        </div>
        {list.total === 0 && (
          <p class="quiet" role="presentation">
            {none}
          </p>
        )}
      </div>
    </>
  );
}
