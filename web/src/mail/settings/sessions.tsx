/* The browsers in which the user is logged in. */
import type { JSX } from 'preact';

import { date, relativeTime } from '../../format.ts';
import { ActionButton } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { type Me, me, run, useCommand } from '../../node.ts';
import { showToast } from '../../notices.tsx';
import { Await, Page, Row, Rows } from '../../page.tsx';

/* From `session list`. */
interface WebSession {
  id: string;
  browser: string | null;
  system: string | null;
  address: string;
  created: string;
  last_seen: string;
  expires: string;
}

function nameOf({ browser, system }: WebSession): string {
  return browser && system ? t('{browser} on {system}', { browser, system }) : (browser ?? system ?? t('Unknown browser'));
}

function noteOf({ address, created, last_seen, expires }: WebSession, isCurrent: boolean): string {
  const used = isCurrent ? [] : [t('Last active {time}', { time: relativeTime(last_seen) })];

  return [address, ...used, t('Logged in {date}', { date: date(created) }), t('Expires {date}', { date: date(expires) })].join(
    ' · ',
  );
}

function SessionList({ person }: { person: Me }): JSX.Element {
  const query = useCommand<WebSession[]>('session', 'list', person.user);
  const [, , reload] = query;

  async function end(argv: string[], done: string): Promise<void> {
    await run(argv);
    await reload();
    showToast(done);
  }

  function row(one: WebSession): JSX.Element {
    const isCurrent = one.id === person.session;

    return (
      <Row key={one.id} title={nameOf(one)} note={noteOf(one, isCurrent)} mark={isCurrent && t('This browser')} markKind="good">
        {!isCurrent && (
          <ActionButton
            about={nameOf(one)}
            work={() => end(['session', 'end', person.user, one.id], t('The session has ended.'))}
          >
            {t('End session')}
          </ActionButton>
        )}
      </Row>
    );
  }
  return (
    <>
      <Await of={query}>
        {(all) => (
          <Rows label={t('Sessions')} none={t('No sessions are recorded.')}>
            {all.toSorted((a, b) => Number(b.id === person.session) - Number(a.id === person.session)).map(row)}
          </Rows>
        )}
      </Await>
      <ActionButton work={() => end(['logout', person.user], t('All other browsers are logged out.'))}>
        {t('Log out everywhere else')}
      </ActionButton>
    </>
  );
}

export function Sessions(): JSX.Element | null {
  const person = me.use();

  if (!person) return null;
  return (
    <Page
      title={t('Sessions')}
      lead={t('You are logged in to these browsers. If you do not recognise one, end its session and change your password.')}
    >
      <SessionList person={person} />
    </Page>
  );
}
