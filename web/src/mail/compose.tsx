/* The composer: a window for each open draft. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { showDialog } from '../dialog.tsx';
import { size } from '../format.ts';
import { Field } from '../forms.tsx';
import { me } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { isAddress } from './contacts.ts';
import { isEmbedded, plainTextOf } from './draft_body.ts';
import {
  attach,
  change,
  close,
  detach,
  discard,
  identities,
  identityOf,
  isEmpty,
  loadIdentities,
  localDrafts,
  removeStaleDrafts,
  restoreDrafts,
  setIdentity,
  update,
} from './drafts.ts';
import { MessageFrame } from './message_frame.tsx';
import { resumeEditing, resumeSend, send, usePendingSends } from './outbox.ts';
import { Recipients } from './recipients.tsx';

const CLEAN_MS = 60_000;

function Files({ letter }) {
  const listed = letter.files
    .filter((file) => !isEmbedded(letter, file))
    .map((file) => ({ ...file, name: file.name ?? 'attachment' }));

  if (!listed.length) return null;
  return (
    <ul class="files" aria-label="Attachments">
      {listed.map((file) => (
        <li key={file.id} class={file.why ? 'wrong' : ''}>
          <span>{file.name}</span> <span class="quiet">{size(file.size)}</span>
          {file.part < 1 && !file.why && <progress value={file.part} aria-label={`${file.name} is being uploaded`} />}
          {file.why && <span role="alert">{file.why}</span>}
          <button type="button" aria-label={`Remove ${file.name}`} onClick={() => detach(letter.id, file.id)}>
            ×
          </button>
        </li>
      ))}
    </ul>
  );
}

/* The HTML that is sent unchanged below the typed text (draft_body.ts). */
function Original({ letter }) {
  async function convert() {
    const yes = await showDialog({
      title: 'Edit as plain text?',
      yes: 'Convert',
      text: 'The formatting will be lost, and inline images will become attachments.',
    });

    if (yes) change(letter.id, { text: plainTextOf(letter), original: undefined });
  }

  return (
    <div class="below">
      <p>
        <span class="quiet">Sent unchanged, below your text:</span>
        <button type="button" class="plain" onClick={convert}>
          Edit as plain text…
        </button>
      </p>
      <MessageFrame html={letter.original.html} files={letter.files} title="Included message" kind="original" />
    </div>
  );
}

function From({ letter }) {
  const all = identities.use();

  if (all.length < 2) return null;
  return (
    <label class="line">
      <span>From</span>
      <select value={identityOf(letter)?.id} onChange={(event) => setIdentity(letter, event.currentTarget.value)}>
        {all.map(({ id, name, email }) => (
          <option value={id}>{name ? `${name} <${email}>` : email}</option>
        ))}
      </select>
    </label>
  );
}

/* Returns an error message if the recipients are missing or invalid; otherwise undefined. */
function lacks({ to, cc, bcc }) {
  const all = [...to, ...cc, ...bcc];
  const wrong = all.find(({ email }) => !isAddress(email));

  if (!all.length) return 'Add at least one recipient.';
  return wrong && `“${wrong.email}” is not a valid email address.`;
}

