/* This node's TLS certificate. */
import type { JSX } from 'preact';

import { showDialog } from '../dialog.tsx';
import { date, join, relativeTime } from '../format.ts';
import { ActionButton, Field, Form } from '../forms.tsx';
import { t } from '../i18n.ts';
import { RequestError, run, useCommand, withoutCommands } from '../node.ts';
import { nodeRefusal } from '../node_texts.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Page, Section } from '../page.tsx';
import { Acme } from './certificate_acme.tsx';
import { usePolling } from './commands.tsx';
import type { PageProps, Status } from './types.ts';

const RELOAD_MS = 3000;
const FILE_MAX = 48 * 1024; // bytes: CERTIFICATE_PEM_MAX

function describeRenewal({ state, next }: Status['renewal'], isSelfSigned: boolean): string {
  const time = next && date(new Date(1000 * next));

  if (state === 'there')
    return time ? t('This node renews it automatically, next on {time}.', { time }) : t('This node renews it automatically.');
  if (state === 'name unknown') return t('The order waits until the name of this node is in the DNS.');
  if (state !== 'by hand')
    return time
      ? t('This node orders a certificate from a CA, next on {time}.', { time })
      : t('This node orders a certificate from a CA.');
  return isSelfSigned
    ? t('Get a free certificate below, or upload your own.')
    : t('It is not renewed automatically: replace it before it expires.');
}

async function retry(): Promise<void> {
  await run(['certificate', 'retry']);
  showToast(t('The node tries again as soon as the rate limits of the CA allow.'));
}

function Details({ status: { certificate, renewal, trouble } }: { status: Status }): JSX.Element {
  if (!certificate)
    return (
      <ErrorMessage>
        {t('The certificate cannot be read.')} {trouble}
      </ErrorMessage>
    );
  const { hosts, issuer, begins, ends, self_signed: isSelfSigned } = certificate;
  const error = renewal.error ?? renewal.name_error ?? (trouble?.includes('certificate') && trouble);

  return (
    <>
      <div class={`card ${isSelfSigned ? 'bad' : 'good'}`}>
        <h2>{isSelfSigned ? t('Self-signed') : t('Issued by a CA')}</h2>
        <p>
          {isSelfSigned
            ? t('Mail clients and browsers show a warning for this certificate.')
            : t('The issuer is {issuer}.', { issuer })}{' '}
          {describeRenewal(renewal, isSelfSigned)}
        </p>
      </div>
      {error && <ErrorMessage>{nodeRefusal(error, '', withoutCommands)}</ErrorMessage>}
      {(renewal.state === 'failed' || renewal.state === 'name unknown' || renewal.name_error) && (
        <ActionButton work={retry}>{t('Try again')}</ActionButton>
      )}
      <dl>
        <dt>{t('Host names')}</dt>
        <dd>{join(hosts)}</dd>
        <dt>{t('Valid from')}</dt>
        <dd>{date(begins)}</dd>
        <dt>{t('Expires')}</dt>
        <dd>{`${date(ends)}, ${relativeTime(ends)}`}</dd>
      </dl>
    </>
  );
}

function Upload({ status, reload }: { status: Status; reload: () => Promise<void> }): JSX.Element {
  async function install({ certificate, chain, key }: Record<string, File>): Promise<void> {
    const files = [certificate, chain, key].filter((file) => file !== undefined);

    if (files.some((file) => file.size > FILE_MAX))
      throw new RequestError(t('This file is too large to be a certificate or a key.'));
    await run(['certificate', 'install'], (await Promise.all(files.map((file) => file.text()))).join('\n'));
    await reload();
    showToast(t('New connections use this certificate.'));
  }
  async function remove(): Promise<void> {
    const text = t(
      'The node returns to its automatic certificate. Without one, it uses its self-signed certificate, and browsers that have seen a trusted one here will refuse to connect.',
    );

    if (!(await showDialog({ title: t('Remove the uploaded certificate?'), text, yes: t('Remove') }))) return;
    await run(['certificate', 'remove']);
    await reload();
  }
  return (
    <Section
      title={t('Your own certificate')}
      lead={t(
        'It takes the place of the automatic one, and you must renew it yourself. The key stays on this node. If you publish TLSA records, add one for the new key first.',
      )}
    >
      {status.renewal.uploaded && <ActionButton work={remove}>{t('Remove the uploaded certificate…')}</ActionButton>}
      <Form send={install} button={t('Upload')} label={t('Your own certificate')}>
        <Field label={t('Certificate')} name="certificate" type="file" required hint={t('All files must be in PEM format.')} />
        <Field
          label={t('Intermediate certificates')}
          name="chain"
          type="file"
          hint={t('Clients need them, unless the first file has them already.')}
        />
        <Field label={t('Private key')} name="key" type="file" hint={t('It must have no passphrase.')} />
      </Form>
    </Section>
  );
}

export function CertificatePage({ person }: PageProps): JSX.Element {
  const status = useCommand<Status>('status');
  const [, , reload] = status;

  usePolling(reload, RELOAD_MS);
  return (
    <Page
      title={t('Certificates')}
      lead={t('The TLS certificate identifies this node to mail clients and browsers. Each node has its own.')}
    >
      <Await of={status}>
        {(loaded) => (
          <>
            <Details status={loaded} />
            {loaded.renewal.configured ? (
              <p class="quiet">
                {t('The configuration file of {node} names this certificate, so it cannot be changed here.', {
                  node: person.node,
                })}
              </p>
            ) : (
              <>
                <Acme node={person.node} user={person.user} isPaused={loaded.renewal.uploaded} />
                <Upload status={loaded} reload={reload} />
              </>
            )}
          </>
        )}
      </Await>
    </Page>
  );
}
