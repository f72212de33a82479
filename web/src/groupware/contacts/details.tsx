/* The pane that shows one contact. */
import { ArrowLeft, Pencil, Trash2 } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';
import { useCallback } from 'preact/hooks';

import { join } from '../../format.ts';
import { locale, t } from '../../i18n.ts';
import { Icon, IconButton } from '../../icon.tsx';
import { Row } from '../../mail/invitation/parts.tsx';
import { openApp } from '../../mail/location.ts';
import { MessageText } from '../../mail/message_text.tsx';
import { compose } from '../../mail/open_composer.ts';
import { useQuery } from '../../node.ts';
import { ErrorMessage, showToast } from '../../notices.tsx';
import { parse } from '../content.ts';
import { fetchResource, remove, save } from '../resources.ts';
import type { Contact } from './cards.ts';
import { showEditor } from './editor.tsx';
import { type Item, labelOf, listNames, readFields } from './fields.ts';
import type { Group } from './groups.ts';
import { Photo, photoOf } from './photo.tsx';
import { type Contents, currentPlace, pageOf } from './place.ts';

const closeContact = (): void => openApp('contacts', pageOf(currentPlace().list));
const groupsWith = (groups: Group[], { href }: Contact): Group[] =>
  groups.filter(({ members }) => members.some((one) => one.href === href));

async function edit(contact: Contact, groups: Group[]): Promise<void> {
  await showEditor(
    await fetchResource(contact.href),
    groups,
    groupsWith(groups, contact).map(({ id }) => id),
  );
}

/* Its groups keep naming it, so that Undo restores them too. */
async function deleteContact({ href }: Contact): Promise<void> {
  const { text } = await fetchResource(href);

  await remove(href);
  closeContact();
  showToast(t('The contact was deleted.'), { name: t('Undo'), work: () => save({ href, text: '' }, parse(text)) });
}

/* Apple's programs write the year 1604 for none, and vCard 4 writes "--". */
function describeBirthday(text: string): string {
  const [, year = '', month, day] = text.match(/^(\d{4}|-)-(\d\d)-?(\d\d)$/) ?? [];
  const hasYear = Number(year) > 1604;
  const date = new Date(hasYear ? Number(year) : 2000, Number(month) - 1, Number(day));

  return month
    ? date.toLocaleDateString(locale, { day: 'numeric', month: 'long', year: hasYear ? 'numeric' : undefined })
    : text;
}

function renderItem({ name, parts }: Item, contact: Contact): ComponentChildren {
  const [value = '', extended, street, city, region, postcode, country] = parts;

  if (name === 'TEL') return <a href={`tel:${value.replace(/[^\d+*#]/g, '')}`}>{value}</a>;
  if (name === 'URL') return <MessageText text={value} />;
  if (name === 'ADR')
    return (
      <MessageText
        text={[value, extended, street, `${postcode ?? ''} ${city ?? ''}`.trim(), region, country].filter(Boolean).join('\n')}
      />
    );
  return (
    <button type="button" class="link" onClick={() => compose({ to: [{ name: contact.name, email: value }] })}>
      {value}
    </button>
  );
}

export function ContactDetails({ contact, contents }: { contact: Contact; contents: Contents }): JSX.Element {
  const { name, card, href, etag, emails } = contact;
  const book = contents.books.find((one) => one.href === contact.book);
  const [photo = '', error] = useQuery(useCallback(async () => photoOf(parse((await fetchResource(href)).text)), [href, etag]));
  const { company, jobTitle, birthday, notes, items } = readFields(card);
  const groups = groupsWith(contents.groups, contact);

  return (
    <>
      <div class="title-bar contact-bar">
        <IconButton class="back-to-list" icon={ArrowLeft} label={t('Back')} onClick={closeContact} />
        {book?.isWritable && (
          <>
            <button type="button" class="plain" onClick={() => edit(contact, contents.groups)}>
              <Icon of={Pencil} />
              {t('Edit')}
            </button>
            <button type="button" class="plain" onClick={() => deleteContact(contact)}>
              <Icon of={Trash2} />
              {t('Delete')}
            </button>
          </>
        )}
      </div>
      <div class="card contact">
        <header>
          <Photo base64={photo} name={name} email={emails[0] ?? ''} />
          <div>
            <h2>
              <bdi>{name}</bdi>
            </h2>
            <bdi class="quiet">{[jobTitle, company !== name && company].filter(Boolean).join(' · ')}</bdi>
          </div>
        </header>
        {error && <ErrorMessage>{error}</ErrorMessage>}
        <dl class="facts-list">
          {items.map((item, i) => (
            <Row key={i} label={listNames()[item.name]}>
              {renderItem(item, contact)} <small>{labelOf(item, card)}</small>
            </Row>
          ))}
          {birthday && <Row label={t('Birthday')}>{describeBirthday(birthday)}</Row>}
          {groups.length > 0 && <Row label={t('Groups')}>{join(groups.map((group) => group.name))}</Row>}
          <Row label={t('Address book')}>{book?.name}</Row>
          {notes && (
            <Row label={t('Notes')}>
              <MessageText text={notes} />
            </Row>
          )}
        </dl>
      </div>
    </>
  );
}
