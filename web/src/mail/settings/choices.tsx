/* Drop-down lists, among them those of the user's folders and labels. */
import type { JSX } from 'preact';
import { useId } from 'preact/hooks';

import { showDialog } from '../../dialog.tsx';
import { t } from '../../i18n.ts';
import { showError } from '../../notices.tsx';
import { createFolder } from '../folders/create.ts';
import { flatten, folderTree, imapNameOf, isOutbox, pathOf } from '../folders/tree.ts';
import { editLabel } from '../labels/dialogs.tsx';
import { allLabels, labelOf, useLabels } from '../labels/labels.ts';
import { mailboxes } from '../store.ts';
import { settingsAccountId } from './account.ts';

export type Choices<T extends string> = readonly (readonly [value: T, text: string])[];

interface SelectProps<T extends string> {
  label: string;
  isLabelShown?: boolean;
  value: T;
  onChoose: (value: T) => void;
}

const CREATE = '/new'; // no folder has this name, and no label of ours this keyword

export function Select<T extends string>({
  label,
  isLabelShown,
  value,
  onChoose,
  choices,
  required,
}: SelectProps<T> & { choices: Choices<T>; required?: boolean }): JSX.Element {
  const id = useId();

  function onChange({ currentTarget: select }: Event & { currentTarget: HTMLSelectElement }): void {
    const choice = choices[select.selectedIndex];

    select.value = value; // until the choice has been accepted
    if (choice) onChoose(choice[0]);
  }

  return (
    <div class="field">
      <label for={id} class={isLabelShown ? undefined : 'visually-hidden'}>
        {label}
      </label>
      <select id={id} value={value} required={required} onChange={onChange}>
        {choices.map(([choice, text]) => (
          <option key={choice} value={choice}>
            {text}
          </option>
        ))}
      </select>
    </div>
  );
}

/* Returns the account's folders that mail can be filed in: [IMAP name, path for display]. */
export function targetFolders(): Choices<string> {
  return flatten(mailboxes.get() ? folderTree(settingsAccountId()) : [])
    .filter(({ folder }) => folder.role !== 'snoozed' && !isOutbox(folder))
    .map(({ folder }) => [imapNameOf(folder), pathOf(folder)]);
}

async function askForFolder(): Promise<string | undefined> {
  const typed = await showDialog<{ name: string }>({
    title: t('New folder'),
    yes: t('Create'),
    field: { name: 'name', label: t('Name') },
  });

  return typed && imapNameOf(await createFolder(settingsAccountId(), typed.name));
}

interface CreatingProps extends SelectProps<string> {
  choices: Choices<string>;
  createText: string;
  create: () => Promise<string | undefined>;
  required?: boolean;
}

/* A list whose last entry creates a new choice. */
function CreatingSelect({ choices, createText, create, onChoose, ...select }: CreatingProps): JSX.Element {
  async function choose(choice: string): Promise<void> {
    const value = choice === CREATE ? await create() : choice;

    if (value !== undefined) onChoose(value);
  }

  return (
    <Select {...select} choices={[...choices, [CREATE, createText]]} onChoose={(choice) => choose(choice).catch(showError)} />
  );
}

/* `value` is an IMAP name.  `none` is the text for ''; without it, a folder is required. */
export function FolderSelect({ none, ...select }: SelectProps<string> & { none?: string }): JSX.Element {
  mailboxes.use();
  const folders = targetFolders();
  const { value } = select;
  const missing: Choices<string> = value && !folders.some(([name]) => name === value) ? [[value, value]] : [];

  return (
    <CreatingSelect
      {...select}
      required={!none}
      choices={[['', none ?? t('Choose a folder…')], ...folders, ...missing]}
      createText={t('New folder…')}
      create={askForFolder}
    />
  );
}

/* `value` is a keyword. */
export function LabelSelect(select: SelectProps<string>): JSX.Element {
  useLabels();
  const keywords = new Set(['', ...allLabels().map(({ keyword }) => keyword), select.value]);

  return (
    <CreatingSelect
      {...select}
      required
      choices={[...keywords].map((keyword) => [keyword, keyword ? labelOf(keyword).name : t('Choose a label…')])}
      createText={t('New label…')}
      create={async () => (await editLabel())?.keyword}
    />
  );
}
