/* The setting `expire`, "{Trash 30 days, News 12h}", as a field for each folder. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { folderName, folderNames, imapName } from '../format.ts';
import { Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { RequestError } from '../node.ts';
import { amountOf, itemsOf, withUnit } from './settings_units.ts';

const USUAL = ['Trash', 'Junk'];
const PREFIX = 'folder:'; // of the fields' names
const BY_NAME = '*'; // the choice for a folder that is not in the list
const DAY_S = 86400;
const DAYS_MAX = 3650; // EXPIRY_MAX_S
const NEVER = /^(never|off|0+)$/i; // such a rule may be an exception to another, so it is kept

function rulesOf(value: string): [folder: string, time: string][] {
  return itemsOf(value).flatMap((item) => {
    const text = item.replace(/^"(.*)"$/, (_, quoted) => quoted.replace(/\\(.)/g, '$1'));
    const [, folder, time] = /^(.+?) +(\d+ *[a-z]+|never|off)$/i.exec(text) ?? [];

    return folder && time ? [[USUAL.find((name) => name.toLowerCase() === folder.toLowerCase()) ?? folder, time]] : [];
  });
}

export function expiryText(value: string): string {
  const rules = rulesOf(value).map(
    ([folder, time]) => `${folderName(folder)} ${NEVER.test(time) ? t('no limit') : withUnit(time, 'days')}`,
  );

  return rules.join(', ') || t('setting|Off');
}

/* A time that is not in whole days stays as it was written. */
function daysOf(time = ''): string {
  const [n, unit] = amountOf(time, 'days') ?? [];

  if (NEVER.test(time)) return '0';
  return unit?.factor === DAY_S ? String(n) : time;
}

function NewRuleFields(): JSX.Element {
  const [chosen, setChosen] = useState('');

  return (
    <>
      <Field
        label={t('Another folder')}
        name="chosen"
        choices={[['', t('Choose a folder')], ...folderNames(), [BY_NAME, t('Enter a name…')]]}
        initial={chosen}
        onInput={({ currentTarget }) => setChosen(currentTarget.value)}
      />
      {chosen === BY_NAME && <Field label={t('Name of the folder')} name="other" required autocomplete="off" />}
      {chosen && <Field label={t('Days in that folder')} name="time" required inputmode="numeric" autocomplete="off" />}
    </>
  );
}

export function ExpiryFields({ value }: { value: string }): JSX.Element {
  const times = new Map(rulesOf(value));

  return (
    <>
      {[...new Set([...USUAL, ...times.keys()])].map((folder) => (
        <Field
          key={folder}
          label={t('Days in {folder}', { folder: folderName(folder) })}
          name={PREFIX + folder}
          initial={daysOf(times.get(folder))}
          placeholder={t('no limit')}
          inputmode="numeric"
          autocomplete="off"
        />
      ))}
      <NewRuleFields />
    </>
  );
}

function isValid(rule: string): boolean {
  const [, time = ''] = /^\S.* (\d+ *[a-z]*|never)$/i.exec(rule) ?? [];
  const [n = 0, unit] = amountOf(time, 'days') ?? [];

  return unit ? n > 0 && n * unit.factor <= DAYS_MAX * DAY_S : time !== '';
}

/* Users may have a folder whose real name is the translation of another's, and a rule deletes mail.  So nothing is guessed. */
function exactFolder(typed: string): string {
  const name = imapName(typed);

  if (name.toLowerCase() === typed.toLowerCase()) return name;
  throw new RequestError(t('“{typed}” is a standard folder. Choose it from the list.', { typed }));
}

/* An empty field, or 0, means no limit. */
export function typedExpiry({ chosen, other = '', time = '', ...fields }: FormValues): string {
  const listed = Object.entries(fields).filter(([name, days]) => name.startsWith(PREFIX) && days?.trim());
  const times = new Map(listed.map(([name, days]) => [name.slice(PREFIX.length), days]));

  if (chosen) times.set(chosen === BY_NAME ? exactFolder(other.trim()) : chosen, time);
  const rules = [...times].map(([folder, days = '']) => `${folder} ${days.trim().replace(NEVER, 'never')}`);

  if (!rules.every(isValid)) throw new RequestError(t('Give each folder a number of days, up to {n}.', { n: DAYS_MAX }));
  return rules.length ? `{${rules.map((rule) => JSON.stringify(rule.replace(/ \d+$/, '$& days'))).join(', ')}}` : 'off';
}