/* Formats a time for datetime-local, which has no time zone. */
function localTime(when) {
  return new Date(when - when.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

function tomorrow() {
  const day = new Date();

  day.setDate(day.getDate() + 1);
  day.setHours(8, 0, 0, 0);
  return day;
}

async function askUntil() {
  const said = await showDialog({
    title: 'Send later',
    yes: 'Schedule',
    field: { name: 'until', label: 'When', type: 'datetime-local', initial: localTime(tomorrow()), min: localTime(new Date()) },
  });

  return said && new Date(said.until);
}

function SendError({
  letter: {
    id,
    sendError: { text, recipients },
  },
}) {
  const advice = `Correct or remove ${recipients.length > 1 ? 'these addresses' : 'this address'}, then send the message again.`;

  return (
    <ErrorMessage dismiss={() => update(id, { sendError: undefined })}>
      {`The message was not sent.\n${text}${recipients.length ? `\n${advice}` : ''}`}
    </ErrorMessage>
  );
}

function Composer({ letter }) {
  const { id } = letter;
  const refused = letter.sendError?.recipients;
  const [why, setWhy] = useState();
  const [isOver, setOver] = useState(false); // files are being dragged over it
  const [hasCopies, setCopies] = useState(letter.cc.length + letter.bcc.length > 0);
  const section = useRef();
  const text = useRef();
  const picker = useRef();
  const before = useRef(document.activeElement);

  // Before the first paint, so that no keystroke is lost.
  useLayoutEffect(() => {
    if (letter.to.length) text.current.focus({ preventScroll: true });
    text.current.setSelectionRange(0, 0);
    text.current.scrollTop = 0;
    return () => before.current?.focus?.({ preventScroll: true });
  }, []);

  async function go(later) {
    // A recipient that is still being typed is added when its field loses the focus.
    document.activeElement?.blur();
    await new Promise(requestAnimationFrame);
    const now = localDrafts.get().find((one) => one.id === id);
    const wrong = lacks(now);
    setWhy(wrong);
    if (wrong) return;
    if (!now.subject && !(await showDialog({ title: 'Send without a subject?', yes: 'Send' }))) return;
    const until = later ? await askUntil() : undefined;
    if (until !== null) send(id, until);
  }

  async function throwAway() {
    if (
      isEmpty(letter) ||
      (await showDialog({ title: 'Discard this draft?', text: 'Your text will be lost.', yes: 'Discard' }))
    ) {
      await discard(id).catch(() => {}); // it is removed later
    }
  }

  function press(event) {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) go();
    else if (event.key === 'Escape') close(id);
    else return;
    event.preventDefault();
    event.stopPropagation();
  }

  return (
    <section
      ref={section}
      class={isOver ? 'composer over' : 'composer'}
      aria-label={letter.subject || 'New message'}
      onKeyDown={press}
      onDragOver={(event) => {
        if (!event.dataTransfer.types.includes('Files')) return;
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={(event) => section.current.contains(event.relatedTarget) || setOver(false)}
      onDrop={(event) => {
        setOver(false);
        if (!event.dataTransfer.files.length) return;
        event.preventDefault();
        attach(id, event.dataTransfer.files);
      }}
    >
      <div class="title">
        <h2>{letter.subject || 'New message'}</h2>
        <span class="quiet">{letter.isSaved ? letter.email && 'Saved' : letter.why ? 'Kept in this browser' : 'Saving…'}</span>
        <button type="button" class="plain" aria-label="Close, and keep the draft" onClick={() => close(id)}>
          ×
        </button>
      </div>
      {letter.sendError && <SendError letter={letter} />}
      <From letter={letter} />
      <Recipients
        label="To"
        people={letter.to}
        refused={refused}
        change={(to) => change(id, { to })}
        autofocus={!letter.to.length}
      />
      {hasCopies ? (
        <>
          <Recipients label="Cc" people={letter.cc} refused={refused} change={(cc) => change(id, { cc })} />
          <Recipients label="Bcc" people={letter.bcc} refused={refused} change={(bcc) => change(id, { bcc })} />
        </>
      ) : (
        <button type="button" class="plain copies" onClick={() => setCopies(true)}>
          Cc and Bcc
        </button>
      )}
      <label class="line">
        <span>Subject</span>
        <input value={letter.subject} spellcheck onInput={(event) => change(id, { subject: event.currentTarget.value })} />
      </label>
      <textarea
        ref={text}
        aria-label="Text"
        value={letter.text}
        spellcheck
        onInput={(event) => change(id, { text: event.currentTarget.value })}
        onPaste={(event) => {
          const { files } = event.clipboardData;
          if (!files.length) return;
          event.preventDefault();
          attach(id, files);
        }}
      />
      {letter.original && <Original letter={letter} />}
      <Files letter={letter} />
      {(why || letter.why) && <ErrorMessage>{why || letter.why}</ErrorMessage>}
      <div class="actions">
        <button type="button" class="main" onClick={() => go()}>
          Send
        </button>
        <button type="button" onClick={() => go(true)}>
          Send later…
        </button>
        <button type="button" onClick={() => picker.current.click()}>
          Attach files
        </button>
        <input
          ref={picker}
          type="file"
          multiple
          hidden
          onChange={(event) => {
            attach(id, event.currentTarget.files);
            event.currentTarget.value = '';
          }}
        />
        <button type="button" class="plain" onClick={throwAway}>
          Discard
        </button>
      </div>
    </section>
  );
}

/* Shows the messages whose submission is pending. */
function Waiting() {
  return usePendingSends().map(({ id, subject, isAway, isAsked, sendError }) => (
    <p key={id} class="waiting" role="status">
      {isAway
        ? `“${subject || 'No subject'}” will be sent as soon as a server responds.`
        : `Sending “${subject || 'No subject'}”…`}
      {!isAway && sendError && ` ${sendError.text}`}
      {(isAway || sendError) && !isAsked && (
        <button type="button" onClick={() => resumeEditing(id)}>
          Continue editing
        </button>
      )}
    </p>
  ));
}

/* Renders all open composers.  The page has one instance. */
export function Composers() {
  const { user } = me.use() ?? {};
  const open = localDrafts.use().filter((letter) => letter.state === 'open' && letter.user === user);

  useEffect(() => {
    const timer = setInterval(() => removeStaleDrafts().catch(() => {}), CLEAN_MS);

    loadIdentities().catch(() => {}); // retried on sending
    restoreDrafts(resumeSend);
    return () => clearInterval(timer);
  }, [user]);
  return (
    <div class="composers">
      <Waiting />
      {open.map((letter) => (
        <Composer key={letter.id} letter={letter} />
      ))}
    </div>
  );
}
