import { date, join, relativeTime } from '../format.ts';
import { useCommand } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { Await, Page } from '../page.tsx';

/* Describes the automatic renewal, from `renewal` in posthorn status. */
function describe({ state, next }, own) {
  const day = next && date(1000 * next);

  if (state === 'there') return `This node renews it automatically${day ? `, next on ${day}` : ''}.`;
  if (state !== 'by hand') return `This node orders a certificate from a CA${day ? `, next on ${day}` : ''}.`;
  return own
    ? 'To get a certificate from a CA, set acme in the tls section: see posthorn.conf(5).'
    : 'It is not renewed automatically: replace it before it expires.';
}

function Certificate({ certificate: { hosts, issuer, begins, ends, self_signed: own }, renewal, trouble }) {
  const why = renewal.error ?? (trouble?.includes('certificate') && trouble);

  return (
    <>
      <div class={`card ${own ? 'bad' : 'good'}`}>
        <h2>{own ? 'Self-signed' : 'Issued by a CA'}</h2>
        <p>
          {own ? 'Mail clients and browsers show a warning for this certificate.' : `The issuer is ${issuer}.`}{' '}
          {describe(renewal, own)}
        </p>
      </div>
      {why && <ErrorMessage>{why}</ErrorMessage>}
      <dl>
        <dt>Host names</dt>
        <dd>{join(hosts)}</dd>
        <dt>Valid from</dt>
        <dd>{date(begins)}</dd>
        <dt>Expires</dt>
        <dd>
          {date(ends)}, {relativeTime(ends)}
        </dd>
      </dl>
    </>
  );
}

export function CertificatePage() {
  return (
    <Page
      title="Certificate"
      lead="The TLS certificate identifies this node to mail clients and browsers. Each node has its own."
    >
      <Await of={useCommand('status')}>
        {(status) =>
          status.certificate ? (
            <Certificate {...status} />
          ) : (
            <ErrorMessage>The certificate cannot be read. {status.trouble}</ErrorMessage>
          )
        }
      </Await>
    </Page>
  );
}
