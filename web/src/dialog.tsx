/* Modal dialogs. */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';

import { dialogStack } from './dialog_stack.ts';
import { Checkbox, type CheckboxProps, Field, type FieldProps, Form, type FormValues, valuesOf } from './forms.tsx';
import { t } from './i18n.ts';

/* Closes the dialog.  Escape does so without a result. */
export type Close<T> = (result?: T) => void;

interface ModalOptions<T> {
  title: string;
  kind?: string; // a class
  render: (close: Close<T>) => ComponentChildren;
}

let serial = 0;

function Modal<T>({ title, kind, render, onClosed }: ModalOptions<T> & { onClosed: Close<T> }): JSX.Element {
  const id = useId();
  const dialog = useRef<HTMLDialogElement>(null);

  function close(result?: T): void {
    dialog.current?.close(); // restores the focus
    onClosed(result);
  }

  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} class={kind} aria-labelledby={id} onClose={() => onClosed()}>
      <h2 id={id}>{title}</h2>
      {render(close)}
    </dialog>
  );
}

/* Shows a dialog above any that are open.  Resolves to the result that it is closed with. */
export function showModal<T = void>(options: ModalOptions<T>): Promise<T | undefined> {
  return new Promise((resolve) => {
    const modal = <Modal key={serial++} {...options} onClosed={onClosed} />;

    function onClosed(result?: T): void {
      dialogStack.set(dialogStack.get().filter((other) => other !== modal));
      resolve(result);
    }
    dialogStack.set([...dialogStack.get(), modal]);
  });
}

export function Dialogs(): JSX.Element[] {
  return dialogStack.use();
}

/* Removes all dialogs, without results. */
export function closeDialogs(): void {
  dialogStack.set([]);
}

interface Question {
  title: string;
  text?: ComponentChildren;
  yes: string;
  no?: string; // instead of "Cancel"
  isSafe?: boolean; // agreeing destroys nothing; implied by `field`
  tick?: CheckboxProps;
  field?: FieldProps;
}

/* Asks a question.  Resolves to the values of its checkbox and input, or to undefined if it was cancelled.
 *
 *     showDialog({ title: t('New folder'), yes: t('Create'), field: { name: 'name', label: t('Name') } }) */
export function showDialog<V = FormValues>({ title, text, yes, no, isSafe, tick, field }: Question): Promise<V | undefined> {
  return showModal<V>({
    title,
    render: (close) => (
      <form
        onSubmit={(event) => {
          event.preventDefault();
          close(valuesOf<V>(event.currentTarget));
        }}
      >
        {text && <p>{text}</p>}
        {tick && <Checkbox {...tick} />}
        {field && <Field {...field} required autofocus />}
        <div class="actions">
          <button type="button" autofocus={!field} onClick={() => close()}>
            {no ?? t('Cancel')}
          </button>
          <button type="submit" class={field || isSafe ? 'main' : 'danger'}>
            {yes}
          </button>
        </div>
      </form>
    ),
  });
}

/* Shows a form that stays open, with its error, until `send` succeeds.  Resolves to the result of `send`. */
export function showForm<T>(
  title: string,
  button: string,
  send: (values: FormValues) => Promise<T>,
  fields: ComponentChildren,
): Promise<T | undefined> {
  return showModal<T>({
    title,
    render: (close) => (
      <Form send={async (values: FormValues) => close(await send(values))} button={button} cancel={() => close()} keep>
        {fields}
      </Form>
    ),
  });
}

interface DialogButtonProps {
  title: string; // of the dialog, and of the button that opens it
  button: string;
  send: (values: FormValues) => Promise<unknown>;
  kind?: string; // a class
  children: ComponentChildren; // the fields
}

/* A button for showForm(). */
export function DialogButton({ title, button, send, kind, children }: DialogButtonProps): JSX.Element {
  return <button type="button" class={kind} onClick={() => showForm(title, button, send, children)}>{`${title}…`}</button>;
}
