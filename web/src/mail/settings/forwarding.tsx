/* The vacation reply, and the forwarding of all mail. */
import type { JSX } from 'preact';
import { type Absence, AbsenceState } from '../../absence.tsx';
import { ActionButton, Checkbox, Field, Form } from '../../forms.tsx';
import { locale, t } from '../../i18n.ts';
import { RequestError, refreshMe, run, useCommand } from '../../node.ts';
import { showToast } from '../../notices.tsx';
import { Page, Section } from '../../page.tsx';
import type { Vacation } from '../../rules.ts';
import { settingsTitle, settingsUser, vacationChanges } from './account.ts';
import { boundOf, dayOf, timeOf } from './vacation_days.ts';
import { type RulesProps, WithRules } from './with_rules.tsx';

const days = new Intl.DateTimeFormat(locale, { dateStyle: 'long', timeZone: 'UTC' });
const LATEST_DAY = '9999-12-30'; // its end has a four-digit year in UTC

function stateOf({ from, until }: Vacation): string {
  const [first, last] = [Date.parse(dayOf('from', from)), Date.parse(dayOf('until', until))];

  if (timeOf('until', until) < Date.now()) return t('Ended on {day}', { day: days.format(last) });
  if (timeOf('from', from) > Date.now()) return t('Starts on {day}', { day: days.format(first) });
  return Number.isNaN(last) ? t('On') : t('On until {day}', { day: days.format(last) });
}

function announce(text: string): void {
  vacationChanges.set(vacationChanges.get() + 1);
  showToast(text);
}

function VacationReply({ rules: { away, idle }, save }: RulesProps): JSX.Element {
  const shown = away ?? idle;

  async function send({ text, subject, from, until }: Vacation): Promise<void> {
    if (!text.trim()) throw new RequestError(t('The reply needs a text.'));
    if (from && until && until < from) throw new RequestError(t('The last day is before the first.'));
    await save({
      away: { text, subject, from: boundOf('from', from, shown?.from), until: boundOf('until', until, shown?.until) },
      idle: undefined,
    });
    announce(t('The vacation reply is saved.'));
  }

  async function turnOff(): Promise<void> {
    await save({ away: null, idle: shown });
    announce(t('The vacation reply is off.'));
  }

  return (
    <Section title={t('Vacation reply')} lead={t('Each sender receives this reply at most once every seven days.')}>
      {away && (
        <div class="actions">
          <span class="mark good state">{stateOf(away)}</span>
          <ActionButton work={turnOff}>{t('Turn off')}</ActionButton>
        </div>
      )}
      <Form send={send} button={away ? t('Save') : t('Turn on')} keep label={t('Vacation reply')}>
        <Field
          label={t('Message')}
          name="text"
          lines={4}
          required
          initial={shown?.text}
          spellcheck
          dir="auto"
          placeholder={t('I am away until Monday, and will answer then.')}
        />
        <Field
          label={t('Subject')}
          name="subject"
          initial={shown?.subject}
          dir="auto"
          hint={t('Default: “Auto:” followed by the original subject.')}
        />
        <div class="beside">
          <Field
            label={t('First day')}
            name="from"
            type="date"
            max={LATEST_DAY}
            initial={dayOf('from', shown?.from)}
            hint={t('Default: today.')}
          />
          <Field
            label={t('Last day')}
            name="until"
            type="date"
            max={LATEST_DAY}
            initial={dayOf('until', shown?.until)}
            hint={t('Default: until you turn it off.')}
          />
        </div>
      </Form>
    </Section>
  );
}

function ForwardAll({ rules: { forward }, save }: RulesProps): JSX.Element {
  async function send({ to, keep }: { to: string; keep?: string }): Promise<void> {
    await save({ forward: { to: to.trim(), keep: Boolean(keep) } });
    showToast(t('Your mail is forwarded to {address}.', { address: to }));
  }

  async function stop(): Promise<void> {
    await save({ forward: null });
    showToast(t('Forwarding is off.'));
  }

  return (
    <Section title={t('Forwarding')} lead={t('Forward all incoming mail to another address.')}>
      {forward && (
        <div class="actions">
          <span class="mark good state">{t('Forwarding to {address}', { address: forward.to })}</span>
          <ActionButton work={stop}>{t('Stop forwarding')}</ActionButton>
        </div>
      )}
      <Form send={send} button={forward ? t('Save') : t('Forward')} keep label={t('Forwarding')}>
        <Field label={t('Address')} name="to" type="email" required initial={forward?.to} />
        <Checkbox
          label={t('Keep a copy')}
          name="keep"
          initial={forward?.keep ?? true}
          hint={t('Without a copy, this mailbox receives no new mail and your filters do not apply.')}
        />
      </Form>
    </Section>
  );
}

function AbsenceSection({ user }: { user: string }): JSX.Element | null {
  const [[absence] = [], , reload] = useCommand<Absence[]>('absence', 'show', user);

  async function end(): Promise<void> {
    await run(['absence', 'end', user]);
    await Promise.all([reload(), refreshMe()]);
    showToast(t('The absence has ended.'));
  }

  if (!absence) return null;
  return (
    <Section title={t('Absence')} lead={t('An administrator has set this for you. Its reply replaces your vacation reply.')}>
      <AbsenceState absence={absence} />
      <ActionButton work={end}>{t('End the absence')}</ActionButton>
    </Section>
  );
}

export function Forwarding(): JSX.Element {
  return (
    <Page title={settingsTitle(t('Forwarding and vacation'))}>
      <AbsenceSection user={settingsUser()} />
      <WithRules user={settingsUser()}>
        {(props) => (
          <>
            <VacationReply {...props} />
            <ForwardAll {...props} />
          </>
        )}
      </WithRules>
    </Page>
  );
}
