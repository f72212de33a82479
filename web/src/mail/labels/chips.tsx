/* The labels of a conversation, as coloured chips. */
import type { JSX } from 'preact';

import type { EmailSummary } from '../types.ts';
import { labelsOn, useLabels } from './labels.ts';

/* Labels beyond `max` are only counted. */
export function LabelChips({ emails, max = Infinity }: { emails: EmailSummary[]; max?: number }): JSX.Element | null {
  useLabels();
  const labels = labelsOn(emails);
  const rest = labels.slice(max).map(({ name }) => name);

  if (!labels.length) return null;
  return (
    <span class="label-chips">
      {labels.slice(0, max).map(({ keyword, name, colour }) => (
        <span key={keyword} class={`label-chip label-${colour}`} title={name}>
          {name}
        </span>
      ))}
      {rest.length > 0 && <span class="label-chip label-grey" title={rest.join(', ')}>{`+${rest.length}`}</span>}
    </span>
  );
}
