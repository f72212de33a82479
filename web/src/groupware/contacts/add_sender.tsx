/* The button in a message that adds its sender to the contacts. */
import { UserRoundPlus } from 'lucide-static';
import type { JSX } from 'preact';
import { useCallback } from 'preact/hooks';

import { useWork } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { IconButton } from '../../icon.tsx';
import { isOwnAddress, isSameAddress } from '../../mail/identities.ts';
import { openApp } from '../../mail/location.ts';
import type { Address } from '../../mail/types.ts';
import { useQuery } from '../../node.ts';
import { showError, showToast } from '../../notices.tsx';
import { addressBooks } from '../collections.ts';
import { escapeText } from '../content.ts';
import { newResource, save } from '../resources.ts';
import { loadAllCards, newCard } from './cards.ts';

/* "Lovelace, Ada" or "Ada Lovelace" */
function splitName(name: string): [given: string, family: string] {
  const [, family, given] = name.match(/^([^,]+),\s*([^,]+)$/) ?? [];
  const [, first = '', last = ''] = name.match(/^(?:(.*)\s)?(\S*)$/s) ?? [];

  return family && given ? [given, family] : first ? [first, last] : [last, ''];
}

async function add({ name, email }: Address): Promise<void> {
  const [book] = await addressBooks.load();
  const [given, family] = splitName(name?.trim() ?? '');
  const shown = `${given} ${family}`.trim() || email;
  const card = newCard(shown)
    .add('N', `${escapeText(family)};${escapeText(given)};;;`)
    .add('EMAIL', escapeText(email), ';TYPE=INTERNET');
  const { href } = book ? await save(newResource(book, card.text('UID')), card) : { href: '' };

  showToast(t('{name} was added to your contacts.', { name: shown }), {
    name: t('Open'),
    work: () => openApp('contacts', `|${href}`),
  });
}

/* Renders nothing for a sender who is a contact already, or while that is not known. */
export function AddSender({ sender }: { sender: Address }): JSX.Element | null {
  const { all } = addressBooks.listing.use();
  const [contacts] = useQuery(useCallback(() => loadAllCards(), [all]));
  const [, , start] = useWork(() => add(sender).catch(showError));
  const isKnown = contacts?.some(({ emails }) => emails.some((email) => isSameAddress(email, sender.email)));

  if (isKnown !== false || isOwnAddress(sender.email)) return null;
  return <IconButton icon={UserRoundPlus} label={t('Add the sender to your contacts')} onClick={start} />;
}
