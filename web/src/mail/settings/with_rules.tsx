/* Gives a page the user's rules, or shows the custom script that is active in their place. */
import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useState } from 'preact/hooks';

import { showDialog } from '../../dialog.tsx';
import { ActionButton } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { run, useQuery } from '../../node.ts';
import { Await, Section } from '../../page.tsx';
import type { Rules } from '../../rules.ts';
import { loadScripts, outsideChanges, saveRules } from './script.ts';

export interface RulesProps {
  rules: Rules;
  save: (change: Partial<Rules>) => Promise<void>;
}

type Render = (props: RulesProps) => ComponentChildren;

interface WithRulesProps {
  user: string;
  children: Render;
}

function CustomScript({ name, text, leave }: { name: string; text: string; leave: () => Promise<void> }): JSX.Element {
  async function confirm(): Promise<void> {
    const agreed = await showDialog({
      title: t('Stop using “{name}”?', { name }),
      yes: t('Stop using it'),
      text: t('The script is kept and can be reactivated. You can then manage your filters on this page.'),
    });

    if (agreed) await leave();
  }

  return (
    <Section
      title={t('Your script “{name}”', { name })}
      lead={t('Your mail is filtered by a custom Sieve script, which this page cannot edit.')}
    >
      <pre class="card">{text}</pre>
      <ActionButton work={confirm}>{t('Use this page instead…')}</ActionButton>
    </Section>
  );
}

function Editable({ user, loaded, render }: { user: string; loaded: Rules; render: Render }): JSX.Element {
  const [changes, setChanges] = useState<Partial<Rules>>({});

  async function save(change: Partial<Rules>): Promise<void> {
    await saveRules(user, change);
    setChanges((earlier) => ({ ...earlier, ...change }));
  }

  return <>{render({ rules: { ...loaded, ...changes }, save })}</>;
}

function Loader({ user, children }: WithRulesProps): JSX.Element {
  const scripts = useQuery(useCallback(() => loadScripts(user), [user]));
  const [, , reload] = scripts;

  async function activate(name = '-'): Promise<void> {
    await run(['sieve', 'activate', user, name]);
    await reload();
  }

  return (
    <Await of={scripts}>
      {({ rules, custom, generated }) =>
        custom ? (
          <CustomScript {...custom} leave={() => activate(generated)} />
        ) : (
          <Editable user={user} loaded={rules} render={children} />
        )
      }
    </Await>
  );
}

export function WithRules(props: WithRulesProps): JSX.Element {
  return <Loader key={outsideChanges.use()} {...props} />;
}
