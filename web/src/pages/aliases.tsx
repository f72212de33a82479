/* The alias list. */
import type { JSX } from 'preact';

import { showDialog } from '../dialog.tsx';
import { join } from '../format.ts';
import { ActionButton, Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';
import type { Alias } from './types.ts';

export function Aliases(): JSX.Element {
  const aliases = useCommand<Alias[]>('alias', 'list');
  const [, , reload] = aliases;

  async function add({ address = '', targets = '' }: FormValues): Promise<void> {
    await run(['alias', 'add', address.trim(), ...targets.split(/[\s,;]+/).filter(Boolean)]);
    await reload();
    showToast(t('Alias {address} saved.', { address }));
  }
  async function remove({ name, targets }: Alias): Promise<void> {
    const text = t('Mail for this address will be rejected, and will no longer reach {recipients}.', {
      recipients: join(targets),
    });

    if (!(await showDialog({ title: t('Remove {name}?', { name }), yes: t('Remove'), text }))) return;
    await run(['alias', 'remove', name]);
    await reload();
    showToast(t('{name} was removed.', { name }));
  }
  return (
    <Page title={t('Aliases')} lead={t('Addresses that deliver to one or more recipients, such as info@ or office@.')}>
      <Await of={aliases}>
        {(all) => (
          <Rows label={t('Aliases')} none={t('No aliases yet.')}>
            {all.map((alias) => (
              <Row
                key={alias.name}
                title={alias.name}
                note={t('delivers to {recipients}', { recipients: join(alias.targets) })}
              >
                <ActionButton work={() => remove(alias)} about={alias.name}>
                  {t('Remove')}
                </ActionButton>
              </Row>
            ))}
          </Rows>
        )}
      </Await>
      <Section title={t('Add an alias')}>
        <Form send={add} button={t('Add')} label={t('Add an alias')}>
          <Field
            label={t('Address')}
            name="address"
            required
            autocomplete="off"
            hint={t('*@example.org is a catch-all: it receives mail for all unknown addresses in the domain.')}
          />
          <Field
            label={t('Recipients')}
            name="targets"
            lines={2}
            required
            hint={t('One or more addresses. If the alias already exists, they are added to it.')}
          />
        </Form>
      </Section>
    </Page>
  );
}
