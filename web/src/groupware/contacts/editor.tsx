/* The editor of a contact. */
import { Plus, X } from 'lucide-static';
import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';

import { showModal } from '../../dialog.tsx';
import { Checkbox, Field, Form, useWork } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { Icon, IconButton } from '../../icon.tsx';
import { isAddress } from '../../mail/compose/addresses.ts';
import { RequestError } from '../../node.ts';
import { ErrorMessage } from '../../notices.tsx';
import { type Component, parse } from '../content.ts';
import { useDiscard } from '../parts.tsx';
import { type Resource, save } from '../resources.ts';
import {
  displayName,
  type Fields,
  type Item,
  LISTS,
  type ListName,
  listNames,
  readFields,
  typeNames,
  writeFields,
} from './fields.ts';
import { categoriesOf, type Group, setCategories, setMember } from './groups.ts';
import { Photo, readPhoto } from './photo.tsx';

interface EditorProps {
  resource: Resource;
  card: Component;
  groups: Group[]; // that it can belong to
  memberOf: string[]; // their ids, at first
}

const INPUT_MODES = { EMAIL: 'email', TEL: 'tel', ADR: 'text', URL: 'url' };

function ItemFields({ item, onChange }: { item: Item; onChange: (item?: Item) => void }): JSX.Element {
  const { name, type, parts } = item;
  const title = listNames()[name];
  const labels = name === 'ADR' ? ['', '', t('Street'), t('City'), t('State or region'), t('Postcode'), t('Country')] : [title];
  const types = Object.entries(typeNames()).filter(([key]) => name === 'TEL' || key === type || !['cell', 'fax'].includes(key));
  const setPart = (at: number, text: string): void =>
    onChange({ ...item, parts: labels.map((_, i) => (i === at ? text : (parts[i] ?? ''))) });

  return (
    <div class="item-fields">
      <div>
        {labels.map(
          (label, i) =>
            label && (
              <Field
                key={label}
                label={label}
                lines={parts[i]?.includes('\n') ? 2 : undefined}
                value={parts[i] ?? ''}
                inputMode={INPUT_MODES[name]}
                onInput={(event) => setPart(i, event.currentTarget.value)}
              />
            ),
        )}
      </div>
      <select
        class="share-level"
        aria-label={t('Type: {field}', { field: title })}
        value={type}
        onChange={(e) => onChange({ ...item, type: e.currentTarget.value })}
      >
        {types.map(([key, text]) => (
          <option key={key} value={key}>
            {text}
          </option>
        ))}
      </select>
      <IconButton
        icon={X}
        label={t('Remove {name}', { name: parts.filter(Boolean).join(', ') || title })}
        onClick={() => onChange()}
      />
    </div>
  );
}

function PhotoFields({ fields, onChange }: { fields: Fields; onChange: (photo: string) => void }): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const [, error, choose] = useWork(async (file?: File) => file && onChange(await readPhoto(file)));

  return (
    <div class="actions photo-fields">
      <Photo base64={fields.photo} name={displayName(fields)} email={fields.items[0]?.parts[0] ?? ''} />
      <input ref={input} type="file" accept="image/*" hidden onChange={(event) => choose(event.currentTarget.files?.[0])} />
      <button type="button" onClick={() => input.current?.click()}>
        {t('Choose a photo…')}
      </button>
      {fields.photo && (
        <button type="button" onClick={() => onChange('')}>
          {t('Remove the photo')}
        </button>
      )}
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </div>
  );
}

function check(fields: Fields, was: Fields): void {
  const isNew = ({ parts }: Item): boolean => !was.items.some((old) => old.parts[0] === parts[0]);
  const emails = fields.items.filter((item) => item.name === 'EMAIL' && isNew(item)).map(({ parts }) => parts[0]?.trim());
  const address = emails.find((email) => email && !isAddress(email));

  if (!displayName(fields)) throw new RequestError(t('Enter a name, a company or an email address.'));
  if (address) throw new RequestError(t('“{address}” is not an email address.', { address }));
}

