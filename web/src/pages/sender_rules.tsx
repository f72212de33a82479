/* The allow list and the block list of senders (docs/trace.md). */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { showModal } from '../dialog.tsx';
import { date } from '../format.ts';
import { ActionButton, Checkbox, Field, type FormValues, useWork, valuesOf } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Page } from '../page.tsx';
import { Table, useCommandTable } from '../table.tsx';

export type RuleAction = 'allow' | 'block';

/* From `sender-rule list`. */
interface SenderRule {
  sender: string; // an address, or "@DOMAIN"
  action: RuleAction;
  skip_dmarc: boolean;
  networks: string[];
  created: string;
}

/* What a trace entry suggests. */
interface Suggestion {
  senders: string[];
  network: string;
  needsException: boolean; // from DMARC
}

/* From `sender-rule allow`: what still keeps the sender's mail out. */
interface Obstacle {
  kind: 'user-filter' | 'closed-group' | 'content-filter' | 'block-rule' | 'dmarc';
  name: string;
}

function describe(sender: string): string {
  return sender.startsWith('@') ? t('Everyone at {domain}', { domain: sender.slice(1) }) : sender;
}

function SenderField({ senders }: { senders?: string[] }): JSX.Element {
  const hint = t('A domain includes its subdomains. An existing rule for this sender is replaced.');

  if (!senders) return <Field label={t('Address or domain')} name="sender" hint={hint} required autofocus autocomplete="off" />;
  return (
    <Field
      label={t('heading|Sender')}
      name="sender"
      hint={hint}
      choices={senders.map((sender) => [sender, describe(sender)])}
    />
  );
}

/* An exception from DMARC is tied to the entry's network, unless the administrator clears that. */
function AllowFields({ network = '' }: { network?: string }): JSX.Element {
  const [skipsDmarc, setSkipsDmarc] = useState(false);
  const [typed, setTyped] = useState<string>();
  const networks = typed ?? (skipsDmarc ? network : '');

  return (
    <>
      <Checkbox
        name="dmarc"
        label={t('Also accept mail that fails DMARC')}
        hint={t(
          'DMARC is what stops others from forging this sender. The exception applies to the address in the From header.',
        )}
        onChange={(event) => setSkipsDmarc(event.currentTarget.checked)}
      />
      <Field
        name="networks"
        label={t('Only from these networks')}
        hint={t('IP addresses or networks, separated by commas. Leave this empty for any network.')}
        autocomplete="off"
        value={networks}
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      {skipsDmarc && !networks.trim() && (
        <p class="card bad" role="alert">
          {t('Anyone on the internet can then forge this sender, and the forged mail goes to the inbox.')}
        </p>
      )}
    </>
  );
}

function confirmAllowed(sender: string, networks: string, lacksException: boolean): string {
  if (lacksException)
    return t('The rule for {sender} is saved. Mail that fails DMARC is still refused or put in Junk.', { sender });
  if (networks) return t('Mail from {sender} is allowed, but only from {networks}.', { sender, networks });
  return t('Mail from {sender} is allowed.', { sender });
}

function explain({ kind, name }: Obstacle): string {
  return {
    'user-filter': t('A filter of {name} drops it. That user must change the filter.', { name }),
    'closed-group': t('The closed group {name} refuses it. Make the sender a member, or open the group.', { name }),
    'content-filter': t('A content filter drops it. Allow the sender in that filter’s own settings.'),
    'block-rule': t('The rule for {name} blocks it. Remove that rule.', { name }),
    dmarc: t('It fails DMARC. Allow its From address with the exception from DMARC.'),
  }[kind];
}

function showObstacles(sender: string, obstacles: Obstacle[]): void {
  showModal({
    title: t('Mail from this sender is still kept out'),
    render: (close) => (
      <>
        <p>{t('The rule for {sender} is saved, but does not override what stopped the latest mail:', { sender })}</p>
        <ul>
          {obstacles.map((obstacle) => (
            <li key={obstacle.kind + obstacle.name}>{explain(obstacle)}</li>
          ))}
        </ul>
        <div class="actions">
          <button type="button" class="main" onClick={() => close()}>
            {t('Close')}
          </button>
        </div>
      </>
    ),
  });
}

