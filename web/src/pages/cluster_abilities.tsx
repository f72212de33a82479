/* What a server can do on the Internet.  A server that lacks an ability is no problem, so nothing here is a warning. */
import type { JSX } from 'preact';

import { t } from '../i18n.ts';
import type { Abilities, Ability, ClusterNode } from './types.ts';

const KINDS = ['accepts', 'sends', 'serves'] as const;

function abilityText(kind: keyof Abilities, ability: Ability): string {
  return {
    accepts: { yes: t('Receives mail'), no: t('Receives no mail directly'), unknown: t('Receiving: not known yet') },
    sends: { yes: t('Sends mail'), no: t('Sends no mail directly'), unknown: t('Sending: not known yet') },
    serves: { yes: t('Serves clients'), no: t('Serves only its own network'), unknown: t('Clients: not known yet') },
  }[kind][ability];
}

/* False for a laptop, a single server, and servers on private addresses. */
export function hasAbilities({ abilities }: ClusterNode): boolean {
  return KINDS.some((kind) => abilities && abilities[kind] !== 'unknown');
}

export function ServerAbilities({ node: { abilities } }: { node: ClusterNode }): JSX.Element {
  return (
    <div>
      {abilities &&
        KINDS.map((kind) => (
          <div key={kind} class={abilities[kind] === 'yes' ? 'unbroken' : 'quiet unbroken'}>
            {abilityText(kind, abilities[kind])}
          </div>
        ))}
    </div>
  );
}
