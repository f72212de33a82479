/* The order of the list.  The preferences keep it for each folder and label, and once for all searches. */
import { t } from '../../i18n.ts';
import type { MenuItem } from '../../menu.tsx';
import { preferences, setPreference } from '../preferences.ts';
import type { View } from '../view.ts';

const PROPERTIES = ['receivedAt', 'from', 'to', 'subject', 'size'] as const;

export interface Order {
  property: (typeof PROPERTIES)[number];
  isAscending: boolean;
}

function keyOf({ accountId, folder, keyword }: View, isSearch = false): string {
  return isSearch ? 'sort:search' : `sort:${accountId}:${folder?.id ?? keyword}`;
}

/* undefined: the newest first. */
export function orderOf(view: View, isSearch?: boolean): Order | undefined {
  const [name, direction] = preferences.get()[keyOf(view, isSearch)]?.split(' ') ?? [];
  const property = PROPERTIES.find((known) => known === name);

  return property && { property, isAscending: direction === 'ascending' };
}

export const isByDate = (order: Order | undefined): boolean => !order || order.property === 'receivedAt';

export function orderMenu(view: View, isSearch?: boolean): MenuItem[] {
  const { property: current = 'receivedAt', isAscending = false } = orderOf(view, isSearch) ?? {};
  const labels = { receivedAt: t('Date'), from: t('From'), to: t('To'), subject: t('Subject'), size: t('Size') };

  function choose(property: Order['property'], ascends: boolean): Promise<void> {
    const isDefault = property === 'receivedAt' && !ascends;

    return setPreference(keyOf(view, isSearch), isDefault ? undefined : `${property} ${ascends ? 'ascending' : 'descending'}`);
  }

  return [
    ...PROPERTIES.map((property) => ({
      label: labels[property],
      checked: property === current,
      run: () => choose(property, property !== 'receivedAt' && property !== 'size'),
    })),
    { label: t('Ascending'), class: 'starts-group', checked: isAscending, run: () => choose(current, true) },
    { label: t('Descending'), checked: !isAscending, run: () => choose(current, false) },
  ];
}
