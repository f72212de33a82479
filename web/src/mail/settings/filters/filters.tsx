/* The list of filters, in the order in which they run. */
import { ArrowDown, ArrowUp, Pencil, Plus, Trash2 } from 'lucide-static';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { join } from '../../../format.ts';
import { locale, rich, t } from '../../../i18n.ts';
import { Icon, IconButton } from '../../../icon.tsx';
import { showError, showToast } from '../../../notices.tsx';
import { Page } from '../../../page.tsx';
import { expandFilter, type Filter, type StoredFilter } from '../../../rules.ts';
import { useLabels } from '../../labels/labels.ts';
import { route } from '../../location.ts';
import { mailboxes } from '../../store.ts';
import { settingsTitle, settingsUrl, settingsUser } from '../account.ts';
import { type RulesProps, WithRules } from '../with_rules.tsx';
import { describeAction, describeCondition } from './describe.ts';
import { FilterEditor, NEW_FILTER } from './editor.tsx';
import { proposedCondition } from './proposal.ts';

type Command = 'up' | 'down' | 'edit' | 'delete';

const alternatives = new Intl.ListFormat(locale, { type: 'disjunction' });

function Summary({ filter, n, run }: { filter: Filter; n: number; run: (command: Command) => void }): JSX.Element {
  const conditions = filter.conditions.map(describeCondition);

  return (
    <>
      <span class="filter-number" aria-hidden="true">
        {n}
      </span>
      <div class="what">
        <strong>{filter.match === 'any' ? alternatives.format(conditions) : join(conditions)}</strong>
        <div class="quiet">{filter.actions.map(describeAction).join(' · ')}</div>
      </div>
      <div class="filter-buttons">
        <IconButton class="up" icon={ArrowUp} label={t('Move filter {n} up', { n })} onClick={() => run('up')} />
        <IconButton class="down" icon={ArrowDown} label={t('Move filter {n} down', { n })} onClick={() => run('down')} />
        <IconButton class="edit" icon={Pencil} label={t('Edit filter {n}', { n })} onClick={() => run('edit')} />
        <IconButton icon={Trash2} label={t('Delete filter {n}', { n })} onClick={() => run('delete')} />
      </div>
    </>
  );
}

function spliced(filters: StoredFilter[], at: number, count: number, ...added: StoredFilter[]): StoredFilter[] {
  return [...filters.slice(0, at), ...added, ...filters.slice(at + count)];
}

function FilterList({ rules, save }: RulesProps): JSX.Element {
  const list = useRef<HTMLOListElement>(null);
  const addButton = useRef<HTMLButtonElement>(null);
  const [unsaved, setUnsaved] = useState<StoredFilter[]>(); // shown at once, so that a key can be pressed repeatedly
  const [proposed, setProposed] = useState(proposedCondition.get);
  const [editing, setEditing] = useState(proposed && rules.filters.length); // the index; past the end for a new filter
  const [focus, setFocus] = useState<{ index: number; button: Command }>();
  const filters = unsaved ?? rules.filters;
  const latest = useRef(filters);

  latest.current = filters;
  mailboxes.use();
  useLabels();
  useLayoutEffect(() => proposedCondition.set(undefined), []);
  useLayoutEffect(() => {
    if (focus)
      (list.current?.children[focus.index]?.querySelector<HTMLElement>(`.${focus.button}`) ?? addButton.current)?.focus();
  }, [focus]);

  async function replaceAll(next: StoredFilter[]): Promise<void> {
    setUnsaved(next);
    await save({ filters: next }).finally(() => setUnsaved((shown) => (shown === next ? undefined : shown)));
  }

  function closeEditor(index: number): void {
    setEditing(undefined);
    setProposed(undefined);
    setFocus({ index, button: 'edit' });
  }

  async function store(index: number, filter: Filter): Promise<void> {
    await save({ filters: spliced(filters, index, 1, filter) });
    closeEditor(index);
    showToast(t('Filter saved.'));
  }

  async function run(command: Command, filter: StoredFilter, index: number): Promise<void> {
    const others = spliced(filters, index, 1);
    const to = command === 'up' ? index - 1 : index + 1;

    if (command === 'edit') {
      setEditing(index);
    } else if (command === 'delete') {
      setFocus({ index, button: 'edit' });
      await replaceAll(others);
      showToast(t('Filter deleted.'), { name: t('Undo'), work: () => replaceAll(spliced(latest.current, index, 0, filter)) });
    } else if (to >= 0 && to < filters.length) {
      setFocus({ index: to, button: command });
      await replaceAll(spliced(others, to, 0, filter));
      showToast(t('The filter is now number {n} of {total}.', { n: to + 1, total: filters.length }));
    }
  }

  function editor(index: number, label: string, initial: Filter): JSX.Element {
    return (
      <FilterEditor label={label} initial={initial} save={(filter) => store(index, filter)} cancel={() => closeEditor(index)} />
    );
  }

  return (
    <>
      {rules.forward?.keep === false && (
        <p class="card">
          {rich('Filters do not run while all mail is forwarded without a copy. See {page}.', {
            page: <a href={settingsUrl('forwarding', route.get().accountId)}>{t('Forwarding and vacation')}</a>,
          })}
        </p>
      )}
      <p class="quiet">{t('Spam stays in Junk. A filter can delete it, but does not file, mark or forward it.')}</p>
      {filters.length > 0 ? (
        <ol ref={list} class={editing === undefined ? 'rows filters' : 'rows filters editing'} aria-label={t('Filters')}>
          {filters.map((filter, index) => (
            <li key={index}>
              {index === editing ? (
                editor(index, t('Edit filter {n}', { n: index + 1 }), expandFilter(filter))
              ) : (
                <Summary
                  filter={expandFilter(filter)}
                  n={index + 1}
                  run={(command) => run(command, filter, index).catch(showError)}
                />
              )}
            </li>
          ))}
        </ol>
      ) : (
        editing === undefined && <p class="quiet">{t('You have no filters yet.')}</p>
      )}
      {editing !== undefined && editing >= filters.length && (
        <div class="card">
          {editor(editing, t('New filter'), proposed ? { ...NEW_FILTER, conditions: [proposed] } : NEW_FILTER)}
        </div>
      )}
      {editing === undefined && (
        <button ref={addButton} type="button" class="main" onClick={() => setEditing(filters.length)}>
          <Icon of={Plus} />
          {t('Add filter')}
        </button>
      )}
    </>
  );
}

export function Filters(): JSX.Element {
  return (
    <Page
      title={settingsTitle(t('Filters'))}
      lead={t(
        'Filters run on new mail from top to bottom, until one moves or discards the message, or says to stop. Upper and lower case make no difference.',
      )}
    >
      <WithRules user={settingsUser()}>{(props) => <FilterList {...props} />}</WithRules>
    </Page>
  );
}
