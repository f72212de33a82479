/* A list shows one account.  These buttons count what the search finds in the others, and continue it there. */
import type { JSX } from 'preact';
import { useCallback } from 'preact/hooks';

import { plural, t } from '../../i18n.ts';
import { useQuery } from '../../node.ts';
import { accountName } from '../folders/tree.ts';
import { sendingAccounts } from '../identities.ts';
import { call, ownAccountId, session } from '../jmap.ts';
import { navigate } from '../location.ts';
import type { Id } from '../types.ts';
import { currentSearch, search } from './state.ts';

async function countMatches(accountId: Id): Promise<number> {
  const { filter } = currentSearch(accountId);
  const [{ total }] = await call(['Email/query', { accountId, filter, collapseThreads: true, calculateTotal: true, limit: 1 }]);

  return total;
}

function Matches({ accountId }: { accountId: Id }): JSX.Element | null {
  const { words } = search.use();
  const [total, error] = useQuery(useCallback(() => countMatches(accountId), [accountId, words]));
  const mailbox = accountName(accountId);

  if (!total && !error) return null;
  return (
    <button
      type="button"
      onClick={() => navigate({ accountId: accountId === ownAccountId() ? undefined : accountId, view: '' })}
    >
      {total
        ? plural('{n} result in {mailbox}', '{n} results in {mailbox}', total, { mailbox })
        : t('Search in {mailbox}', { mailbox })}
    </button>
  );
}

export function MatchesElsewhere({ shown }: { shown: Id }): JSX.Element[] {
  session.use();
  const searched = [...new Set([ownAccountId(), ...sendingAccounts()])]; // also a leaver's

  return searched.filter((id) => id !== shown).map((id) => <Matches key={id} accountId={id} />);
}
