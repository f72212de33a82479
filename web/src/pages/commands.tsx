/* What the pages that turn forms into commands have in common. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';

import { Field, type FieldProps } from '../forms.tsx';
import { t } from '../i18n.ts';
import { read, withoutCommands } from '../node.ts';
import { nodePhrase } from '../node_texts.ts';
import { withLanguages } from '../notices.tsx';
import type { User } from './types.ts';

const SUGGESTIONS = 10;
const TYPING_MS = 200;

/* { host: ' a ', tls: '', follow: true } → ['--host=a', '--follow'].  In this form, a value is never taken for an option. */
export function options(values: Record<string, string | boolean | null | undefined>): string[] {
  return Object.entries(values).flatMap(([name, value]) => {
    if (value === true) return [`--${name}`];
    const text = (value || '').trim();

    return text ? [`--${name}=${text}`] : [];
  });
}

/* "a, b\nc" → ['a', 'b', 'c'] */
export function splitList(text: string): string[] {
  return text.split(/[\s,;]+/).filter(Boolean);
}

/* Calls `reload` at intervals while the page is visible, never twice at once. */
export function usePolling(reload: () => Promise<void>, intervalMs: number): void {
  useEffect(() => {
    let isBusy = false;
    const timer = setInterval(async () => {
      if (document.hidden || isBusy) return;
      isBusy = true;
      await reload();
      isBusy = false;
    }, intervalMs);

    return () => clearInterval(timer);
  }, [reload, intervalMs]);
}

/* A success, with the node's own account of it. */
export function Outcome({ title, output }: { title: string; output: string }): JSX.Element {
  return (
    <div class="card good" role="status">
      <strong>{title}</strong>
      {output.trim() && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll it
        <pre class="command-output" tabIndex={0}>
          {withLanguages(
            withoutCommands(output)
              .trim()
              .replace(/.+/g, (line) => nodePhrase(line)),
          )}
        </pre>
      )}
    </div>
  );
}

export function MoreOptions({ children }: { children: ComponentChildren }): JSX.Element {
  return (
    <details class="more-options">
      <summary>{t('More options')}</summary>
      {children}
    </details>
  );
}

/* An input for a user's address.  The node makes the suggestions, as it may have too many users to list. */
export function UserField({ onInput, ...field }: FieldProps): JSX.Element {
  const id = useId();
  const [typed, setTyped] = useState<string>();
  const [names, setNames] = useState<string[]>([]);

  useEffect(() => {
    if (typed === undefined) return;
    const timer = setTimeout(async () => {
      const users = await read<User[]>(['user', 'list', `--search=${typed.trim()}`, `-n=${SUGGESTIONS}`]).catch(() => []);
      setNames(users.map(({ name }) => name));
    }, TYPING_MS);

    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <>
      <Field
        required
        autocomplete="off"
        list={id}
        {...field}
        onInput={(event) => {
          setTyped(event.currentTarget.value);
          onInput?.(event);
        }}
      />
      <datalist id={id}>
        {names.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}
