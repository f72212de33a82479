/* The form for one filter. */
import { Plus, X } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { useWork } from '../../../forms.tsx';
import { t } from '../../../i18n.ts';
import { Icon, IconButton } from '../../../icon.tsx';
import { RequestError } from '../../../node.ts';
import { ErrorMessage } from '../../../notices.tsx';
import {
  type Action,
  type Condition,
  type Filter,
  isPlacement,
  type SizeCondition,
  type TextCondition,
  type TextTest,
} from '../../../rules.ts';
import { type Choices, FolderSelect, LabelSelect, Select } from '../choices.tsx';
import { actionChoices, fieldChoices } from './describe.ts';

interface Editing<T> {
  value: T;
  onChange: (value: T) => void;
}

const NEW_CONDITION: Condition = { field: 'from', test: 'contains', text: '' };
const HEADER_NAME = /^[!-9;-~]+$/; // RFC 5322 3.6.8
const SIZE_MAX = 999_999;

export const NEW_FILTER: Filter = { match: 'all', conditions: [NEW_CONDITION], actions: [{ kind: 'move' }] };

function Input({
  label,
  value,
  onChange,
  ...more
}: Editing<string> & { label: string; [attribute: string]: unknown }): JSX.Element {
  return (
    <div class="field">
      <input
        aria-label={label}
        placeholder={label}
        value={value}
        required
        autocomplete="off"
        autocapitalize="none"
        dir="auto"
        onInput={(event) => onChange(event.currentTarget.value)}
        {...more}
      />
    </div>
  );
}

/* Conditions. ------------------------------------------------------------------------------------------------------- */

function withField(condition: Condition, field: Condition['field']): Condition {
  if (field === 'size') return { field, test: 'over', amount: 1, unit: 'M' };
  if (condition.field === 'size') return { field, test: 'contains', text: '' };
  return { field, test: field === 'body' && condition.test === 'is' ? 'contains' : condition.test, text: condition.text };
}

function TextInputs({ value, onChange }: Editing<TextCondition>): JSX.Element {
  const { field, header = '', test, text } = value;
  const tests: Choices<TextTest> = [
    ['contains', t('contains')],
    ['is', t('is')],
    ['lacks', t('does not contain')],
  ];

  return (
    <>
      {field === 'header' && (
        <Input label={t('Header name')} value={header} onChange={(name) => onChange({ ...value, header: name })} />
      )}
      <Select
        label={t('Comparison')}
        value={test}
        choices={tests.filter(([choice]) => choice !== 'is' || field !== 'body')}
        onChoose={(choice) => onChange({ ...value, test: choice })}
      />
      <Input
        label={t('Text')}
        placeholder={field === 'from' || field === 'to' ? t('Name or address') : t('Text')}
        value={text}
        onChange={(typed) => onChange({ ...value, text: typed })}
      />
    </>
  );
}

function SizeInputs({ value, onChange }: Editing<SizeCondition>): JSX.Element {
  return (
    <>
      <Select
        label={t('Comparison')}
        value={value.test}
        choices={[
          ['over', t('is larger than')],
          ['under', t('is smaller than')],
        ]}
        onChoose={(test) => onChange({ ...value, test })}
      />
      <Input
        label={t('Size')}
        type="number"
        min={1}
        max={SIZE_MAX}
        value={value.amount ? String(value.amount) : ''}
        onChange={(typed) => onChange({ ...value, amount: Number(typed) })}
      />
      <Select
        label={t('Unit')}
        value={value.unit}
        choices={[
          ['K', 'KiB'],
          ['M', 'MiB'],
        ]}
        onChoose={(unit) => onChange({ ...value, unit })}
      />
    </>
  );
}

function ConditionInputs({ value, onChange }: Editing<Condition>): JSX.Element {
  return (
    <>
      <Select
        label={t('Field')}
        value={value.field}
        choices={fieldChoices()}
        onChoose={(field) => onChange(withField(value, field))}
      />
      {value.field === 'size' ? (
        <SizeInputs value={value} onChange={onChange} />
      ) : (
        <TextInputs value={value} onChange={onChange} />
      )}
    </>
  );
}

/* Actions. ---------------------------------------------------------------------------------------------------------- */

function ActionInputs({ value: { kind, value = '' }, onChange }: Editing<Action>): JSX.Element {
  const setValue = (next: string): void => onChange({ kind, value: next });

  return (
    <>
      <Select label={t('Action')} value={kind} choices={actionChoices()} onChoose={(choice) => onChange({ kind: choice })} />
      {kind === 'move' && <FolderSelect label={t('Folder')} value={value} onChoose={setValue} />}
      {kind === 'label' && <LabelSelect label={t('Label')} value={value} onChoose={setValue} />}
      {kind === 'forward' && <Input label={t('Address')} type="email" value={value} onChange={setValue} />}
    </>
  );
}

