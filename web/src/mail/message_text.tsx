/* A plain text message: paragraphs in their own direction, links, and quotes as bars. */
import type { ComponentChild, JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import { t } from '../i18n.ts';
import { type Splitter, useSplitter, withMarks } from './reader/highlight.tsx';
import { composeOnMailto } from './reader/mailto.ts';
import { type Block, blocksOf, isLongQuote, splitLinks } from './reader/text_blocks.ts';

function withLinks(paragraph: string, split: Splitter): ComponentChild[] {
  return splitLinks(paragraph).map((piece, i) =>
    typeof piece === 'string' ? (
      withMarks(piece, split)
    ) : (
      <a key={i} href={piece.href} target="_blank" rel="noopener noreferrer" onClick={composeOnMailto}>
        {withMarks(piece.text, split)}
      </a>
    ),
  );
}

function renderBlock(block: Block, split: Splitter, mayFold: boolean): JSX.Element {
  if (typeof block === 'string') return <div dir="auto">{withLinks(block, split)}</div>;
  const quote = <blockquote dir={block.direction}>{block.blocks.map((inner) => renderBlock(inner, split, false))}</blockquote>;

  if (!mayFold || !(block.isHistory || isLongQuote(block.text))) return quote;
  return (
    <details open={split(block.text).length > 1}>
      <summary>{t('Quoted text')}</summary>
      {quote}
    </details>
  );
}

/* With `foldsQuotes`, long quotes are folded, unless the message says nothing else. */
export function MessageText({ text, foldsQuotes = false }: { text: string; foldsQuotes?: boolean }): JSX.Element {
  const split = useSplitter();

  return useMemo(() => {
    const blocks = blocksOf(text);
    const mayFold = foldsQuotes && blocks.some((block) => typeof block === 'string' && block.trim());

    return <div class="text">{blocks.map((block) => renderBlock(block, split, mayFold))}</div>;
  }, [text, foldsQuotes, split]);
}
