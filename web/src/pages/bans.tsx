import { date } from '../format.ts';
import { ActionButton, Field, Form } from '../forms.tsx';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';

export function Bans() {
  const bans = useCommand('bans', 'list');

  async function add({ address, time }) {
    await run(['bans', 'add', address.trim(), time]);
    await bans[2]();
    showToast(`${address} is blocked.`);
  }
  async function lift(address) {
    await run(['bans', 'lift', address]);
    await bans[2]();
    showToast(`${address} can connect again.`);
  }
  return (
    <Page
      title="Blocked addresses"
      lead="Connections from these addresses are refused. Clients that guess passwords are blocked automatically."
    >
      <Await of={bans}>
        {(all) => (
          <Rows label="Blocked addresses" none="No addresses are blocked.">
            {all.map(({ address, until, cause }) => (
              <Row key={address} title={address} note={`until ${date(until)}: ${cause}`}>
                <ActionButton work={() => lift(address)} about={address}>
                  Unblock
                </ActionButton>
              </Row>
            ))}
          </Rows>
        )}
      </Await>
      <Section title="Block an address">
        <Form send={add} button="Block" label="Block an address">
          <Field label="IP address or network" name="address" required autocomplete="off" placeholder="192.0.2.7" />
          <Field
            label="For"
            name="time"
            initial="30d"
            choices={[
              ['1h', 'an hour'],
              ['1d', 'a day'],
              ['30d', '30 days'],
              ['365d', 'a year'],
            ]}
          />
        </Form>
      </Section>
    </Page>
  );
}
