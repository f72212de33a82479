import { useState } from 'preact/hooks';
import { showDialog } from '../dialog.tsx';
import { date, relativeTime, size } from '../format.ts';
import { ActionButton, Copyable, Field, Form } from '../forms.tsx';
import { run, useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Page, Row, Rows, Section } from '../page.tsx';

const SHOWN = 30;

function Begin({ again, begun }) {
  const [key, setKey] = useState();

  async function begin({ target }) {
    if (
      begun &&
      !(await showDialog({
        title: 'Change the backup target?',
        yes: 'Change target',
        text: 'Existing backups stay at the old target and still need the old key. A new key will be generated.',
      }))
    )
      return;
    setKey((await run(['backup', 'init', target.trim()])).said.trim());
    await again();
  }
  return (
    <Section title={begun ? 'Change the target' : 'Set up backups'}>
      {key && (
        <div class="card good" role="status">
          <h3>Backup key</h3>
          <Copyable text={key} label="the key" secret />
          <p>
            <strong>Print it, or put it into a password manager, now.</strong> Only this key can decrypt the backups. It is
            shown only once, and no node stores it.
          </p>
        </div>
      )}
      <Form send={begin} button="Set target" label="Backup target">
        <Field
          label="Directory on another disk"
          name="target"
          required
          autocomplete="off"
          placeholder="/srv/backup"
          hint="It must exist and be owned by the user posthorn. For S3 or another server, see docs/backup.md."
        />
      </Form>
    </Section>
  );
}

export function Backups() {
  const [all, why, again] = useCommand('backup', 'list');

  async function make() {
    await run(['backup', 'run']);
    await again();
    showToast('Backup completed.');
  }
  return (
    <Page title="Backups" lead="All mail is backed up every hour. Replication is not a backup: deletions are replicated too.">
      {why && <ErrorMessage>{why}</ErrorMessage>}
      {all && (
        <>
          <p>{all.length ? `Last backup: ${relativeTime(all[0].time)}.` : 'No backup yet. The first one will start soon.'}</p>
          <div class="actions">
            <ActionButton work={make} kind="main">
              Back up now
            </ActionButton>
            <ActionButton work={async () => showToast((await run(['backup', 'check'])).said)}>Verify</ActionButton>
          </div>
          <Rows label="Backups" none="">
            {all.slice(0, SHOWN).map((one) => (
              <Row
                key={one.file}
                title={date(one.time)}
                note={size(one.octets)}
                mark={!one.complete && 'incomplete'}
                markKind="bad"
              />
            ))}
          </Rows>
        </>
      )}
      {(all || why) && <Begin again={again} begun={Boolean(all)} />}
    </Page>
  );
}
