/* Filters in words. */
import { size } from '../../../format.ts';
import { t } from '../../../i18n.ts';
import type { Action, Condition } from '../../../rules.ts';
import { labelOf } from '../../labels/labels.ts';
import { type Choices, targetFolders } from '../choices.tsx';

const UNIT_BYTES = { K: 1024, M: 1024 ** 2 };

export function fieldChoices(): Choices<Condition['field']> {
  return [
    ['from', t('From')],
    ['to', t('To or Cc')],
    ['subject', t('Subject')],
    ['body', t('Body')],
    ['list', t('Mailing list')],
    ['size', t('Size')],
    ['header', t('Other header')],
  ];
}

export function actionChoices(): Choices<Action['kind']> {
  return [
    ['move', t('Move to folder')],
    ['label', t('Add label')],
    ['star', t('action|Star')],
    ['read', t('Mark as read')],
    ['forward', t('Forward a copy to')],
    ['trash', t('Move to Trash')],
    ['discard', t('Discard permanently')],
    ['stop', t('Stop: skip later filters')],
  ];
}

function textOf<T extends string>(choices: Choices<T>, value: T): string {
  return choices.find(([choice]) => choice === value)?.[1] ?? value;
}

export function describeCondition(condition: Condition): string {
  if (condition.field === 'size') {
    const limit = size(condition.amount * UNIT_BYTES[condition.unit]);

    return condition.test === 'over'
      ? t('Size is larger than {limit}', { limit })
      : t('Size is smaller than {limit}', { limit });
  }
  const { header, test, text } = condition;
  const field = header ?? textOf(fieldChoices(), condition.field);

  if (test === 'is') return t('{field} is “{text}”', { field, text });
  return test === 'lacks'
    ? t('{field} does not contain “{text}”', { field, text })
    : t('{field} contains “{text}”', { field, text });
}

export function describeAction({ kind, value = '' }: Action): string {
  if (kind === 'move') return t('Move to {folder}', { folder: textOf(targetFolders(), value) });
  if (kind === 'label') return t('Add the label {label}', { label: labelOf(value).name });
  if (kind === 'forward') return t('Forward a copy to {address}', { address: value });
  return textOf(actionChoices(), kind);
}
