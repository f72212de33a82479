/* The failover drill: what the loss of each server would break. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { join, relativeTime } from '../format.ts';
import { ActionButton } from '../forms.tsx';
import { t } from '../i18n.ts';
import { read, withoutCommands } from '../node.ts';
import { nodePhrase } from '../node_texts.ts';
import { withLanguages } from '../notices.tsx';
import { Section } from '../page.tsx';

interface DrillFinding {
  severity: 'error' | 'warning';
  problem: string;
  fix: string;
  count: number;
  affected: string[]; // the first of `count` users, domains or ports
}

interface Verdict {
  ok: boolean;
  findings: DrillFinding[];
  names?: string[];
}

type Loss = { name: string } & Record<'receive' | 'read' | 'send' | 'copies', Verdict>;

interface DrillReport extends Verdict {
  servers: Loss[];
  not_counted: string[];
  backup: { time: string } | null;
}

function Findings({ findings }: { findings: DrillFinding[] }): JSX.Element {
  return (
    <>
      {findings.map(({ severity, problem, fix, count, affected }) => (
        <div key={problem} class="drill-finding">
          <b>{t('{severity}:', { severity: severity === 'error' ? t('Error') : t('Warning') })}</b>
          {withLanguages(` ${nodePhrase(problem)}.`)}
          <div>
            {affected.join(', ')} {count > affected.length && t('and {n} more', { n: count - affected.length })}
          </div>
          <div class="quiet">{withLanguages(t('Fix: {text}.', { text: withoutCommands(nodePhrase(fix)) }))}</div>
        </div>
      ))}
    </>
  );
}

function Area({ label, verdict: { ok, names = [], findings } }: { label: string; verdict: Verdict }): JSX.Element {
  return (
    <div class="drill-area">
      <dt>
        {label} <span class={ok ? 'mark good' : 'mark bad'}>{ok ? t('Passes') : t('Fails')}</span>
      </dt>
      <dd>
        {names.length > 0 && <div class="quiet">{t('Still reachable at {names}', { names: join(names) })}</div>}
        <Findings findings={findings} />
      </dd>
    </div>
  );
}

function Report({ report: { ok, findings, servers, not_counted, backup } }: { report: DrillReport }): JSX.Element {
  return (
    <div class="drill">
      <div class={ok ? 'card good' : 'card bad'} role="status">
        <h3>{ok ? t('The cluster would survive the loss of any one server.') : t('The drill has found errors.')}</h3>
        {backup && <div>{t('Last backup: {time}.', { time: relativeTime(backup.time) })}</div>}
        {not_counted.length > 0 && (
          <div>{t('Laptops and thin nodes are not counted: {names}.', { names: join(not_counted) })}</div>
        )}
        <Findings findings={findings} />
      </div>
      {servers.map((loss) => (
        <div key={loss.name} class="card">
          <h3>{t('If {name} is lost', { name: loss.name })}</h3>
          <dl>
            <Area label={t('Receiving mail')} verdict={loss.receive} />
            <Area label={t('Reading mail')} verdict={loss.read} />
            <Area label={t('Sending mail')} verdict={loss.send} />
            <Area label={t('Second copy')} verdict={loss.copies} />
          </dl>
        </div>
      ))}
    </div>
  );
}

export function Drill(): JSX.Element {
  const [report, setReport] = useState<DrillReport>();

  async function runDrill(): Promise<void> {
    setReport(undefined);
    setReport(await read<DrillReport>(['cluster', 'drill']));
  }
  return (
    <Section
      title={t('Failover drill')}
      lead={t(
        'Shows what would fail if a server were lost. It checks DNS, ports, certificates and copies, and changes nothing.',
      )}
    >
      <ActionButton work={runDrill}>{t('Run the drill')}</ActionButton>
      {report && <Report report={report} />}
    </Section>
  );
}
