/* Reminds of the automatic replies that are on: the user's own, and those of their shared mailboxes. */
import type { JSX } from 'preact';
import { useCallback } from 'preact/hooks';

import { t } from '../../i18n.ts';
import { type Me, useQuery } from '../../node.ts';
import { accountName, sharedMailboxIds } from '../folders/tree.ts';
import { leaveList } from '../frame.ts';
import { call, ownAccountId, session } from '../jmap.ts';
import { settingsUrl, vacationChanges } from '../settings/account.ts';
import type { GetResponse, Id } from '../types.ts';

declare module '../types.ts' {
  interface Responses {
    'VacationResponse/get': GetResponse<{ isEnabled: boolean; fromDate: string | null; toDate: string | null }>;
  }
}

async function isReplying(accountId: Id): Promise<boolean> {
  const [{ list }] = await call(['VacationResponse/get', { accountId, properties: ['isEnabled', 'fromDate', 'toDate'] }]);

  return list.some(
    ({ isEnabled, fromDate, toDate }) =>
      isEnabled && !(Date.parse(fromDate ?? '') > Date.now() || Date.parse(toDate ?? '') < Date.now()),
  );
}

/* `sharedId`: undefined for the user's own account. */
function Notice({ sharedId, isAbsent }: { sharedId?: Id; isAbsent?: boolean }): JSX.Element | null {
  const changes = vacationChanges.use();
  const [isOn] = useQuery(useCallback(() => isReplying(sharedId ?? ownAccountId()), [sharedId, changes]));

  if (!isOn && !isAbsent) return null;
  return (
    <a class="absence-notice" href={settingsUrl('forwarding', sharedId)} onClick={() => leaveList()}>
      {sharedId
        ? t('The vacation reply of {address} is on', { address: accountName(sharedId) })
        : t('An absence reply or forward is on')}
    </a>
  );
}

export function AbsenceNotices({ person }: { person: Me }): JSX.Element | null {
  if (!session.use()) return null;
  return (
    <>
      <Notice key={person.user} isAbsent={person.absent} />
      {sharedMailboxIds().map((id) => (
        <Notice key={id} sharedId={id} />
      ))}
    </>
  );
}
