/* The alias list. */

import { showDialog } from '../dialog.tsx';
import { join } from '../format.ts';
import { ActionButton, Field, Form } from '../forms.tsx';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';

export function Aliases() {
  const aliases = useCommand('alias', 'list');

  async function add({ address, targets }) {
    await run(['alias', 'add', address.trim(), ...targets.split(/[\s,;]+/).filter(Boolean)]);
    await aliases[2]();
    showToast(`Alias ${address} saved.`);
  }
  async function remove({ name, targets }) {
    const yes = await showDialog({
      title: `Remove ${name}?`,
      yes: 'Remove',
      text: `Mail for this address will be rejected, and will no longer reach ${join(targets)}.`,
    });

    if (!yes) return;
    await run(['alias', 'remove', name]);
    await aliases[2]();
    showToast(`${name} was removed.`);
  }
  return (
    <Page title="Aliases" lead="Addresses that deliver to one or more recipients, such as info@ or office@.">
      <Await of={aliases}>
        {(all) => (
          <Rows label="Aliases" none="None yet.">
            {all.map((one) => (
              <Row key={one.name} title={one.name} note={`delivers to ${join(one.targets)}`}>
                <ActionButton work={() => remove(one)} about={one.name}>
                  Remove
                </ActionButton>
              </Row>
            ))}
          </Rows>
        )}
      </Await>
      <Section title="Add an alias">
        <Form send={add} button="Add" label="Add an alias">
          <Field
            label="Address"
            name="address"
            required
            autocomplete="off"
            hint="*@example.org is a catch-all: it receives mail for all unknown addresses in the domain."
          />
          <Field
            label="Recipients"
            name="targets"
            lines="2"
            required
            hint="One or more addresses. If the alias already exists, they are added to it."
          />
        </Form>
      </Section>
    </Page>
  );
}
