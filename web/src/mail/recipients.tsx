/* A field for several recipients, with address completion (an ARIA combobox). */
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { isAddress, loadContacts, matchContacts, nameOf, parseAddresses, searchContacts } from './contacts.ts';

function Person({ one, isRefused, remove }) {
  return (
    <li class={isAddress(one.email) && !isRefused ? 'person' : 'person wrong'} title={one.email}>
      {isRefused ? one.email : nameOf(one)}
      <button type="button" aria-label={`Remove ${one.email}`} onClick={remove}>
        ×
      </button>
    </li>
  );
}

/* `people`: [{ name, email }]; `change` gets the new ones.  `refused`: the addresses that the server has refused. */
export function Recipients({ label, people, refused = [], change, autofocus }) {
  const id = useId();
  const input = useRef();
  const [text, setText] = useState('');
  const [at, setAt] = useState(0); // the choice that Enter takes
  const [, drawAgain] = useState(0);
  const choices = matchContacts(text, people);
  const isOpen = choices.length > 0;

  // Before the first paint: later, it could take the focus from a field that the user has chosen.
  useLayoutEffect(() => {
    if (autofocus) input.current.focus();
  }, []);

  function take(more) {
    setText('');
    setAt(0);
    if (more.length) change([...people, ...more.filter(({ email }) => !people.some((one) => one.email === email))]);
  }

  async function type(event) {
    const now = event.currentTarget.value;

    setAt(0);
    if (/[,;\n]\s*$/.test(now) && parseAddresses(now).every(({ email }) => isAddress(email))) return take(parseAddresses(now));
    setText(now);
    await loadContacts();
    drawAgain(Math.random());
    if (!matchContacts(now, people).length && (await searchContacts(now))) drawAgain(Math.random());
    return undefined;
  }

  function press(event) {
    const { key } = event;

    if (isOpen && (key === 'ArrowDown' || key === 'ArrowUp')) {
      setAt((at + (key === 'ArrowDown' ? 1 : choices.length - 1)) % choices.length);
    } else if (key === 'Enter' || (key === 'Tab' && text.trim() && !event.shiftKey && isOpen && !isAddress(text.trim()))) {
      if (!text.trim()) return;
      take(isOpen && !isAddress(text.trim()) ? [choices[at]] : parseAddresses(text));
    } else if (key === 'Escape' && text) {
      setText('');
    } else if (key === 'Backspace' && !text && people.length) {
      change(people.slice(0, -1));
    } else {
      return;
    }
    event.preventDefault();
    event.stopPropagation();
  }

  return (
    <div class="recipients">
      <label for={id}>{label}</label>
      <div class="chosen">
        <ul aria-label={`${label}: selected`}>
          {people.map((one, i) => (
            <Person
              key={one.email}
              one={one}
              isRefused={refused.includes(one.email)}
              remove={() => {
                change(people.filter((_, n) => n !== i));
                input.current.focus();
              }}
            />
          ))}
        </ul>
        <input
          ref={input}
          id={id}
          role="combobox"
          aria-expanded={isOpen}
          aria-controls={`${id}-list`}
          aria-autocomplete="list"
          aria-activedescendant={isOpen ? `${id}-${at}` : undefined}
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          value={text}
          onInput={type}
          onKeyDown={press}
          onFocus={loadContacts}
          onBlur={() => take(parseAddresses(text))}
          onPaste={(event) => {
            const more = parseAddresses(event.clipboardData.getData('text'));
            if (text || !more.length || !more.every(({ email }) => isAddress(email))) return;
            event.preventDefault();
            take(more);
          }}
        />
        <ul id={`${id}-list`} role="listbox" aria-label="Suggested recipients" class="choices" hidden={!isOpen}>
          {choices.map((one, i) => (
            <li
              key={one.email}
              id={`${id}-${i}`}
              role="option"
              aria-selected={i === at}
              onMouseDown={(event) => {
                // before the field loses the focus
                event.preventDefault();
                take([one]);
              }}
            >
              {one.name && <strong>{one.name}</strong>} <span class="quiet">{one.email}</span>
            </li>
          ))}
        </ul>
      </div>
    </div>
  );
}
