/* Toasts, which report a success for a few seconds, and errors, which stay until they are dismissed. */
import type { ComponentChildren, JSX } from 'preact';

import { t } from './i18n.ts';
import { messageOf } from './node.ts';
import { ENGLISH } from './node_texts.ts';
import { observable } from './observable.ts';

export interface ToastAction {
  name: string;
  work: () => unknown;
  validMs?: number; // for how long it can work
}

const TOAST_MS = 6000;
const TOAST_WITH_ACTION_MS = 12000;
const ERRORS_MAX = 5; // shown at once; the oldest gives way

const toast = observable<{ text: string; action?: ToastAction } | null>(null);
const errors = observable<string[]>([]);
let toastTimer: number | undefined;

/* `action`: a follow-up, such as Undo. */
export function showToast(text: string, action?: ToastAction): void {
  clearTimeout(toastTimer);
  toast.set({ text, action });
  toastTimer = setTimeout(hideToast, action ? (action.validMs ?? TOAST_WITH_ACTION_MS) : TOAST_MS);
}

/* Adds a sentence to the toast, or shows it alone if that is gone. */
export function extendToast(text: string): void {
  showToast([toast.get()?.text, text].filter(Boolean).join(' '));
}

/* Withdraws the report of a success that was shown before the server had confirmed it. */
export function hideToast(): void {
  toast.set(null);
}

export function Toast(): JSX.Element {
  const { text, action } = toast.use() ?? {};

  async function act(): Promise<void> {
    hideToast();
    await action?.work();
  }

  return (
    <div class={text ? 'toast' : 'toast empty'}>
      <span role="status">{text}</span>
      {action && (
        <button type="button" onClick={act}>
          {action.name}
        </button>
      )}
    </div>
  );
}

/* Marks what the node's catalogue has left in English, for screen readers. */
export function withLanguages(text: ComponentChildren): ComponentChildren {
  if (typeof text !== 'string') return text;
  return text.split(ENGLISH).map((piece, i) => (i % 2 ? <span lang="en">{piece}</span> : piece));
}

/* With `dismiss`, the message has a button that calls this function. */
export function ErrorMessage({ dismiss, children }: { dismiss?: () => void; children: ComponentChildren }): JSX.Element {
  if (!dismiss)
    return (
      <p class="error" role="alert">
        {withLanguages(children)}
      </p>
    );
  return (
    <div class="error dismissible">
      <p role="alert">{withLanguages(children)}</p>
      <button type="button" onClick={dismiss}>
        {t('Dismiss')}
      </button>
    </div>
  );
}

function without(text: string): string[] {
  return errors.get().filter((other) => other !== text);
}

/* Shows an error that has no place of its own on the page. */
export function showError(error: unknown): void {
  const text = messageOf(error);

  errors.set([...without(text), text].slice(-ERRORS_MAX));
}

export function clearErrors(): void {
  errors.set([]);
}

export function Errors(): JSX.Element[] {
  return errors.use().map((text) => (
    <ErrorMessage key={text} dismiss={() => errors.set(without(text))}>
      {text}
    </ErrorMessage>
  ));
}
