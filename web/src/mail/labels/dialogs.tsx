/* The dialogs that create, edit, delete and apply labels. */
import { Pencil, Tag, Trash2 } from 'lucide-static';
import type { JSX } from 'preact';

import { type Close, showDialog, showModal } from '../../dialog.tsx';
import { Field, useWork, valuesOf } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import type { MenuItem } from '../../menu.tsx';
import { ErrorMessage, showToast } from '../../notices.tsx';
import { navigate, route } from '../location.ts';
import { pick } from '../picker.tsx';
import type { EmailSummary } from '../types.ts';
import { allLabels, COLOURS, type Colour, deleteLabel, type Label, nextColour, saveLabel } from './labels.ts';

const NAME_MAX = 100; // characters

function ColourChoice({ initial }: { initial: Colour }): JSX.Element {
  const names: Record<Colour, string> = {
    red: t('Red'),
    orange: t('Orange'),
    green: t('Green'),
    blue: t('Blue'),
    purple: t('Purple'),
    yellow: t('Yellow'),
    teal: t('Teal'),
    grey: t('Grey'),
  };

  return (
    <fieldset class="label-colours">
      <legend>{t('Colour')}</legend>
      {COLOURS.map((colour) => (
        <input
          key={colour}
          type="radio"
          name="colour"
          value={colour}
          class={`label-${colour}`}
          aria-label={names[colour]}
          title={names[colour]}
          defaultChecked={colour === initial}
        />
      ))}
    </fieldset>
  );
}

function LabelForm({ label, close }: { label?: Label; close: Close<Label> }): JSX.Element {
  const [isBusy, error, save] = useWork(async (form: HTMLFormElement) => {
    const { name, colour } = valuesOf<Label>(form);
    close(await saveLabel(name, colour, label?.keyword));
  });

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        save(event.currentTarget);
      }}
    >
      <Field name="name" label={t('Name')} initial={label?.name} maxlength={NAME_MAX} autocomplete="off" required autofocus />
      <ColourChoice initial={label?.colour ?? nextColour()} />
      {error && <ErrorMessage>{error}</ErrorMessage>}
      <div class="actions">
        <button type="button" onClick={() => close()}>
          {t('Cancel')}
        </button>
        <button type="submit" class="main" aria-disabled={isBusy}>
          {label ? t('Save') : t('Create')}
        </button>
      </div>
    </form>
  );
}

/* Edits a label or, without one, creates one.  Resolves to the result; undefined: cancelled. */
export function editLabel(label?: Label): Promise<Label | undefined> {
  return showModal<Label>({
    title: label ? t('Edit label') : t('New label'),
    render: (close) => <LabelForm label={label} close={close} />,
  });
}

async function remove(label: Label): Promise<void> {
  const agreed = await showDialog({
    title: t('Delete the label {name}?', { name: label.name }),
    text: t('It will be removed from all messages. No message is deleted.'),
    yes: t('Delete'),
  });

  if (!agreed) return;
  await deleteLabel(label);
  if (route.get().view === `label:${label.keyword}`) navigate({ view: '' });
  showToast(t('Label {name} deleted.', { name: label.name }));
}

export function labelMenu(label: Label): MenuItem[] {
  return [
    { label: t('Rename or change colour…'), icon: Pencil, run: () => editLabel(label) },
    { label: t('Delete…'), icon: Trash2, run: () => remove(label) },
  ];
}

/* Resolves to the label that the user wants to add to `emails` or, if `isSet` for it, to remove. */
export function chooseLabel(emails: EmailSummary[], isSet: (label: Label) => boolean): Promise<Label | undefined> {
  return pick({
    title: t('Label as'),
    fieldLabel: t('Name of the label'),
    choices: allLabels(emails).map((label) => ({
      value: label,
      key: label.keyword,
      name: label.name,
      icon: Tag,
      class: `label-${label.colour}`,
      isChecked: isSet(label),
    })),
    create: { label: (name) => t('New label “{name}”', { name }), run: (name) => saveLabel(name, nextColour()) },
  });
}
