/* The administrator's start page: health checks and key figures. */

import { date, relativeTime, size } from '../format.ts';
import { plural } from '../i18n.ts';
import { useCommand } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { Page, pageUrl } from '../page.tsx';

/* The page on which a health check is fixed, by the beginning of its name. */
const HELP = [
  ['no-domain', 'domains', 'Add a domain'],
  ['dns', 'domains', 'See the domains'],
  ['no-user', 'users', 'Add a user'],
  ['backup', 'backups', 'See backups'],
  ['peer', 'nodes', 'See the nodes'],
  ['certificate', 'certificate', 'See the certificate'],
  ['queue', 'queue', 'See the queue'],
];

const sentence = (text) => text[0].toUpperCase() + text.slice(1);

function Finding({ name, severity, node, problem, fix }) {
  const help = !node && HELP.find(([prefix]) => name.startsWith(prefix));

  return (
    <li>
      <span>
        <b>
          {sentence(severity)}
          {node && ` on ${node}`}:
        </b>{' '}
        {problem}.{'\n'}
        <small class="quiet">
          Fix: {fix} [{name}]
        </small>
      </span>
      {help && <a href={pageUrl(help[1])}>{help[2]}</a>}
    </li>
  );
}

function Health({ status: { health, name } }) {
  const urgent = health.filter(({ severity }) => severity !== 'advice').length;

  return health.length ? (
    <div class={urgent ? 'card bad' : 'card'}>
      <h2>
        {urgent
          ? `${plural('{n} problem needs', '{n} problems need', urgent)} attention`
          : 'Mail works, but the setup could be better'}
      </h2>
      <ul class="needs">
        {health.map((finding) => (
          <Finding key={`${finding.name} ${finding.node} ${finding.subject}`} {...finding} />
        ))}
      </ul>
    </div>
  ) : (
    <div class="card good">
      <h2>Healthy</h2>
      <p>{name} is accepting and serving mail.</p>
    </div>
  );
}

function Card({ to, title, value, note }) {
  return (
    <a class="card" href={pageUrl(to)}>
      <span class="quiet">{title}</span>
      <b>{value}</b>
      <span class="quiet">{note}</span>
    </a>
  );
}

function Cards({ status, cluster, waiting }) {
  const others = cluster.nodes.filter((node) => !node.self);
  const connected = others.filter((node) => node.link?.connected).length;
  const { certificate } = status;

  return (
    <div class="cards">
      <Card
        to="nodes"
        title="Nodes"
        value={`${connected + 1} of ${others.length + 1}`}
        note={others.length ? 'online' : 'add a second node for failover'}
      />
      <Card to="queue" title="Queue" value={waiting} note={waiting ? 'not yet delivered' : 'all mail has been delivered'} />
      <Card
        to="backups"
        title="Backup"
        value={cluster.backup ? relativeTime(cluster.backup) : 'none'}
        note={cluster.backup ? date(cluster.backup) : 'replication is not a backup'}
      />
      {certificate && (
        <Card
          to="certificate"
          title="Certificate"
          value={certificate.self_signed ? 'self-signed' : `expires ${relativeTime(certificate.ends)}`}
          note={certificate.self_signed ? 'mail clients show a warning' : `from ${certificate.issuer}`}
        />
      )}
      <Card to="nodes" title="Disk space" value={size(status.room.free)} note="free" />
    </div>
  );
}

export function Overview() {
  const status = useCommand('status');
  const cluster = useCommand('cluster', 'status');
  const queue = useCommand('queue', 'list');
  const why = status[1] ?? cluster[1] ?? queue[1];

  return (
    <Page title="Overview">
      {why && <ErrorMessage>{why}</ErrorMessage>}
      {status[0] && cluster[0] && queue[0] ? (
        <>
          <Health status={status[0]} />
          <Cards status={status[0]} cluster={cluster[0]} waiting={queue[0].length} />
          <p class="quiet">
            Posthorn {status[0].version} on {status[0].name}, started{' '}
            {relativeTime(new Date(Date.now() - 1000 * status[0].uptime_s))}
          </p>
        </>
      ) : (
        !why && (
          <p class="quiet" role="status">
            Loading…
          </p>
        )
      )}
    </Page>
  );
}
