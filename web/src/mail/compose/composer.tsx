/* The composer of one draft. */
import { ChevronUp, Clock, Maximize2, Minimize2, Minus, Paperclip, Trash2, X } from 'lucide-static';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { showDialog } from '../../dialog.tsx';
import { plural, t } from '../../i18n.ts';
import { IconButton } from '../../icon.tsx';
import { ErrorMessage, showError, withLanguages } from '../../notices.tsx';
import { useCloseOnBack } from '../location.ts';
import { Attachments, Text } from './body.tsx';
import { closeDraft, discardDraft, isSaved } from './drafts.ts';
import { toggleFormat } from './edits.ts';
import { attach } from './files.ts';
import { Header } from './header.tsx';
import { ChosenOptions, OptionsMenu } from './options.tsx';
import { send } from './outbox.ts';
import { askSendTime, confirmSend, recipientError } from './send_checks.ts';
import { continueAsNew } from './sent_elsewhere.ts';
import { dropDraft, findDraft, isUntouched, updateDraft } from './state.ts';
import type { Draft, SendError } from './types.ts';

const FULL_SCREEN = '(max-width: 49.99rem)'; // as in compose.css

export const titleOf = ({ subject }: Draft): string => subject.trim() || t('New message');

function saveStatus(draft: Draft): string {
  if (draft.saveError) return t('Kept in this browser');
  if (!isSaved(draft)) return t('Saving…');
  return draft.stored ? t('Saved') : '';
}

function describe({ text, recipients }: SendError): string {
  const advice = plural(
    'Correct or remove this address, then send the message again.',
    'Correct or remove these addresses, then send the message again.',
    recipients.length,
  );

  return [t('The message was not sent.'), text, ...(recipients.length ? [advice] : [])].join('\n');
}

async function confirmDiscard(draft: Draft): Promise<void> {
  const question = { title: t('Discard this draft?'), text: t('Your text will be lost.'), yes: t('Discard') };

  if (isUntouched(draft) || (await showDialog(question))) await discardDraft(draft.id);
}

function focusText(composer: HTMLElement | null): void {
  const text = composer?.querySelector<HTMLElement>('textarea, .rich-text');

  text?.focus({ preventScroll: true });
  if (!(text instanceof HTMLTextAreaElement)) return;
  text.setSelectionRange(0, 0);
  text.scrollTop = 0;
}

/* Brings the user to a composer that is already open. */
export function revealComposer(id: string): void {
  const composer = document.getElementById(`composer-${id}`);

  updateDraft(id, { isMinimized: false });
  composer?.scrollIntoView({ block: 'nearest' });
  focusText(composer);
}

/* If the node refuses the draft, as it does over quota, the user chooses.  A version that was saved earlier stays in Drafts. */
async function closeComposer(id: string): Promise<void> {
  await closeDraft(id);
  const draft = findDraft(id);

  if (draft?.state !== 'open') return;
  const discards = await showDialog({
    title: t('This draft cannot be saved'),
    text: withLanguages(draft.saveError),
    yes: draft.stored ? t('Discard changes') : t('Discard'),
    no: t('Continue editing'),
  });

  if (discards) await dropDraft(id);
  else revealComposer(id);
}

function CloseButton({ id }: { id: string }): JSX.Element {
  return <IconButton icon={X} label={t('Close, and keep the draft')} onClick={() => closeComposer(id)} />;
}

export function MinimizedComposer({ draft }: { draft: Draft }): JSX.Element {
  const restore = (): void => updateDraft(draft.id, { isMinimized: false });

  return (
    <section class="composer minimized" aria-label={t('Draft: {subject}', { subject: titleOf(draft) })}>
      <div class="composer-title">
        <button type="button" class="plain" onClick={restore}>
          <span>{titleOf(draft)}</span>
        </button>
        <IconButton icon={ChevronUp} label={t('Continue editing')} onClick={restore} />
        <CloseButton id={draft.id} />
      </div>
    </section>
  );
}

function SentElsewhere({ draft }: { draft: Draft }): JSX.Element {
  return (
    <div class="composer-notice">
      <p role="alert">{t('This draft was already sent from another tab or device, so it was not sent again.')}</p>
      <div class="actions">
        <button type="button" onClick={() => discardDraft(draft.id)}>
          {t('Discard this copy')}
        </button>
        <button type="button" onClick={() => continueAsNew(draft)}>
          {t('Continue as a new message')}
        </button>
      </div>
    </div>
  );
}