async function store({ resource, card, groups }: EditorProps, was: Fields, is: Fields, chosen: string[]): Promise<void> {
  const edited = card.copy();
  const uid = card.text('UID').trim() || crypto.randomUUID();
  const categories = groups.filter((group) => !group.card && chosen.includes(group.id)).map(({ name }) => name);

  check(is, was);
  writeFields(edited, was, is);
  setCategories(edited, [...categoriesOf(card).filter((name) => categories.includes(name)), ...categories]);
  if (!card.text('UID').trim()) edited.set('UID', uid);
  await save(resource, edited);
  for (const { id, card: group, members } of groups)
    if (group && chosen.includes(id) !== members.some(({ href }) => href === resource.href))
      await setMember(group, uid, chosen.includes(id));
}

function Editor({ close, ...props }: EditorProps & { close: (isSaved?: boolean) => void }): JSX.Element {
  const { resource, card, groups, memberOf } = props;
  const was = useMemo(() => readFields(card), [card]);
  const blank = (name: ListName): Item => ({ name, type: name === 'TEL' ? 'cell' : '', parts: [] });
  const [initial] = useState(resource.etag ? was : { ...was, items: [blank('EMAIL'), blank('TEL')] });
  const [fields, setFields] = useState(initial);
  const [chosen, setChosen] = useState(memberOf);
  const inner = useRef<HTMLDivElement>(null);
  const cancel = useDiscard(inner, () => fields !== initial || chosen !== memberOf, close);
  const change = (changes: Partial<Fields>): void => setFields((old) => ({ ...old, ...changes }));
  const text = (name: Exclude<keyof Fields, 'items'>): object => ({
    value: fields[name],
    autocapitalize: 'words',
    onInput: (event: { currentTarget: { value: string } }) => change({ [name]: event.currentTarget.value }),
  });

  return (
    <Form send={() => store(props, was, fields, chosen).then(() => close(true))} button={t('Save')} cancel={cancel} keep>
      <div ref={inner} class="editor-fields two">
        <div>
          <PhotoFields fields={fields} onChange={(photo) => change({ photo })} />
          <div class="beside">
            <Field label={t('First name')} autofocus {...text('given')} />
            <Field label={t('Last name')} {...text('family')} />
            <Field label={t('Company')} {...text('company')} />
            <Field label={t('Job title')} {...text('jobTitle')} />
          </div>
          <Field
            label={t('Birthday')}
            type={/^(?:\d{4}-|$)/.test(was.birthday) ? 'date' : 'text'}
            initial={was.birthday}
            onInput={(e) => change({ birthday: e.currentTarget.value })}
          />
          <Field label={t('Notes')} lines={3} {...text('notes')} autocapitalize="sentences" />
        </div>
        <div>
          {fields.items.map((item, i) => (
            <ItemFields
              key={i}
              item={item}
              onChange={(next) => change({ items: fields.items.flatMap((other) => (other === item ? (next ?? []) : other)) })}
            />
          ))}
          <div class="actions add-items">
            {LISTS.map((name) => (
              <button
                key={name}
                type="button"
                class="plain"
                aria-label={t('Add: {field}', { field: listNames()[name] })}
                onClick={() => change({ items: [...fields.items, blank(name)] })}
              >
                <Icon of={Plus} />
                {listNames()[name]}
              </button>
            ))}
          </div>
          {groups.length > 0 && (
            <fieldset class="group-choice">
              <legend>{t('Groups')}</legend>
              {groups.map(({ id, name }) => (
                <Checkbox
                  key={id}
                  label={name}
                  checked={chosen.includes(id)}
                  onChange={(e) =>
                    setChosen(e.currentTarget.checked ? [...chosen, id] : chosen.filter((other) => other !== id))
                  }
                />
              ))}
            </fieldset>
          )}
        </div>
      </div>
    </Form>
  );
}

/* Resolves to true if the contact was saved.  `card`: for a resource that is new. */
export function showEditor(
  resource: Resource,
  groups: Group[],
  memberOf: string[],
  card = parse(resource.text),
): Promise<boolean | undefined> {
  const own = groups.filter((group) => !group.card || resource.href.startsWith(group.card.book));

  return showModal<boolean>({
    title: resource.etag ? t('Edit contact') : t('New contact'),
    kind: 'editor-dialog',
    render: (close) => <Editor resource={resource} card={card} groups={own} memberOf={memberOf} close={close} />,
  });
}
