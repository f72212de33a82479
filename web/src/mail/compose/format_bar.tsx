/* The editor's toolbar. */
import {
  ALargeSmall,
  Baseline,
  Bold,
  Image,
  Italic,
  Link,
  List,
  ListOrdered,
  RemoveFormatting,
  Strikethrough,
  TextAlignStart,
  TextQuote,
  Underline,
} from 'lucide-static';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useReducer, useRef } from 'preact/hooks';
import type Squire from 'squire-rte';

import { showDialog } from '../../dialog.tsx';
import { t } from '../../i18n.ts';
import { IconButton } from '../../icon.tsx';
import { Menu, type MenuItem } from '../../menu.tsx';
import { isAddress } from './addresses.ts';

type Command = (squire: Squire) => unknown;

/* "example.org" → "https://example.org".  No other scheme than these can result. */
function urlOf(typed: string): string {
  if (/^(https?|ftps?|mailto|tel):/i.test(typed)) return typed;
  return isAddress(typed) && !typed.includes('/') ? `mailto:${typed}` : `https://${typed}`;
}

/* Asks for the target of the link at the cursor, or of a new one. */
export async function editLink(squire: Squire): Promise<void> {
  const link = squire.getSelection().startContainer.parentElement?.closest('a');
  const answer = await showDialog({
    title: link ? t('Edit link') : t('Insert link'),
    yes: t('Apply'),
    field: { name: 'url', label: t('Web or email address'), initial: link?.getAttribute('href') ?? '' },
  });
  const url = answer?.url?.trim();

  squire.focus();
  if (url && link) link.href = urlOf(url);
  else if (url) squire.makeLink(urlOf(url));
}

function pickImages(onImages: (files: File[]) => unknown): void {
  const input = Object.assign(document.createElement('input'), { type: 'file', accept: 'image/*', multiple: true });

  input.onchange = () => onImages([...(input.files ?? [])]);
  input.click();
}

const buttonsOf = (bar: HTMLElement | null): HTMLElement[] => [
  ...(bar?.querySelectorAll<HTMLElement>(':scope > button') ?? []),
];

/* The bar is one tab stop; the arrow keys move within it. */
function moveFocus(event: KeyboardEvent & { currentTarget: HTMLElement }): void {
  const buttons = buttonsOf(event.currentTarget);
  const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];

  if (step) buttons.at((buttons.findIndex((button) => button.matches(':focus')) + step) % buttons.length)?.focus();
}

export function FormatBar({ squire, onImages }: { squire?: Squire; onImages: (files: File[]) => unknown }): JSX.Element {
  const bar = useRef<HTMLDivElement>(null);
  const [, redraw] = useReducer((n: number, _: Event) => n + 1, 0);

  useEffect(() => {
    squire?.addEventListener('pathChange', redraw);
  }, [squire]);
  useLayoutEffect(() => {
    for (const button of buttonsOf(bar.current).slice(1)) button.tabIndex = -1;
  }, []);

  function toggle(icon: string, label: string, tag: string, add: Command, remove: Command): JSX.Element {
    const isOn = squire?.hasFormat(tag) ?? false;

    return <IconButton icon={icon} label={label} pressed={isOn} onClick={() => squire && (isOn ? remove : add)(squire)} />;
  }

  function inline(icon: string, label: string, tag: string): JSX.Element {
    return toggle(
      icon,
      label,
      tag,
      (editor) => editor.changeFormat({ tag }),
      (editor) => editor.changeFormat(null, { tag }),
    );
  }

  const choices = (run: (value: string) => unknown, values: Record<string, string>): MenuItem[] =>
    Object.entries(values).map(([value, label]) => ({ label, run: () => run(value) }));
  const sizes = (): MenuItem[] =>
    choices((size) => squire?.setFontSize(size || null), {
      '0.85em': t('size|Small'),
      '': t('size|Normal'),
      '1.3em': t('size|Large'),
      '1.8em': t('size|Huge'),
    });
  const colours = (): MenuItem[] => [
    ...choices((colour) => squire?.setTextColor(colour || null), {
      '': t('colour|Automatic'),
      '#c5221f': t('Red'),
      '#b06000': t('Orange'),
      '#137333': t('Green'),
      '#1a5fd0': t('Blue'),
      '#7627bb': t('Purple'),
      '#5f6368': t('Grey'),
    }),
    { label: t('Yellow highlight'), run: () => squire?.setHighlightColor('#fff176') },
  ];
  const alignments = (): MenuItem[] =>
    choices((side) => squire?.setTextAlignment(side), { left: t('Align left'), center: t('Centre'), right: t('Align right') });
  const removeList: Command = (editor) => editor.removeList();

  return (
    <div ref={bar} class="format-bar" role="toolbar" aria-label={t('Formatting')} onKeyDown={moveFocus}>
      {inline(Bold, t('Bold'), 'B')}
      {inline(Italic, t('Italic'), 'I')}
      {inline(Underline, t('Underline'), 'U')}
      {inline(Strikethrough, t('Strikethrough'), 'S')}
      <Menu icon={ALargeSmall} label={t('Font size')} items={sizes} />
      <Menu icon={Baseline} label={t('Colour')} items={colours} />
      <hr />
      {toggle(List, t('Bulleted list'), 'UL', (editor) => editor.makeUnorderedList(), removeList)}
      {toggle(ListOrdered, t('Numbered list'), 'OL', (editor) => editor.makeOrderedList(), removeList)}
      {toggle(
        TextQuote,
        t('Quote'),
        'BLOCKQUOTE',
        (editor) => editor.increaseQuoteLevel(),
        (editor) => editor.decreaseQuoteLevel(),
      )}
      <Menu icon={TextAlignStart} label={t('Alignment')} items={alignments} />
      <hr />
      <IconButton icon={Link} label={t('Insert link')} onClick={() => squire && editLink(squire)} />
      <IconButton icon={Image} label={t('Insert image')} onClick={() => pickImages(onImages)} />
      <IconButton icon={RemoveFormatting} label={t('Remove formatting')} onClick={() => squire?.removeAllFormatting()} />
    </div>
  );
}
