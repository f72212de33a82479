/* The policy by which mailboxes near their quota make room, of a user or a domain. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Section } from '../page.tsx';

interface Policy {
  enabled: boolean;
  folders: string[];
  inherited: boolean;
}

/* `subject` is an address, or @ and a domain. */
export function MakeRoom({ subject }: { subject: string }): JSX.Element {
  const query = useCommand<Policy>('make-room', 'show', subject);
  const [, , reload] = query;
  const [chosen, setChosen] = useState<string>();
  const states = [
    ['off', t('setting|Off')],
    ['on', t('setting|On')],
  ] as const;

  async function change({ state = 'off', folders = '' }: FormValues): Promise<void> {
    const names = state === 'on' ? folders.split('\n').filter((name) => name.trim()) : [];

    await run(['make-room', state, '--', subject, ...names]);
    await reload();
    showToast(t('Saved.'));
  }
  function form(policy: Policy): JSX.Element {
    const [state, stateText] = states[policy.enabled ? 1 : 0];
    const shown = chosen ?? (policy.inherited ? 'default' : state);
    const inherited = policy.inherited ? `${t('domain default')}: ${stateText}` : t('domain default');

    return (
      <Form key={JSON.stringify(policy)} send={change} button={t('Apply')} keep label={t('Making room')}>
        <Field
          label={t('Delete the oldest mail')}
          name="state"
          initial={shown}
          onInput={({ currentTarget }) => setChosen(currentTarget.value)}
          choices={subject.startsWith('@') ? states : [['default', inherited], ...states]}
        />
        <Field
          label={t('Further folders')}
          name="folders"
          lines={3}
          disabled={shown !== 'on'}
          initial={policy.folders.join('\n')}
          hint={t('One per line, such as Lists/News. Their oldest mail is deleted once Trash and Junk are empty.')}
        />
      </Form>
    );
  }
  return (
    <Section
      title={t('Making room')}
      lead={t('At 90 % of the quota, the oldest mail can be deleted from Trash, then Junk, then further folders.')}
    >
      <Await of={query}>{form}</Await>
    </Section>
  );
}
