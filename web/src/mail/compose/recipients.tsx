/* A field for several recipients, with address completion (an ARIA combobox). */
import { X } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';

import { plural, t } from '../../i18n.ts';
import { Avatar, IconButton } from '../../icon.tsx';
import type { Address } from '../types.ts';
import { distinct, formatAddress, isAddress, parseAddresses } from './addresses.ts';
import { contactsVersion, loadContacts, matchContacts, type Suggestion, searchContacts } from './completion.ts';

const SEARCH_DELAY_MS = 200;

interface ChipProps {
  address: Address;
  isRefused: boolean;
  onEdit: () => void;
  onRemove: () => void;
}

/* The address is always shown: a name alone can mislead. */
function Chip({ address, isRefused, onEdit, onRemove }: ChipProps): JSX.Element {
  const { name, email } = address;

  return (
    <li
      class={isAddress(email) && !isRefused ? 'recipient' : 'recipient invalid'}
      title={formatAddress(address)}
      onDblClick={onEdit}
    >
      {name && name !== email && <bdi class="recipient-name">{name}</bdi>} <bdi class="recipient-email">{email}</bdi>
      <IconButton icon={X} label={t('Remove {name}', { name: email })} onClick={onRemove} />
    </li>
  );
}

function Suggested({ name, addresses, group }: Suggestion): JSX.Element {
  const email = addresses[0]?.email ?? '';

  return (
    <>
      <Avatar name={name} email={group ? (name ?? '') : email} />
      {name && <strong>{name}</strong>}{' '}
      <span class="quiet">
        {group ? plural('group of {n} address', 'group of {n} addresses', addresses.length) : email}
        {group?.missing ? ` · ${plural('{n} member has none', '{n} members have none', group.missing)}` : ''}
      </span>
    </>
  );
}

interface RecipientsProps {
  label: string;
  addresses: Address[];
  refused?: string[]; // by the server
  onChange: (addresses: Address[]) => void;
  children?: ComponentChildren; // at the end of the line
}

export function Recipients({ label, addresses, refused = [], onChange, children }: RecipientsProps): JSX.Element {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState('');
  const [picked, setPicked] = useState<number>(); // with the arrow keys

  contactsVersion.use();
  const choices = matchContacts(text, addresses);
  // A whole address is taken as it is typed, even if a longer one is known.
  const active = picked ?? (/@.+\.\w\w/.test(text) ? -1 : 0);
  const choice = choices[active];

  useEffect(() => {
    const timer = setTimeout(() => searchContacts(text), SEARCH_DELAY_MS);

    return () => clearTimeout(timer);
  }, [text]);

  function type(typed: string): void {
    setText(typed);
    setPicked(undefined);
    if (input.current && input.current.value !== typed) input.current.value = typed; // the next key may precede the render
  }

  function add(more: Address[]): void {
    type('');
    if (more.length) onChange([...addresses, ...distinct(more, addresses)]);
  }

  function remove(address: Address, typed = text): void {
    onChange(addresses.filter((other) => other !== address));
    type(typed);
    input.current?.focus();
  }

  /* A separator, or a whole list that arrives at once, completes the addresses.  A comma may also be part of a name. */
  function onInput(typed: string): void {
    const parsed = parseAddresses(typed);
    const isComplete = /[,;]\s*$/.test(typed) || (parsed.length > 1 && typed.length > text.length + 1);

    if (isComplete && parsed.every(({ email }) => isAddress(email))) add(parsed);
    else type(typed);
  }

  /* The input would drop the line breaks of a list. */
  function onPaste(event: ClipboardEvent): void {
    const pasted = event.clipboardData?.getData('text/plain') ?? '';
    const parsed = parseAddresses(pasted);

    if (!parsed.some(({ email }) => isAddress(email)) || (text && parsed.length === 1)) return;
    event.preventDefault();
    add([...parseAddresses(text), ...parsed]);
  }

  function onKeyDown(event: KeyboardEvent): void {
    const { key } = event;
    const last = addresses.at(-1);

    if (event.isComposing || event.ctrlKey || event.metaKey) return;
    if (choices.length && key === 'ArrowDown') setPicked((active + 1) % choices.length);
    else if (choices.length && key === 'ArrowUp') setPicked((active > 0 ? active : choices.length) - 1);
    else if (choice && (key === 'Enter' || (key === 'Tab' && !event.shiftKey))) add(choice.addresses);
    else if (key === 'Enter') add(parseAddresses(text));
    else if (key === 'Escape' && text) type('');
    else if (key === 'Backspace' && !text && last) remove(last);
    else return;
    event.preventDefault();
    event.stopPropagation();
  }

  return (
    <div class="composer-line">
      <label for={id}>{label}</label>
      <div class="recipients">
        <ul aria-label={t('{field}: selected', { field: label })}>
          {addresses.map((address) => (
            <Chip
              key={address.email}
              address={address}
              isRefused={refused.includes(address.email)}
              onEdit={() => remove(address, formatAddress(address))}
              onRemove={() => remove(address)}
            />
          ))}
        </ul>
        <input
          ref={input}
          id={id}
          role="combobox"
          aria-expanded={choices.length > 0}
          aria-controls={`${id}-list`}
          aria-autocomplete="list"
          aria-activedescendant={choice && `${id}-${active}`}
          placeholder=" " // for :placeholder-shown
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          onInput={(event) => onInput(event.currentTarget.value)}
          onKeyDown={onKeyDown}
          onFocus={loadContacts}
          onBlur={(event) => document.hasFocus() && add(parseAddresses(event.currentTarget.value))}
          onPaste={onPaste}
        />
        <div id={`${id}-list`} role="listbox" aria-label={t('Suggested recipients')} hidden={!choices.length}>
          {choices.map((suggestion, i) => (
            <div
              key={i}
              id={`${id}-${i}`}
              role="option"
              tabIndex={-1}
              aria-selected={i === active}
              onMouseDown={(event) => {
                event.preventDefault(); // the field keeps the focus
                add(suggestion.addresses);
              }}
            >
              <Suggested {...suggestion} />
            </div>
          ))}
        </div>
      </div>
      {children}
    </div>
  );
}
