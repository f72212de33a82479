/* Labels.  A label is an IMAP keyword; its name and colour are the preference "label/KEYWORD", as JSON.  Keywords that other
 * clients have set are labels too, with a name and a colour derived from the keyword. */
import { locale, t } from '../../i18n.ts';
import { RequestError } from '../../node.ts';
import { changeAll } from '../bulk.ts';
import { ownAccountId, patchPath } from '../jmap.ts';
import { preferences, setPreference } from '../preferences.ts';
import { keywordsInUse } from '../store.ts';
import type { EmailSummary } from '../types.ts';
import { isLabelKeyword, keywordFor, nameOfKeyword } from './keywords.ts';

export const COLOURS = ['red', 'orange', 'green', 'blue', 'purple', 'yellow', 'teal', 'grey'] as const; // in labels.css
export type Colour = (typeof COLOURS)[number];

export interface Label {
  keyword: string;
  name: string;
  colour: Colour;
}

const PREFIX = 'label/';

const collator = new Intl.Collator(locale, { numeric: true });

function colourAt(index: number): Colour {
  return COLOURS[index % COLOURS.length] ?? 'grey';
}

function defaultLabel(keyword: string): Label {
  const tag = Number(keyword.match(/^\$label([1-5])$/)?.[1]) - 1;
  const tagName = [t('label|Important'), t('label|Work'), t('label|Personal'), t('label|To do'), t('label|Later')][tag];
  const hash = [...keyword].reduce((sum, character) => sum + character.charCodeAt(0), 0);

  return { keyword, name: tagName ?? nameOfKeyword(keyword), colour: colourAt(tagName ? tag : hash) };
}

function storedLabel(keyword: string): { name?: unknown; colour?: unknown } {
  try {
    return JSON.parse(preferences.get()[PREFIX + keyword] ?? '{}') ?? {};
  } catch {
    return {};
  }
}

export function labelOf(keyword: string): Label {
  const label = defaultLabel(keyword);
  const { name, colour } = storedLabel(keyword);

  return {
    keyword,
    name: typeof name === 'string' ? name : label.name,
    colour: COLOURS.find((known) => known === colour) ?? label.colour,
  };
}

function sortedLabels(keywords: string[]): Label[] {
  return [...new Set(keywords)]
    .filter(isLabelKeyword)
    .map(labelOf)
    .sort((a, b) => collator.compare(a.name, b.name));
}

/* Returns the labels that any of these Emails has. */
export function labelsOn(emails: EmailSummary[]): Label[] {
  return sortedLabels(emails.flatMap(({ keywords }) => Object.keys(keywords)));
}

/* Returns the user's labels, and any others that `emails` have. */
export function allLabels(emails: EmailSummary[] = []): Label[] {
  const stored = Object.entries(preferences.get())
    .filter(([key, value]) => key.startsWith(PREFIX) && value !== undefined)
    .map(([key]) => key.slice(PREFIX.length));

  return sortedLabels([...stored, ...keywordsInUse.get(), ...labelsOn(emails).map(({ keyword }) => keyword)]);
}

/* Renders the component again when labels change. */
export function useLabels(): void {
  preferences.use();
  keywordsInUse.use();
}

export function nextColour(): Colour {
  const used = allLabels().map(({ colour }) => colour);

  return COLOURS.find((colour) => !used.includes(colour)) ?? colourAt(used.length);
}

/* Creates a label or, given its `keyword`, changes one. */
export async function saveLabel(typedName: string, colour: Colour, keyword?: string): Promise<Label> {
  const name = typedName.trim().replace(/\s+/g, ' ').normalize();
  const others = allLabels().filter((label) => label.keyword !== keyword);

  if (!name) throw new RequestError(t('A label needs a name.'));
  if (others.some((label) => label.name.toLowerCase() === name.toLowerCase()))
    throw new RequestError(t('The label {name} already exists.', { name }));
  const label = {
    name,
    colour,
    keyword: keyword ?? keywordFor(name, (taken) => others.some((other) => other.keyword === taken)),
  };
  await setPreference(PREFIX + label.keyword, JSON.stringify({ name, colour }));
  return label;
}

/* Removes the keyword from all of the user's own mail. */
export async function deleteLabel({ keyword }: Label): Promise<void> {
  await changeAll(ownAccountId(), [{ hasKeyword: keyword }, { [patchPath('keywords', keyword)]: null }]);
  await setPreference(PREFIX + keyword, undefined);
  keywordsInUse.set(new Set([...keywordsInUse.get()].filter((other) => other !== keyword)));
}
