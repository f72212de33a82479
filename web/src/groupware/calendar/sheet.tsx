/* A week or a month on paper: each day is a list.  The grid is laid out for the screen, and hides what does not fit. */
import { type JSX, render } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

import { DAY_MS } from '../../time.ts';
import { describeHours } from './agenda.tsx';
import { addDays, formatDay } from './days.ts';
import type { Entry } from './entries.ts';
import { overlaps, type Span } from './occurrences.ts';

function Days({ entries, span: [from, to] }: { entries: Entry[]; span: Span }): JSX.Element[] {
  return Array.from({ length: Math.round((to - from) / DAY_MS) }, (_, i) => addDays(new Date(from), i)).map((day) => (
    <div key={+day}>
      <h2>{`${formatDay(day, { weekday: 'short' })} ${day.getDate()}`}</h2>
      {entries
        .filter(({ start, end }) => overlaps([start, end], [+day, +addDays(day, 1)]))
        .map((entry, i) => (
          <p key={i} class={entry.state} style={{ '--colour': entry.colour }}>
            <time>{describeHours(entry, +day)}</time> <bdi>{entry.title}</bdi> {entry.occurrence?.event.text('LOCATION')}
          </p>
        ))}
    </div>
  ));
}

/* It is empty until the page is printed. */
export function Sheet(props: { entries: Entry[]; span: Span }): JSX.Element {
  const sheet = useRef<HTMLDivElement>(null);

  useEffect(() => {
    const fill = (): unknown => sheet.current && render(<Days {...props} />, sheet.current);

    addEventListener('beforeprint', fill);
    return () => removeEventListener('beforeprint', fill);
  });
  return <div ref={sheet} class="sheet" />;
}
