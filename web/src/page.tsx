/* The building blocks of the pages of the settings and of the admin console. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useRef } from 'preact/hooks';

import { date, relativeTime } from './format.ts';
import { t } from './i18n.ts';
import type { Query } from './node.ts';
import { ErrorMessage } from './notices.tsx';

/* Returns the URL of a page: pageUrl('users', 'ada@example.org') → "#users/ada%40example.org" */
export function pageUrl(...path: string[]): string {
  return `#${path.map(encodeURIComponent).join('/')}`;
}

interface SectionProps {
  title: string;
  lead?: ComponentChildren;
  children?: ComponentChildren;
}

/* The heading takes the focus, so that screen readers announce the new page. */
export function Page({ title, lead, back, children }: SectionProps & { back?: [route: string, label: string] }): JSX.Element {
  const heading = useRef<HTMLHeadingElement>(null);

  useEffect(() => {
    document.title = `${title} – Posthorn`;
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [title]);
  return (
    <>
      {back && (
        <a class="back" href={pageUrl(back[0])}>
          {back[1]}
        </a>
      )}
      <h1 ref={heading} tabindex={-1}>
        {title}
      </h1>
      {lead && <p class="lead">{lead}</p>}
      {children}
    </>
  );
}

export function Section({ title, lead, children }: SectionProps): JSX.Element {
  const id = useId();

  return (
    <section class="section" aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {lead && <p class="lead">{lead}</p>}
      {children}
    </section>
  );
}

export function Loading(): JSX.Element {
  return (
    <p class="quiet" role="status">
      {t('Loading…')}
    </p>
  );
}

/* "3 minutes ago", with the exact time as a tooltip. */
export function Time({ of }: { of: string }): JSX.Element {
  return (
    <time dateTime={of} title={date(of)}>
      {relativeTime(of)}
    </time>
  );
}

/* Renders a result of useQuery() or useCommand(): a loading indicator, the error, or children(result). */
export function Await<T>({
  of: [result, error],
  children,
}: {
  of: Query<T>;
  children: (result: T) => ComponentChildren;
}): JSX.Element {
  return (
    <>
      {error && <ErrorMessage>{error}</ErrorMessage>}
      {result !== undefined ? children(result) : !error && <Loading />}
    </>
  );
}

/* A list of Rows.  `none` is shown if it is empty. */
export function Rows({ label, children, none }: { label: string; children: ComponentChildren[]; none?: string }): JSX.Element {
  return children.length ? (
    <ul class="rows" aria-label={label}>
      {children}
    </ul>
  ) : (
    <p class="quiet">{none}</p>
  );
}

interface RowProps {
  title: ComponentChildren;
  href?: string;
  note?: ComponentChildren;
  mark?: ComponentChildren;
  markKind?: string;
  children?: ComponentChildren; // its buttons
}

export function Row({ title, href, note, mark, markKind, children }: RowProps): JSX.Element {
  return (
    <li>
      <div class="what">
        {href ? <a href={href}>{title}</a> : <strong>{title}</strong>}
        {mark && <span class={`mark ${markKind ?? ''}`}>{mark}</span>}
        {note && <div class="quiet">{note}</div>}
      </div>
      {children && <div class="actions">{children}</div>}
    </li>
  );
}
