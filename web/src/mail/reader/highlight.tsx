/* Highlights the terms of the current search in the open conversation.  The search sets `highlightedTerms`. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import { observable } from '../../observable.ts';
import { termSplitter } from './terms.ts';

/* Words and phrases, as typed. */
export const highlightedTerms = observable<readonly string[]>([]);

export type Splitter = ReturnType<typeof termSplitter>;

export function useSplitter(): Splitter {
  const terms = highlightedTerms.use();

  return useMemo(() => termSplitter(terms), [terms]);
}

export function withMarks(text: string, split: Splitter): (string | JSX.Element)[] {
  return split(text).map((piece, i) => (i % 2 ? <mark key={i}>{piece}</mark> : piece));
}

export function Highlighted({ text }: { text: string }): JSX.Element {
  return <>{withMarks(text, useSplitter())}</>;
}

const MARK_CLASS = 'posthorn-hit';

/* Replaces the marks in the body of an HTML message, and unfolds the quotes that have one. */
export function highlightIn(body: HTMLElement, split: Splitter): void {
  const page = body.ownerDocument;
  const walker = page.createTreeWalker(body, NodeFilter.SHOW_TEXT);
  const texts: Text[] = [];

  for (const mark of body.querySelectorAll(`mark.${MARK_CLASS}`)) mark.replaceWith(...mark.childNodes);
  body.normalize();
  while (walker.nextNode()) texts.push(walker.currentNode as Text);
  for (const text of texts) {
    const pieces = text.parentElement?.closest('style, summary') ? [] : split(text.data);

    if (pieces.length < 2) continue;
    text.parentElement?.closest('details')?.setAttribute('open', '');
    text.replaceWith(
      ...pieces.map((textContent, i) =>
        i % 2 ? Object.assign(page.createElement('mark'), { className: MARK_CLASS, textContent }) : textContent,
      ),
    );
  }
}
