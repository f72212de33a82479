/* The check and the repair of this node's store. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { ActionButton, Form, type FormValues } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { RequestError, run } from '../node.ts';
import { nodePhrase } from '../node_texts.ts';
import { withLanguages } from '../notices.tsx';
import { Row, Rows, Section } from '../page.tsx';
import { Outcome, options } from './commands.tsx';
import { BackupKeyField } from './restore.tsx';

interface Damage {
  object: string;
  what: string;
  ref: string;
  user?: string;
  mailbox?: string;
  uid?: number;
  repaired?: boolean;
}

const SHOWN_MAX = 50;

/* The command fails if it finds damage.  A failure without any is an error of the check itself. */
async function fsck(more: string[], key?: string): Promise<Damage[]> {
  try {
    return (await run(['fsck', '--json', ...more], key)).out as Damage[];
  } catch (error) {
    const found = error instanceof RequestError && error.answer.out;

    if (Array.isArray(found) && found.some(({ repaired }) => !repaired)) return found;
    throw error;
  }
}

function placeOf({ user, mailbox, uid, ref }: Damage): string {
  return [user ?? ref, mailbox, uid && `UID ${uid}`].filter(Boolean).join(', ');
}

export function DataCheck({ node }: { node: string }): JSX.Element {
  const [found, setFound] = useState<Damage[]>();
  const left = found?.filter(({ repaired }) => !repaired) ?? [];

  async function check(): Promise<void> {
    setFound(undefined);
    setFound(await fsck([]));
  }
  async function repair({ key = '' }: FormValues): Promise<void> {
    setFound(await fsck(options({ repair: true, 'key-stdin': key.trim() !== '' }), key.trim()));
  }
  return (
    <Section
      title={t('Data check')}
      lead={t('Reads and verifies all data on {node}. This can take minutes; mail keeps flowing.', { node })}
    >
      <ActionButton work={check}>{t('Check the data')}</ActionButton>
      {found && !left.length && (
        <Outcome title={found.length ? t('All damage was repaired.') : t('No damage was found.')} output="" />
      )}
      {left.length > 0 && (
        <>
          <p class="card bad" role="alert">
            {plural('{n} object is damaged or missing.', '{n} objects are damaged or missing.', left.length)}{' '}
            {left[0]?.repaired === false && t('No connected node has a good copy. Try again with the backup key.')}
          </p>
          <Rows label={t('Data check')}>
            {left.slice(0, SHOWN_MAX).map((damage) => (
              <Row key={JSON.stringify(damage)} title={placeOf(damage)} note={withLanguages(nodePhrase(damage.what))} />
            ))}
          </Rows>
          <Form send={repair} button={t('Repair')} label={t('Repair')}>
            <BackupKeyField
              hint={t('Optional. Good copies are fetched from other nodes and, with the key, from the backup.')}
            />
          </Form>
        </>
      )}
    </Section>
  );
}
