import { showDialog } from '../dialog.tsx';
import { ActionButton, Copyable, Field, Form } from '../forms.tsx';
import { run, useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Page, pageUrl, Row, Rows, Section } from '../page.tsx';

const GROUPS = {
  needed: ['Required', 'Without these records, mail does not arrive, or your mail is treated as spam.'],
  better: ['Recommended', 'With these records, more servers trust your mail.'],
  later: ['Optional', 'Add these once the other records are correct.'],
};
const STATES = {
  right: ['correct', 'good'],
  missing: ['missing', 'bad'],
  differs: ['differs', 'bad'],
  unknown: ['unknown', ''],
};

function DnsRecord({ state, purpose, name, type, value, found, note }) {
  const [mark, kind] = STATES[state];

  return (
    <li class="record">
      <div class="what">
        <strong>{type}</strong> <span class={`mark ${kind}`}>{mark}</span>
        <div class="quiet">{purpose}</div>
        {state !== 'right' && (
          <dl>
            <dt>Name</dt>
            <dd>
              <Copyable text={name} label={`the name ${name}`} />
            </dd>
            <dt>Value</dt>
            <dd>
              {value ? <Copyable text={value} label={`the value of ${type} ${name}`} /> : 'the public IP address of that host'}
            </dd>
            {found && (
              <>
                <dt>Found</dt>
                <dd>
                  <code>{found}</code>
                </dd>
              </>
            )}
          </dl>
        )}
        {state === 'right' && <code>{name}</code>}
        {note && <p>{note}</p>}
      </div>
    </li>
  );
}

function Domain({ domain }) {
  const records = useCommand('dns', domain);

  async function remove() {
    const yes = await showDialog({ title: `Remove ${domain}?`, yes: 'Remove', text: 'Mail for this domain will be rejected.' });

    if (!yes) return;
    await run(['domain', 'remove', domain]);
    showToast(`${domain} was removed.`);
    location.hash = pageUrl('domains');
  }
  async function makeKey() {
    await run(['dkim', 'rotate', domain]);
    await records[2]();
    showToast('DKIM key created. Signing starts once its DNS record is published.');
  }
  return (
    <Page
      title={domain}
      back={['domains', 'Domains']}
      lead="Other servers use these DNS records to deliver and authenticate your mail. Add the missing ones at your DNS provider."
    >
      <Await of={records}>
        {(all) => (
          <>
            {all.every(({ state }) => state === 'unknown') && (
              <ErrorMessage>DNS lookups failed, so the published records are unknown.</ErrorMessage>
            )}
            {Object.entries(GROUPS).map(([group, [title, lead]]) => (
              <Section key={group} title={title} lead={lead}>
                <ul class="rows">
                  {all
                    .filter((one) => one.group === group)
                    .map((one) => (
                      <DnsRecord {...one} />
                    ))}
                </ul>
              </Section>
            ))}
            {!all.some(({ name }) => name.includes('._domainkey.')) && (
              <p>
                Mail from this domain is not signed yet. <ActionButton work={makeKey}>Create a DKIM key</ActionButton>
              </p>
            )}
          </>
        )}
      </Await>
      <div class="actions">
        <ActionButton work={records[2]} kind="main">
          Check again
        </ActionButton>
        <ActionButton work={remove} kind="danger">
          Remove this domain…
        </ActionButton>
      </div>
    </Page>
  );
}

function All() {
  const domains = useCommand('domain', 'list');

  async function add({ domain }) {
    await run(['domain', 'add', domain.trim()]);
    location.hash = pageUrl('domains', domain.trim().toLowerCase());
  }
  return (
    <Page title="Domains" lead="The domains that this cluster receives mail for. Select a domain to check its DNS records.">
      <Await of={domains}>
        {(all) => (
          <Rows label="Domains" none="None yet: add yours.">
            {all.map(({ name }) => (
              <Row key={name} title={name} href={pageUrl('domains', name)} />
            ))}
          </Rows>
        )}
      </Await>
      <Section title="Add a domain">
        <Form send={add} button="Add" label="Add a domain">
          <Field label="Domain" name="domain" required autocomplete="off" placeholder="example.org" />
        </Form>
      </Section>
    </Page>
  );
}

export function Domains({ rest: [domain] }) {
  return domain ? <Domain domain={domain} /> : <All />;
}