/* The form. --------------------------------------------------------------------------------------------------------- */

interface LinesProps<T> extends Editing<T[]> {
  blank: T;
  addText: string;
  nameOf: (n: number) => string;
  removeText: (n: number) => string;
  children: (line: Editing<T>) => ComponentChildren;
}

/* One or more lines of inputs.  The focus goes to a line that is added, or that takes the place of a removed one. */
function Lines<T>({ value: lines, onChange, blank, addText, nameOf, removeText, children }: LinesProps<T>): JSX.Element {
  const root = useRef<HTMLDivElement>(null);
  const [focus, setFocus] = useState<{ line: number }>();

  useEffect(() => {
    if (focus) root.current?.children[focus.line]?.querySelector('select')?.focus();
  }, [focus]);

  function resize(next: T[], line: number): void {
    onChange(next);
    setFocus({ line: Math.min(line, next.length - 1) });
  }

  function remove(index: number): void {
    resize(
      lines.filter((_, i) => i !== index),
      index,
    );
  }

  return (
    <div ref={root}>
      {lines.map((line, index) => (
        <fieldset key={index} class="filter-line" aria-label={nameOf(index + 1)}>
          <div>
            {children({ value: line, onChange: (next) => onChange(lines.map((old, i) => (i === index ? next : old))) })}
          </div>
          {lines.length > 1 && <IconButton icon={X} label={removeText(index + 1)} onClick={() => remove(index)} />}
        </fieldset>
      ))}
      <button type="button" class="plain filter-add" onClick={() => resize([...lines, blank], lines.length)}>
        <Icon of={Plus} />
        {addText}
      </button>
    </div>
  );
}

/* Removes the blanks and the colon that come with pasted text. */
function cleanCondition(condition: Condition): Condition {
  if (condition.field === 'size') return condition;
  const text = condition.text.trim().normalize();
  const header = condition.header?.trim().replace(/\s*:$/, '');

  if (!text) throw new RequestError(t('A condition needs a text to look for.'));
  if (condition.field === 'header' && !HEADER_NAME.test(header ?? ''))
    throw new RequestError(t('“{name}” is not the name of a header, such as X-Priority.', { name: header ?? '' }));
  return { ...condition, text, header };
}

function clean({ match, conditions, actions }: Filter): Filter {
  if (actions.filter(isPlacement).length > 1) throw new RequestError(t('A filter can move or discard a message only once.'));
  return { match, conditions: conditions.map(cleanCondition), actions };
}

interface EditorProps {
  label: string;
  initial: Filter;
  save: (filter: Filter) => Promise<void>;
  cancel: () => void;
}

export function FilterEditor({ label, initial, save, cancel }: EditorProps): JSX.Element {
  const form = useRef<HTMLFormElement>(null);
  const [filter, setFilter] = useState(initial);
  const [isBusy, error, submit] = useWork(() => save(clean(filter)));

  useEffect(() => form.current?.querySelector('select')?.focus(), []);
  return (
    <form
      ref={form}
      class="bare filter-editor"
      aria-label={label}
      onSubmit={(event) => {
        event.preventDefault();
        submit();
      }}
    >
      <div class="filter-heading">
        <h2>{t('If a new message meets')}</h2>
        <Select
          label={t('Conditions to meet')}
          value={filter.match}
          choices={[
            ['all', t('all of these conditions')],
            ['any', t('any of these conditions')],
          ]}
          onChoose={(match) => setFilter({ ...filter, match })}
        />
      </div>
      <Lines
        value={filter.conditions}
        onChange={(conditions) => setFilter({ ...filter, conditions })}
        blank={NEW_CONDITION}
        addText={t('Add condition')}
        nameOf={(n) => t('Condition {n}', { n })}
        removeText={(n) => t('Remove condition {n}', { n })}
      >
        {(line) => <ConditionInputs {...line} />}
      </Lines>
      <div class="filter-heading">
        <h2>{t('Then')}</h2>
      </div>
      <Lines<Action>
        value={filter.actions}
        onChange={(actions) => setFilter({ ...filter, actions })}
        blank={{ kind: 'read' }}
        addText={t('Add action')}
        nameOf={(n) => t('Action {n}', { n })}
        removeText={(n) => t('Remove action {n}', { n })}
      >
        {(line) => <ActionInputs {...line} />}
      </Lines>
      {error && <ErrorMessage>{error}</ErrorMessage>}
      <div class="actions">
        <button type="submit" class="main" aria-disabled={isBusy}>
          {isBusy ? t('Working…') : t('Save filter')}
        </button>
        <button type="button" onClick={cancel}>
          {t('Cancel')}
        </button>
      </div>
    </form>
  );
}
