/* A new filter for mail like a given message, which the settings open in their editor. */
import { observable } from '../../../observable.ts';
import type { Condition } from '../../../rules.ts';
import { ownAccountId } from '../../jmap.ts';
import type { Email } from '../../types.ts';
import { settingsUrl } from '../account.ts';

export const proposedCondition = observable<Condition | undefined>(undefined);

export function proposeFilter(email: Email): void {
  const list = email['header:List-Id:asText']?.match(/<([^<>]+)>\s*$/)?.[1];

  proposedCondition.set({ field: list ? 'list' : 'from', test: 'is', text: list ?? email.from?.[0]?.email ?? '' });
  location.assign(settingsUrl('filters', email.accountId === ownAccountId() ? undefined : email.accountId));
}
