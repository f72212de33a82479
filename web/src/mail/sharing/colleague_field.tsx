/* An input for a colleague's address, with completion. */
import type { JSX } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';

import { t } from '../../i18n.ts';
import { type Principal, searchPrincipals } from './principals.ts';

const SUGGESTIONS_MAX = 4;

interface Props {
  value: string;
  onChange: (value: string) => void;
  except: string[]; // addresses that are not suggested
  groups?: Principal[]; // that are suggested too
}

export function ColleagueField({ value, onChange, except, groups }: Props): JSX.Element {
  const id = useId();
  const [users, setUsers] = useState<Principal[]>([]);
  const [active, setActive] = useState(0);
  const [isOpen, setOpen] = useState(false);
  const text = value.trim().toLowerCase();
  const limit = SUGGESTIONS_MAX + Math.min(except.length, 100);
  const found = [...(groups ?? []), ...users];
  const isComplete = found.some(({ email }) => email === text);
  const suggestions = found
    .filter(({ email }) => isOpen && text && !isComplete && email.includes(text) && !except.includes(email))
    .slice(0, SUGGESTIONS_MAX);
  const current = suggestions[active];

  useEffect(() => {
    let isCurrent = true;

    if (text)
      searchPrincipals(text, limit).then(
        (list) => isCurrent && setUsers(list),
        () => {}, // submitting the form reports the cause
      );
    return () => {
      isCurrent = false;
    };
  }, [text, limit]);

  function choose({ email }: Principal): void {
    setOpen(false);
    onChange(email);
  }

  function onKeyDown(event: KeyboardEvent): void {
    if (!current) return;
    if (event.key === 'ArrowDown') setActive((active + 1) % suggestions.length);
    else if (event.key === 'ArrowUp') setActive((active + suggestions.length - 1) % suggestions.length);
    else if (event.key === 'Enter') choose(current);
    else if (event.key === 'Escape') setOpen(false);
    else return;
    event.preventDefault();
  }

  return (
    <div class="field share-colleague">
      <label for={id}>{t('Colleague')}</label>
      <input
        id={id}
        role="combobox"
        aria-autocomplete="list"
        aria-expanded={suggestions.length > 0}
        aria-controls={`${id}-list`}
        aria-activedescendant={current && `${id}-${current.id}`}
        placeholder={groups ? t('Address of a person or a group') : t('Email address')}
        inputMode="email"
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        required
        autofocus
        value={value}
        onInput={(event) => {
          setOpen(true);
          setActive(0);
          onChange(event.currentTarget.value);
        }}
        onKeyDown={onKeyDown}
        onBlur={() => setOpen(false)}
      />
      <div id={`${id}-list`} role="listbox" aria-label={t('Suggestions')} hidden={!suggestions.length}>
        {suggestions.map((principal) => (
          <button
            key={principal.id}
            id={`${id}-${principal.id}`}
            type="button"
            role="option"
            tabindex={-1}
            aria-selected={principal === current}
            onMouseDown={(event) => event.preventDefault()}
            onClick={() => choose(principal)}
          >
            {principal.email}
          </button>
        ))}
      </div>
    </div>
  );
}
