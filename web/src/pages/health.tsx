/* The failing health checks, worst first, each with a button that leads to its fix. */
import { CircleAlert, CircleCheck, Info, TriangleAlert } from 'lucide-static';
import type { JSX } from 'preact';

import { plural, t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import { type Me, withoutCommands } from '../node.ts';
import { ENGLISH, nodePhrase } from '../node_texts.ts';
import { withLanguages } from '../notices.tsx';
import { pageUrl } from '../page.tsx';
import { fixFor } from './health_fixes.ts';
import type { Finding, Status } from './types.ts';

const ICONS = { error: CircleAlert, warning: TriangleAlert, advice: Info };

/* The checks of DNS end with a list such as "MX example.org is missing, A mail.example.org is wrong". */
export function problemText({ problem, name }: Pick<Finding, 'problem' | 'name'>): string {
  return nodePhrase(withoutCommands(problem), name).replace(ENGLISH, (whole, list: string) =>
    /^([A-Z]+ \S+ is (missing|wrong)(, |$))+$/.test(list)
      ? list.replaceAll('is missing', `(${t('missing')})`).replaceAll('is wrong', `(${t('differs')})`)
      : whole,
  );
}

function FindingRow({ finding, person }: { finding: Finding; person: Me }): JSX.Element {
  const { name, severity, node } = finding;
  const { path, label, advice, isPerNode } = fixFor(finding);
  const level = { error: t('Error'), warning: t('Warning'), advice: t('Advice') }[severity];
  const other = isPerNode && person.elsewhere.find((url) => new URL(url).hostname === node);

  return (
    <li class={`is-${severity}`}>
      <Icon of={ICONS[severity]} />
      <div>
        <b>{node ? t('{severity} on {node}:', { severity: level, node }) : t('{severity}:', { severity: level })}</b>
        {withLanguages(` ${problemText(finding)}.`)}
        <small>
          {advice} <code>{name}</code>
        </small>
      </div>
      <a class="button" href={other ? new URL(`/admin/${pageUrl(...path)}`, other).href : pageUrl(...path)}>
        {label}
      </a>
    </li>
  );
}

/* The node lists errors first, then warnings, then advice. */
export function Health({ status: { health, name }, person }: { status: Status; person: Me }): JSX.Element {
  const urgent = health.filter(({ severity }) => severity !== 'advice').length;

  if (!health.length)
    return (
      <div class="card healthy">
        <Icon of={CircleCheck} />
        <h2>{t('Healthy')}</h2>
        <span class="quiet">{t('{node} is accepting and serving mail.', { node: name })}</span>
      </div>
    );
  return (
    <div class={health[0]?.severity === 'error' ? 'card bad' : 'card'}>
      <h2>
        {urgent
          ? plural('{n} problem needs attention', '{n} problems need attention', urgent)
          : t('Mail works, but the setup could be better')}
      </h2>
      <ul class="findings">
        {health.map((finding) => (
          <FindingRow key={`${finding.name} ${finding.node} ${finding.subject}`} finding={finding} person={person} />
        ))}
      </ul>
    </div>
  );
}
