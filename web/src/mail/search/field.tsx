/* The search field, which searches as the user types, and the line below it with the scope and any warnings. */
import { CircleHelp, Search as SearchIcon } from 'lucide-static';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

import { showModal } from '../../dialog.tsx';
import { t } from '../../i18n.ts';
import { Icon, IconButton } from '../../icon.tsx';
import { unreachable } from '../../node.ts';
import { focusList } from '../selection.ts';
import type { View } from '../view.ts';
import { MatchesElsewhere } from './elsewhere.tsx';
import { currentSearch, search } from './state.ts';
import type { Problem } from './syntax.ts';

const DEBOUNCE_MS = 200;

function showHelp(): Promise<void> {
  const examples = [
    ['from:ada  to:ben  cc:me', t('Sender or recipient')],
    ['subject:"annual report"', t('Exact words, here in the subject')],
    ['/colou?r/  subject:/^order \\d+/', t('Regular expression')],
    ['invoice OR receipt', t('Either word')],
    ['-from:ada', t('Excludes what matches')],
    ['in:archive  label:work', t('Folder or label')],
    ['has:attachment  filename:pdf', t('Attachments')],
    ['larger:5M  smaller:100K', t('Size of the message')],
    ['is:unread  is:starred', t('Unread or starred')],
    ['after:2026-01  before:2026-12-24', t('Date of arrival')],
  ];

  return showModal({
    title: t('Search operators'),
    kind: 'search-help',
    render: (close) => (
      <>
        <dl>
          {examples.map(([example, meaning]) => (
            <div key={example}>
              <dt>
                <code>{example}</code>
              </dt>
              <dd>{meaning}</dd>
            </div>
          ))}
        </dl>
        <div class="actions">
          <button type="button" onClick={() => close()}>
            {t('Close')}
          </button>
        </div>
      </>
    ),
  });
}

export function Search(): JSX.Element {
  const field = useRef<HTMLInputElement>(null);
  const timer = useRef<number | undefined>(undefined);

  function apply(): void {
    search.set({ ...search.get(), words: field.current?.value ?? '' });
  }

  function follow({ words }: { words: string }): void {
    clearTimeout(timer.current);
    if (field.current && field.current.value !== words) field.current.value = words;
  }

  useEffect(() => search.subscribe(follow), []);
  return (
    <search class="search">
      <form
        onSubmit={(event) => {
          event.preventDefault();
          apply();
          focusList();
        }}
      >
        <Icon of={SearchIcon} />
        <input
          ref={field}
          id="search"
          type="search"
          aria-label={t('Search mail')}
          placeholder={t('Search mail')}
          defaultValue={search.get().words}
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          onInput={() => {
            clearTimeout(timer.current);
            timer.current = setTimeout(apply, DEBOUNCE_MS);
          }}
        />
      </form>
      <IconButton icon={CircleHelp} label={t('Search operators')} onClick={showHelp} />
    </search>
  );
}

function describe({ operator, value }: Problem): string {
  if (value === undefined) return t('Unknown operator “{operator}:”. It is searched for as text.', { operator });
  if (operator === 'in') return t('There is no folder “{name}”.', { name: value });
  if (operator === 'label') return t('There is no label “{name}”.', { name: value });
  return t('“{value}” is not a valid value for “{operator}:”.', { operator, value });
}

export function SearchScope({ view }: { view: View }): JSX.Element | undefined {
  const { words, everywhere } = search.use();
  const { filter, problems, namesFolder, hasPattern } = currentSearch(view.accountId);
  const isOffline = unreachable.use();

  if (!filter) return undefined;
  return (
    <div class="search-scope">
      {!namesFolder && (
        <div class="actions">
          <button type="button" aria-pressed={everywhere} onClick={() => search.set({ words, everywhere: true })}>
            {t('All folders')}
          </button>
          <button type="button" aria-pressed={!everywhere} onClick={() => search.set({ words, everywhere: false })}>
            {t('Only {folder}', { folder: view.title })}
          </button>
          {everywhere && !isOffline && <MatchesElsewhere shown={view.accountId} />}
        </div>
      )}
      <div role="status">
        {hasPattern && isOffline && <p>{t('Searching by regular expression needs a connection to the server.')}</p>}
        {[...new Set(problems.map(describe))].map((text) => (
          <p key={text}>{text}</p>
        ))}
      </div>
    </div>
  );
}