function Actions({ draft, onSend }: { draft: Draft; onSend: (isLater: boolean) => unknown }): JSX.Element {
  const picker = useRef<HTMLInputElement>(null);

  function switchFormat({ currentTarget }: MouseEvent & { currentTarget: HTMLElement }): Promise<void> {
    if (document.activeElement?.matches('textarea, .rich-text')) currentTarget.focus(); // that element is replaced
    return toggleFormat(draft);
  }

  return (
    // The focus stays until the click: a recipient that becomes a chip could move the button from under the pointer.
    <div class="composer-actions" onMouseDownCapture={(event) => event.preventDefault()}>
      <button type="button" class="main" disabled={draft.isSentElsewhere} onClick={() => onSend(false)}>
        {t('Send')}
      </button>
      <IconButton icon={Clock} label={t('Send later…')} onClick={() => onSend(true)} />
      <IconButton icon={Paperclip} label={t('Attach files')} onClick={() => picker.current?.click()} />
      <input
        ref={picker}
        type="file"
        multiple
        hidden
        onChange={({ currentTarget }) => {
          attach(draft.id, currentTarget.files ?? []);
          currentTarget.value = '';
        }}
      />
      <button type="button" class="plain" aria-pressed={draft.html === undefined} onClick={switchFormat}>
        {t('Plain text')}
      </button>
      <OptionsMenu draft={draft} />
      <IconButton icon={Trash2} class="last" label={t('Discard')} onClick={() => confirmDiscard(draft)} />
    </div>
  );
}

export function Composer({ draft, isInline = false }: { draft: Draft; isInline?: boolean }): JSX.Element {
  const { id, sendError, saveError } = draft;
  const section = useRef<HTMLElement>(null);
  const [hasTriedToSend, setTriedToSend] = useState(false);
  const [isDropTarget, setDropTarget] = useState(false);
  const [isLarge, setLarge] = useState(false);
  const error = (hasTriedToSend && recipientError(draft)) || (saveError !== sendError?.text && saveError);

  useCloseOnBack(() => {
    if (!matchMedia(FULL_SCREEN).matches) return false;
    closeComposer(id).catch(showError);
    return true;
  });

  // Before the first paint, so that no keystroke is lost.
  useLayoutEffect(() => {
    const opener = document.activeElement;
    const element = section.current;

    if (!draft.to.length) element?.querySelector('input')?.focus({ preventScroll: true });
    else if (!draft.subject) element?.querySelector<HTMLElement>('.composer-line > input')?.focus({ preventScroll: true });
    else focusText(element);
    if (isInline) element?.scrollIntoView({ block: 'nearest' });
    return () => {
      if (opener instanceof HTMLElement && element?.contains(document.activeElement)) opener.focus({ preventScroll: true });
    };
  }, []);

  async function onSend(isLater: boolean): Promise<void> {
    // A recipient that is still being typed is added when its field loses the focus.
    section.current?.querySelector<HTMLElement>('.composer-actions .main')?.focus();
    const current = findDraft(id);

    setTriedToSend(true);
    if (!current || current.isSentElsewhere || recipientError(current) || !(await confirmSend(current))) return;
    const until = isLater ? await askSendTime() : undefined;

    if (until || !isLater) send(id, until);
  }

  async function onKeyDown(event: KeyboardEvent): Promise<void> {
    const isSend = event.key === 'Enter' && (event.ctrlKey || event.metaKey);

    event.stopPropagation(); // no shortcuts of the page
    if (event.isComposing || !(isSend || event.key === 'Escape')) return;
    event.preventDefault();
    await (isSend ? onSend(false) : closeComposer(id));
  }

  function onDragOver(event: DragEvent): void {
    if (!event.dataTransfer?.types.includes('Files')) return;
    event.preventDefault();
    setDropTarget(true);
  }

  function onDrop(event: DragEvent): void {
    if (event.defaultPrevented || !event.dataTransfer?.files.length) return;
    event.preventDefault();
    attach(id, event.dataTransfer.files);
  }

  return (
    <section
      ref={section}
      id={`composer-${id}`}
      class={['composer', isInline && 'inline', isLarge && 'large', isDropTarget && 'drop-target'].filter(Boolean).join(' ')}
      aria-label={t('Draft: {subject}', { subject: titleOf(draft) })}
      onKeyDown={onKeyDown}
      onDragOver={onDragOver}
      onDragLeave={() => setDropTarget(false)}
      onDropCapture={() => setDropTarget(false)}
      onDrop={onDrop}
    >
      <div class="composer-title">
        <h2>{titleOf(draft)}</h2>
        <span class="quiet">{saveStatus(draft)}</span>
        {!isInline && <IconButton icon={Minus} label={t('Minimise')} onClick={() => updateDraft(id, { isMinimized: true })} />}
        <IconButton
          icon={isLarge ? Minimize2 : Maximize2}
          class="wide-only"
          label={t('Full screen')}
          pressed={isLarge}
          onClick={() => setLarge(!isLarge)}
        />
        <CloseButton id={id} />
      </div>
      {sendError && (
        <ErrorMessage dismiss={() => updateDraft(id, { sendError: undefined })}>{describe(sendError)}</ErrorMessage>
      )}
      {draft.isSentElsewhere && <SentElsewhere draft={draft} />}
      <Header draft={draft} />
      <Text draft={draft} />
      <Attachments draft={draft} />
      <ChosenOptions draft={draft} />
      {draft.fileError && (
        <ErrorMessage dismiss={() => updateDraft(id, { fileError: undefined })}>{draft.fileError}</ErrorMessage>
      )}
      {error && <ErrorMessage>{error}</ErrorMessage>}
      <Actions draft={draft} onSend={onSend} />
    </section>
  );
}
