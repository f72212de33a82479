/* This node's TLS certificate. */
import type { JSX } from 'preact';

import { date, join, relativeTime } from '../format.ts';
import { t } from '../i18n.ts';
import { useCommand } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { Await, Page } from '../page.tsx';
import type { Status } from './types.ts';

function describeRenewal({ state, next }: Status['renewal'], isSelfSigned: boolean): string {
  const time = next && date(new Date(1000 * next));

  if (state === 'there')
    return time ? t('This node renews it automatically, next on {time}.', { time }) : t('This node renews it automatically.');
  if (state !== 'by hand')
    return time
      ? t('This node orders a certificate from a CA, next on {time}.', { time })
      : t('This node orders a certificate from a CA.');
  return isSelfSigned
    ? t('To get a certificate from a CA, enable ACME in the configuration of this node.')
    : t('It is not renewed automatically: replace it before it expires.');
}

function Details({ status: { certificate, renewal, trouble } }: { status: Status }): JSX.Element {
  if (!certificate)
    return (
      <ErrorMessage>
        {t('The certificate cannot be read.')} {trouble}
      </ErrorMessage>
    );
  const { hosts, issuer, begins, ends, self_signed: isSelfSigned } = certificate;
  const error = renewal.error ?? (trouble?.includes('certificate') && trouble);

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
      {error && <ErrorMessage>{error}</ErrorMessage>}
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

export function CertificatePage(): JSX.Element {
  return (
    <Page
      title={t('Certificates')}
      lead={t('The TLS certificate identifies this node to mail clients and browsers. Each node has its own.')}
    >
      <Await of={useCommand<Status>('status')}>{(status) => <Details status={status} />}</Await>
    </Page>
  );
}