function RuleForm({
  action,
  suggestion,
  close,
}: {
  action: RuleAction;
  suggestion?: Suggestion;
  close: () => void;
}): JSX.Element {
  const isAllow = action === 'allow';
  const needsException = suggestion?.needsException ?? false;
  const [isBusy, error, save] = useWork(async ({ sender = '', dmarc, networks = '' }: FormValues) => {
    const options = [...(dmarc ? ['--skip-dmarc'] : []), ...(networks.trim() ? [`--ip=${networks}`] : [])];
    const { out } = await run(['sender-rule', action, ...options, ...(isAllow ? ['--json'] : []), '--', sender]);
    const obstacles = isAllow ? (out as { obstacles: Obstacle[] }).obstacles : [];

    close();
    if (!isAllow) showToast(t('Mail from {sender} is blocked.', { sender }));
    else if (obstacles.some(({ kind }) => kind !== 'dmarc')) showObstacles(sender, obstacles);
    else showToast(confirmAllowed(sender, networks.trim(), obstacles.length > 0));
  });

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        save(valuesOf(event.currentTarget));
      }}
    >
      <p>
        {isAllow
          ? t('Future mail from this sender skips greylisting and the spam score. So does forged mail, unless DMARC stops it.')
          : t('Future mail from this sender is refused, for all users.')}
      </p>
      {isAllow && <p>{t('Users’ filters, content filters and closed groups still apply.')}</p>}
      <SenderField senders={suggestion?.senders} />
      {needsException && (
        <p class="card bad">
          {t(
            'This message failed DMARC. Without the exception below, such mail from this sender is still refused or put in Junk.',
          )}
        </p>
      )}
      {isAllow && <AllowFields network={suggestion?.network} />}
      {error && <ErrorMessage>{error}</ErrorMessage>}
      <div class="actions">
        <button type="button" onClick={close}>
          {t('Cancel')}
        </button>
        <button type="submit" class={isAllow ? 'main' : 'danger'} aria-disabled={isBusy}>
          {isAllow ? t('sender|Allow') : t('Block')}
        </button>
      </div>
    </form>
  );
}

/* Shows the dialog that adds a rule.  Resolves when it closes. */
export function askForRule(action: RuleAction, suggestion?: Suggestion): Promise<unknown> {
  return showModal({
    title: action === 'allow' ? t('Allow a sender') : t('Block a sender'),
    render: (close) => <RuleForm action={action} suggestion={suggestion} close={() => close()} />,
  });
}

function effectOf({ action, skip_dmarc }: SenderRule): string {
  if (action === 'block') return t('sender|Blocked');
  return skip_dmarc ? t('Allowed, even if DMARC fails') : t('sender|Allowed');
}

export function SenderRules(): JSX.Element {
  const rules = useCommandTable<SenderRule>(['sender-rule', 'list'], 'sender');

  async function remove(sender: string): Promise<void> {
    await run(['sender-rule', 'remove', '--', sender]);
    await rules.reload();
    showToast(t('The rule for {sender} is removed.', { sender }));
  }
  return (
    <Page
      title={t('Sender rules')}
      lead={t('Mail from blocked senders is refused. Mail from allowed senders skips greylisting and the spam score.')}
    >
      <Table
        of={rules}
        label={t('Sender rules')}
        empty={t('No senders are allowed or blocked.')}
        rowKey={({ sender }) => sender}
        columns={[
          { label: t('heading|Sender'), sort: 'sender', cell: ({ sender }) => describe(sender) },
          { label: t('Rule'), sort: 'action', cell: effectOf },
          { label: t('Only from these networks'), cell: ({ networks }) => networks.join(', ') },
          { label: t('rule|Added'), sort: '-created', kind: 'time', cell: ({ created }) => date(created) },
          {
            label: t('Actions'),
            kind: 'actions',
            cell: ({ sender }) => (
              <ActionButton work={() => remove(sender)} about={sender}>
                {t('Remove')}
              </ActionButton>
            ),
          },
        ]}
      >
        <button type="button" onClick={() => askForRule('allow').then(rules.reload)}>
          {t('Allow sender…')}
        </button>
        <button type="button" onClick={() => askForRule('block').then(rules.reload)}>
          {t('Block sender…')}
        </button>
      </Table>
    </Page>
  );
}
