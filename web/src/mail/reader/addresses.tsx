/* The header fields of a message. */
import type { JSX } from 'preact';

import { date } from '../../format.ts';
import { t } from '../../i18n.ts';
import { isOwnAddress, isSameAddress } from '../identities.ts';
import type { Address, Email } from '../types.ts';
import { Highlighted } from './highlight.tsx';

export function nameOf(address: Address | undefined): string {
  return address?.name || address?.email || t('Unknown sender');
}

/* Returns the addresses of Reply-To, if replies go to one that is not in From. */
export function divertedReplies({ from, replyTo }: Email): Address[] {
  const isAuthor = ({ email }: Address): boolean => Boolean(from?.some((author) => isSameAddress(author.email, email)));

  return replyTo?.every(isAuthor) === false ? replyTo : [];
}

/* "to me, Ben" */
export function recipientSummary({ to, cc, bcc }: Partial<Pick<Email, 'to' | 'cc' | 'bcc'>>): string {
  const all = [...(to ?? []), ...(cc ?? []), ...(bcc ?? [])];
  const others = all.filter(({ email }) => !isOwnAddress(email)).map(nameOf);
  const names = others.slice(0, 10).join(', ');

  if (!all.length) return t('to undisclosed recipients');
  if (others.length === all.length) return t('to {names}', { names });
  return others.length ? t('to me, {names}', { names }) : t('to me');
}

/* A name cannot reorder the address after it, since each has a direction of its own. */
export function AddressList({ of }: { of: Address[] }): JSX.Element {
  return (
    <span class="address-list">
      {of.map(({ name, email }, i) => (
        <span key={`${i} ${email}`}>
          {name && (
            <bdi>
              <Highlighted text={name} />
            </bdi>
          )}
          {name && ' '}
          <bdi dir="ltr" class={name ? 'quiet' : undefined}>
            <Highlighted text={name ? `<${email}>` : email} />
          </bdi>
          {i < of.length - 1 && ', '}
        </span>
      ))}
    </span>
  );
}

export function HeaderFields({ email, id, isFolded }: { email: Email; id?: string; isFolded?: boolean }): JSX.Element {
  const people = (list: Address[] | null | undefined): JSX.Element | undefined =>
    list?.length ? <AddressList of={list} /> : undefined;
  const time = email.sentAt ?? email.receivedAt;
  const fields: [string, JSX.Element | string | null | undefined][] = [
    [t('From'), people(email.from)],
    [t('Reply-To'), people(divertedReplies(email))],
    [t('To'), people(email.to)],
    [t('Cc'), people(email.cc)],
    [t('Bcc'), people(email.bcc)],
    [t('Date'), time && date(time)],
    [t('Subject'), email.subject && <bdi>{email.subject}</bdi>],
  ];

  return (
    <dl id={id} class={isFolded ? 'header-fields folded' : 'header-fields'}>
      {fields.map(
        ([name, value]) =>
          value && (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}
