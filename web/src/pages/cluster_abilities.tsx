/* What a server can do on the Internet.  A server that lacks an ability is no problem, so nothing here is a warning. */
import type { JSX } from 'preact';

import { t } from '../i18n.ts';
import type { Abilities, Ability } from './types.ts';

const KINDS = ['accepts', 'sends', 'serves'] as const;

function abilityText(kind: keyof Abilities, ability: Ability): string {
  return {
    accepts: { yes: t('Receives mail'), no: t('Receives no mail directly'), unknown: t('Receiving: not known yet') },
    sends: { yes: t('Sends mail'), no: t('Sends no mail directly'), unknown: t('Sending: not known yet') },
    serves: { yes: t('Serves clients'), no: t('Serves only its own network'), unknown: t('Clients: not known yet') },
  }[kind][ability];
}

/* A single server, and servers on private addresses, have no verdicts to show. */
export function ServerAbilities({ abilities }: { abilities: Abilities }): JSX.Element | null {
  if (KINDS.every((kind) => abilities[kind] === 'unknown')) return null;
  return (
    <>
      {KINDS.map((kind) => (
        <div key={kind} class="quiet">
          <small>{abilityText(kind, abilities[kind])}</small>
        </div>
      ))}
    </>
  );
}
