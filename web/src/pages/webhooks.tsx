/* The webhooks: URLs to which mail and events are posted. */
import type { JSX } from 'preact';

import { DialogButton, showDialog, showModal } from '../dialog.tsx';
import { join, relativeTime } from '../format.ts';
import { ActionButton, Checkbox, Copyable, Field, type FormValues, valuesOf } from '../forms.tsx';
import { t } from '../i18n.ts';
import { read, run, useCommand } from '../node.ts';
import { nodePhrase } from '../node_texts.ts';
import { showToast, withLanguages } from '../notices.tsx';
import { Await, Page, Row, Rows } from '../page.tsx';

interface Webhook {
  id: string;
  url: string;
  aliases: string[];
  events: string[];
  failing_since: string | null;
  failure: string | null;
}

interface Secret {
  secret: string;
}

function eventLabels(): Record<string, string> {
  return {
    delivered: t('Mail was delivered'),
    bounced: t('Mail has bounced'),
    health: t('A health check has changed'),
    audit: t('The audit log has a new entry'),
  };
}

function EventBoxes({ chosen }: { chosen: string[] }): JSX.Element {
  return (
    <>
      {Object.entries(eventLabels()).map(([name, label]) => (
        <Checkbox key={name} name={name} label={label} initial={chosen.includes(name)} />
      ))}
    </>
  );
}

/* Returns the argument of `webhook add` for the ticked boxes. */
function eventsOf(values: FormValues): string {
  return (
    Object.keys(eventLabels())
      .filter((name) => values[name])
      .join() || 'none'
  );
}

/* The path of a URL may be a secret, so the list shows only the host. */
function webhookName({ id, url }: Webhook): string {
  return `${url.split(/[/?#]/)[2]} (${id})`;
}

function showSecret(url: string, { secret }: Secret): Promise<unknown> {
  return showModal({
    title: t('URL and signing secret'),
    render: (close) => (
      <>
        <p>
          <Copyable text={url} label={t('the URL')} />
        </p>
        <p>{t('The receiver verifies each post with this secret and a Standard Webhooks library.')}</p>
        <p>
          <Copyable text={secret} label={t('the secret')} secret />
        </p>
        <div class="actions">
          <button type="button" onClick={() => close()}>
            {t('Close')}
          </button>
        </div>
      </>
    ),
  });
}

function Uses({ webhook: { aliases, events, failing_since: since, failure } }: { webhook: Webhook }): JSX.Element {
  const labels = eventLabels();

  return (
    <>
      {aliases.length > 0 && <div>{t('Receives the mail for {aliases}', { aliases: join(aliases) })}</div>}
      {events.length > 0 && <div>{events.map((name) => labels[name] ?? name).join(' · ')}</div>}
      {aliases.length + events.length === 0 && <div>{t('No alias and no event uses this webhook.')}</div>}
      {since && (
        <>
          <div>{t('First failure: {time}.', { time: relativeTime(since) })}</div>
          <div>{withLanguages(nodePhrase(failure ?? ''))}</div>
        </>
      )}
    </>
  );
}

function WebhookRow({ webhook, reload }: { webhook: Webhook; reload: () => Promise<void> }): JSX.Element {
  const { id, url, events, failure } = webhook;
  const name = webhookName(webhook);

  async function test(): Promise<void> {
    await run(['webhook', 'test', id]).finally(reload);
    showToast(t('The receiver has accepted the test.'));
  }
  async function chooseEvents(): Promise<void> {
    const chosen = await showModal<FormValues>({
      title: name,
      render: (close) => (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            close(valuesOf(event.currentTarget));
          }}
        >
          <EventBoxes chosen={events} />
          <div class="actions">
            <button type="button" onClick={() => close()}>
              {t('Cancel')}
            </button>
            <button type="submit" class="main">
              {t('Save')}
            </button>
          </div>
        </form>
      ),
    });

    if (!chosen) return;
    await run(['webhook', 'add', url, eventsOf(chosen)]);
    await reload();
  }
  async function rotate(): Promise<void> {
    const text = t('For 24 hours, posts are signed with the old secret too. Give the receiver the new one by then.');

    if (!(await showDialog({ title: t('Replace the secret?'), yes: t('Replace secret'), text }))) return;
    await showSecret(url, await read<Secret>(['webhook', 'rotate', id]));
  }
  async function remove(): Promise<void> {
    const text = t('Mail that still waits for this webhook will bounce, and its waiting events are discarded.');

    if (!(await showDialog({ title: t('Remove {name}?', { name }), yes: t('Remove'), text }))) return;
    await run(['webhook', 'remove', id]);
    await reload();
    showToast(t('{name} was removed.', { name }));
  }
  return (
    <Row title={name} mark={failure ? t('failing') : undefined} markKind="bad" note={<Uses webhook={webhook} />}>
      <ActionButton work={test} about={name}>
        {t('Send test')}
      </ActionButton>
      <ActionButton work={chooseEvents} about={name}>
        {t('Events')}
      </ActionButton>
      <ActionButton work={async () => showSecret(url, await read<Secret>(['webhook', 'secret', id]))} about={name}>
        {t('Show secret')}
      </ActionButton>
      <ActionButton work={rotate} about={name}>
        {t('Replace secret')}
      </ActionButton>
      <ActionButton work={remove} about={name}>
        {t('Remove')}
      </ActionButton>
    </Row>
  );
}

export function Webhooks(): JSX.Element {
  const webhooks = useCommand<Webhook[]>('webhook', 'list');
  const [, , reload] = webhooks;

  async function add(values: FormValues): Promise<void> {
    const url = values.url?.trim() ?? '';
    const secret = await read<Secret>(['webhook', 'add', url, eventsOf(values)]);

    await reload();
    showSecret(url, secret);
  }
  return (
    <Page
      title={t('Webhooks')}
      lead={t(
        'Mail and events are posted to your applications as signed JSON. To post mail, make the URL a recipient of an alias.',
      )}
    >
      <DialogButton title={t('Add a webhook for events')} button={t('Add')} send={add} kind="main">
        <Field
          label={t('URL')}
          name="url"
          type="url"
          required
          autocomplete="off"
          placeholder="https://"
          hint={t('HTTPS only. An address in a private network must be permitted by the setting http.allow_outbound.')}
        />
        <EventBoxes chosen={['bounced', 'health']} />
      </DialogButton>
      <Await of={webhooks}>
        {(all) => (
          <Rows label={t('Webhooks')} none={t('No webhooks yet.')}>
            {all.map((webhook) => (
              <WebhookRow key={webhook.id} webhook={webhook} reload={reload} />
            ))}
          </Rows>
        )}
      </Await>
    </Page>
  );
}
