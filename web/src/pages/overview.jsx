/* The first page of those who look after the cluster: is all well, and what needs them? */
import { useRead } from '../node.js';
import { at, Page, Trouble } from '../parts.jsx';
import { count, date, since, size } from '../words.js';

/* The node names the command that helps; the page that does the same: */
const HELP = [
  ['domain add', 'domains', 'Add a domain'], ['user add', 'people', 'Add a person'], ['backup', 'backups', 'See backups'],
  ['cluster', 'machines', 'See the machines'], ['is not connected', 'machines', 'See the machines'], ['certificate', 'certificate', 'See the certificate'],
  ['queue', 'waiting', 'See waiting mail'],
];

function Need({ text }) {
  const help = HELP.find(([word]) => text.includes(word));

  return <li><span>{text}</span>{help && <a href={at(help[1])}>{help[2]}</a>}</li>;
}

/* One that holds only some people's mail, as a laptop, may be away as long as it likes. */
function tellAway({ name, users, self, link }) {
  return !self && users === null && !link?.connected && `${name} is not connected. The other machines go on, and it gets what it missed.`;
}

function Needs({ status, cluster }) {
  const lacking = status.lacking.map((text) => `This machine lacks ${text}`);
  const texts = [status.trouble, ...lacking, cluster.trouble, cluster.backup_trouble,
    ...cluster.nodes.map((node) => node.trouble || tellAway(node))];
  const needs = [...new Set(texts.filter(Boolean))];

  return needs.length ? (
    <div class="card bad">
      <h2>{count(needs.length, 'thing needs', 'things need')} you</h2>
      <ul class="needs">{needs.map((text) => <Need key={text} text={text} />)}</ul>
    </div>
  ) : (
    <div class="card good"><h2>All is well</h2><p>{status.name} takes mail in and serves it.</p></div>
  );
}

function Card({ to, title, value, note }) {
  return <a class="card" href={at(to)}><span class="quiet">{title}</span><b>{value}</b><span class="quiet">{note}</span></a>;
}

function Cards({ status, cluster, waiting }) {
  const others = cluster.nodes.filter((node) => !node.self);
  const connected = others.filter((node) => node.link?.connected).length;
  const { certificate } = status;

  return (
    <div class="cards">
      <Card to="machines" title="Machines" value={`${connected + 1} of ${others.length + 1}`}
        note={others.length ? 'are up and connected' : 'a second one would keep your mail up'} />
      <Card to="waiting" title="Waiting mail" value={waiting} note={waiting ? 'not sent yet' : 'all mail has gone out'} />
      <Card to="backups" title="Backup" value={cluster.backup ? since(cluster.backup) : 'none'}
        note={cluster.backup ? date(cluster.backup) : 'other machines are no backup'} />
      {certificate && (
        <Card to="certificate" title="Certificate" value={certificate.self_signed ? 'its own' : `ends ${since(certificate.ends)}`}
          note={certificate.self_signed ? 'so mail programs warn of it' : `from ${certificate.issuer}`} />
      )}
      <Card to="machines" title="Room on the disk" value={size(status.room.free)} note="is free" />
    </div>
  );
}

export function Overview() {
  const status = useRead('status');
  const cluster = useRead('cluster', 'status');
  const queue = useRead('queue', 'list');
  const why = status[1] ?? cluster[1] ?? queue[1];

  return (
    <Page title="Overview">
      {why && <Trouble>{why}</Trouble>}
      {status[0] && cluster[0] && queue[0] ? (
        <>
          <Needs status={status[0]} cluster={cluster[0]} />
          <Cards status={status[0]} cluster={cluster[0]} waiting={queue[0].length} />
          <p class="quiet">Posthorn {status[0].version} on {status[0].name}, started {since(new Date(Date.now() - 1000 * status[0].uptime_s))}</p>
        </>
      ) : !why && <p class="quiet" role="status">One moment…</p>}
    </Page>
  );
}
