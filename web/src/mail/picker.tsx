/* A dialog to choose from a long list: typing narrows it, and Enter takes the first match. */
import { Check, Plus } from 'lucide-static';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { type Close, showModal } from '../dialog.tsx';
import { fold } from '../format.ts';
import { useWork } from '../forms.tsx';
import { t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import { ErrorMessage } from '../notices.tsx';

export interface Choice<T> {
  value: T;
  key: string;
  name: string;
  path?: string; // shown and searched instead of `name` while the list is narrowed
  note?: string;
  icon: string;
  class?: string;
  depth?: number;
  isChecked?: boolean;
}

interface Question<T> {
  title: string;
  fieldLabel: string;
  choices: Choice<T>[];
  create?: { label: (name: string) => string; run: (name: string) => Promise<T> };
}

/* Returns the choices that contain `typed`; those whose name equals it come first. */
function narrow<T>(choices: Choice<T>[], typed: string): Choice<T>[] {
  const wanted = fold(typed).replace(/\s*\/\s*/g, ' / ');
  const isExact = ({ name, path = name }: Choice<T>): number => Number([fold(name), fold(path)].includes(wanted));

  return choices.filter(({ name, path = name }) => fold(path).includes(wanted)).sort((a, b) => isExact(b) - isExact(a));
}

function onArrow(event: KeyboardEvent & { currentTarget: HTMLElement }): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const stops = [...event.currentTarget.querySelectorAll<HTMLElement>('input, li button')];

  if (!step) return;
  event.preventDefault();
  stops[stops.findIndex((stop) => stop.matches(':focus')) + step]?.focus();
}

function Picker<T>({ fieldLabel, choices, create, close }: Question<T> & { close: Close<T> }): JSX.Element {
  const [input, setInput] = useState('');
  const typed = input.trim();
  const matches = narrow(choices, typed);
  const isNew = typed && !matches.some(({ name, path = name }) => fold(path) === fold(typed));
  const [isBusy, error, startCreating] = useWork(async (name: string) => close(await create?.run(name)));

  /* Reads the field itself, since Enter may come before the last input is rendered. */
  function onSubmit(event: Event & { currentTarget: HTMLFormElement }): void {
    const name = event.currentTarget.querySelector('input')?.value.trim() ?? '';
    const [first] = narrow(choices, name);

    event.preventDefault();
    if (first) close(first.value);
    else if (name && create) startCreating(name);
  }

  return (
    <form onSubmit={onSubmit} onKeyDown={onArrow}>
      <div class="field">
        <input
          autofocus
          aria-label={fieldLabel}
          placeholder={fieldLabel}
          autocomplete="off"
          onInput={(event) => setInput(event.currentTarget.value)}
        />
      </div>
      {error && <ErrorMessage>{error}</ErrorMessage>}
      <ul>
        {matches.map(({ value, key, name, path = name, note, icon, class: kind, depth = 0, isChecked }) => (
          <li key={key}>
            <button
              type="button"
              class={kind}
              style={{ '--depth': typed ? 0 : depth }}
              aria-pressed={isChecked}
              onClick={() => close(value)}
            >
              <Icon of={icon} />
              <span class="picker-name">{typed ? path : name}</span>
              {note && <small>{note}</small>}
              {isChecked && <Icon of={Check} />}
            </button>
          </li>
        ))}
        {isNew && create && (
          <li>
            <button type="button" aria-disabled={isBusy} onClick={() => startCreating(typed)}>
              <Icon of={Plus} />
              <span class="picker-name">{create.label(typed)}</span>
            </button>
          </li>
        )}
        {!matches.length && !(isNew && create) && (
          <li class="quiet">{create ? t('Type a name to create one.') : t('No results.')}</li>
        )}
      </ul>
      <div class="actions">
        <button type="button" onClick={() => close()}>
          {t('Cancel')}
        </button>
      </div>
    </form>
  );
}

/* Resolves to the chosen or created value; undefined: cancelled. */
export function pick<T>(question: Question<T>): Promise<T | undefined> {
  return showModal<T>({ title: question.title, kind: 'picker', render: (close) => <Picker {...question} close={close} /> });
}
