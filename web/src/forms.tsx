/* Buttons that run work, forms and their fields. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';

import { dialogStack } from './dialog_stack.ts';
import { t } from './i18n.ts';
import { messageOf } from './node.ts';
import { ErrorMessage, showError, showToast } from './notices.tsx';

/* Moves the focus to the heading if the focused button was removed, so that keyboard users keep their position. */
function keepFocus(): void {
  if (document.activeElement === document.body) document.querySelector('h1')?.focus({ preventScroll: true });
}

type Work<A extends unknown[]> = [isBusy: boolean, error: string | undefined, start: (...args: A) => Promise<void>];

/* Runs `work`, one call at a time. */
export function useWork<A extends unknown[]>(work: (...args: A) => unknown): Work<A> {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<string>();
  const isMounted = useRef(true);

  useEffect(
    () => () => {
      isMounted.current = false;
    },
    [],
  );

  async function start(...args: A): Promise<void> {
    if (isBusy) return;
    setBusy(true);
    setError(undefined);
    try {
      await work(...args);
    } catch (thrown) {
      if (isMounted.current) setError(messageOf(thrown));
      else showError(thrown);
    }
    setBusy(false);
    requestAnimationFrame(keepFocus);
  }
  return [isBusy, error, start];
}

interface ActionButtonProps {
  work: () => unknown;
  kind?: string; // a class
  about?: string; // names the button's target for screen readers
  children: string;
}

/* A button that runs `work` and shows its error. */
export function ActionButton({ work, kind, about, children }: ActionButtonProps): JSX.Element {
  const [isBusy, error, start] = useWork(work);
  const dialogsAtClick = useRef(0);
  const isAsking = dialogStack.use().length > dialogsAtClick.current; // the work waits for the user

  return (
    <>
      <button
        type="button"
        class={kind}
        aria-disabled={isBusy}
        aria-label={about && `${children}: ${about}`}
        onClick={() => {
          dialogsAtClick.current = dialogStack.get().length;
          start();
        }}
      >
        {isBusy && !isAsking ? t('Working…') : children}
      </button>
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </>
  );
}

export type FormValues = Record<string, string | undefined>;

export function valuesOf<V = FormValues>(form: HTMLFormElement): V {
  return Object.fromEntries(new FormData(form)) as V;
}

interface FormProps<V> {
  send: (values: V) => unknown;
  button: string;
  keep?: boolean;
  label?: string;
  kind?: string;
  cancel?: () => void; // adds that button
  children?: ComponentChildren;
}

/* Submits { name: value } to `send`, then resets the fields unless `keep` is set. */
export function Form<V = FormValues>({ send, button, keep, label, kind, cancel, children }: FormProps<V>): JSX.Element {
  const [isBusy, error, start] = useWork(async (form: HTMLFormElement) => {
    await send(valuesOf<V>(form));
    if (!keep) form.reset();
  });
  const submit = useRef<HTMLButtonElement>(null);
  const main = (
    <button ref={submit} type="submit" class="main" aria-disabled={isBusy}>
      {isBusy ? t('Working…') : button}
    </button>
  );

  // The error appears above the button, which may be at or below the edge of the screen.
  useEffect(() => {
    if (error) submit.current?.scrollIntoView({ block: 'nearest' });
  }, [error]);
  return (
    <form
      aria-label={label}
      class={kind}
      onSubmit={(event) => {
        event.preventDefault();
        start(event.currentTarget);
      }}
    >
      {children}
      {error && <ErrorMessage>{error}</ErrorMessage>}
      {cancel ? (
        <div class="actions">
          <button type="button" onClick={cancel}>
            {t('Cancel')}
          </button>
          {main}
        </div>
      ) : (
        main
      )}
    </form>
  );
}

export interface FieldProps {
  label: string;
  hint?: ComponentChildren;
  initial?: string; // the value at first and after a reset; a re-render keeps the typed text
  lines?: number; // makes it a text area
  choices?: readonly (readonly [value: string, text: string])[]; // makes it a drop-down list
  elementRef?: (element: HTMLInputElement | null) => void;
  onInput?: (event: Event & { currentTarget: { value: string } }) => void;
  [attribute: string]: unknown;
}

function Control({
  lines,
  choices,
  initial,
  attributes,
}: Pick<FieldProps, 'lines' | 'choices' | 'initial'> & { attributes: object }): JSX.Element {
  if (lines) return <textarea rows={lines} defaultValue={initial} {...attributes} />;
  if (!choices) return <input autocapitalize="none" spellcheck={false} defaultValue={initial} {...attributes} />;
  return (
    <select {...attributes}>
      {choices.map(([value, text]) => (
        <option key={value} value={value} selected={value === ('value' in attributes ? attributes.value : initial)}>
          {text}
        </option>
      ))}
    </select>
  );
}

/* A labelled input. */
export function Field({ label, hint, lines, choices, initial, elementRef, ...more }: FieldProps): JSX.Element {
  const id = useId();
  const attributes = { id, ref: elementRef, 'aria-describedby': hint ? `${id}-hint` : undefined, ...more };

  return (
    <div class="field">
      <label for={id}>{label}</label>
      <Control lines={lines} choices={choices} initial={initial} attributes={attributes} />
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

export interface CheckboxProps {
  label: ComponentChildren;
  hint?: ComponentChildren;
  initial?: boolean;
  onChange?: (event: Event & { currentTarget: HTMLInputElement }) => void;
  [attribute: string]: unknown;
}

export function Checkbox({ label, hint, initial, ...more }: CheckboxProps): JSX.Element {
  const id = useId();

  return (
    <div class="checkbox">
      <input type="checkbox" id={id} aria-describedby={hint ? `${id}-hint` : undefined} defaultChecked={initial} {...more} />
      <label for={id}>{label}</label>
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

/* Text with a button that copies it to the clipboard. */
export function Copyable({ text, label, secret }: { text: string; label: string; secret?: boolean }): JSX.Element {
  const [isCopied, setCopied] = useState(false);

  async function copy(): Promise<void> {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    showToast(t('Copied.'));
  }
  return (
    <span class={secret ? 'copy secret' : 'copy'}>
      <code>{text}</code>
      {navigator.clipboard && (
        <button type="button" aria-label={t('Copy {item}', { item: label })} onClick={copy}>
          {isCopied ? t('Copied') : t('Copy')}
        </button>
      )}
    </span>
  );
}
