/* The search field, which searches as the user types. */
import { useRef } from 'preact/hooks';

import { search } from './location.ts';

const PAUSE_MS = 200; // debounce delay

export function Search() {
  const { words, everywhere } = search.use();
  const field = useRef();
  const timer = useRef();

  function look() {
    clearTimeout(timer.current);
    search.set({ ...search.get(), words: field.current.value });
  }

  return (
    <form
      class="search"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        look();
        document.getElementById('list')?.focus();
      }}
    >
      <input
        ref={field}
        id="search"
        type="search"
        aria-label="Search mail"
        placeholder="Search"
        defaultValue={words}
        autocomplete="off"
        title="from:ada  to:ben  subject:horn  has:attachment  is:unread  before:2026-12-24  after:2026-01"
        onInput={() => {
          clearTimeout(timer.current);
          timer.current = setTimeout(look, PAUSE_MS);
        }}
      />
      <label class="where">
        <input
          type="checkbox"
          checked={everywhere}
          onChange={(event) => search.set({ ...search.get(), everywhere: event.currentTarget.checked })}
        />
        in all folders
      </label>
    </form>
  );
}

export function endSearch() {
  const field = document.getElementById('search');

  if (field) field.value = '';
  search.set({ ...search.get(), words: '' });
}
