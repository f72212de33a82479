/* The name, signature and Reply-To of each JMAP Identity (RFC 8621 6). */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { Field, Form } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { me, RequestError, useQuery } from '../../node.ts';
import { showToast } from '../../notices.tsx';
import { Await, Page, Section } from '../../page.tsx';
import { formatAddress, isAddress, parseAddresses } from '../compose/addresses.ts';
import { Editor } from '../compose/editor.tsx';
import { signatureContent } from '../compose/signature.ts';
import { sharedMailboxIds } from '../folders/tree.ts';
import { textOfHtml } from '../html_text.ts';
import { reloadIdentities, sendingAccounts } from '../identities.ts';
import { callSet, loadSession } from '../jmap.ts';
import { route } from '../location.ts';
import type { Address, Identity } from '../types.ts';
import { settingsTitle } from './account.ts';

interface Entry {
  identity: Identity;
  signature: string;
}

const SIGNATURE_MAX = 400_000; // characters, with its images; an Identity holds 512 KiB

async function loadEntries(): Promise<Entry[]> {
  await loadSession();
  const { accountId } = route.get();
  const accounts = accountId ? [accountId] : sendingAccounts().filter((id) => !sharedMailboxIds().includes(id));
  const all = (await Promise.all(accounts.map(reloadIdentities))).flat();

  return Promise.all(all.map(async (identity) => ({ identity, signature: await signatureContent(identity) })));
}

function addressesOf(typed: string): Address[] | null {
  const addresses = parseAddresses(typed);
  const invalid = addresses.find(({ email }) => !isAddress(email));

  if (invalid) throw new RequestError(t('“{address}” is not a valid email address.', { address: invalid.email }));
  return addresses.length ? addresses : null;
}

/* Returns a ref for the function that saves pending edits.  If it is set when the user leaves the page, a toast offers it. */
function useUnsaved(address: string): { current?: () => Promise<void> } {
  const unsaved = useRef<(() => Promise<void>) | undefined>(undefined);

  useEffect(
    () => () => {
      const work = unsaved.current;

      if (work && me.get()) showToast(t('Your changes for {address} are not saved.', { address }), { name: t('Save'), work });
    },
    [],
  );
  return unsaved;
}

function IdentityForm({ identity, signature, onSaved }: Entry & { onSaved: () => Promise<void> }): JSX.Element {
  const { accountId, id, name, email, replyTo } = identity;
  const [html, setHtml] = useState(signature);
  const edited = useRef({ name, replyTo: replyTo?.map(formatAddress).join(', ') ?? '', html }).current;
  const unsaved = useUnsaved(email);

  // Saving another address can change what this one inherits.  The old values would override that.
  useEffect(() => {
    if (unsaved.current) return;
    Object.assign(edited, { name, html: signature });
    setHtml(signature);
  }, [name, signature]);

  function edit(change: Partial<typeof edited>): void {
    Object.assign(edited, change);
    setHtml(edited.html);
    unsaved.current = () => save(edited, edited.html);
  }

  async function save(typed: { name: string; replyTo: string }, content = html): Promise<void> {
    unsaved.current = undefined; // a failure shows its own error
    if (content.length > SIGNATURE_MAX) throw new RequestError(t('The signature is too large. Use a smaller image.'));
    const textSignature = await textOfHtml(content);
    const htmlSignature = textSignature || content.includes('<img') ? content : '';
    const patch = { name: typed.name.trim(), textSignature, htmlSignature, replyTo: addressesOf(typed.replyTo) };
    await callSet('Identity/set', { accountId, update: { [id]: patch } });
    await reloadIdentities(accountId); // the page may have been left
    await onSaved();
    showToast(t('Saved for {address}.', { address: email }));
  }

  return (
    <Section title={email}>
      <Form send={save} button={t('Save')} keep label={email}>
        <Field
          label={t('Your name')}
          name="name"
          initial={name}
          autocomplete="name"
          onInput={({ currentTarget }) => edit({ name: currentTarget.value })}
          hint={t('Recipients see it next to your address.')}
        />
        <div class="field signature-field">
          <strong aria-hidden="true">{t('Signature')}</strong>
          <div>
            <Editor label={t('Signature')} html={html} onChange={(changed) => edit({ html: changed })} />
          </div>
          <small>{t('Added below your text.')}</small>
        </div>
        <Field
          label={t('Reply-To')}
          name="replyTo"
          initial={replyTo?.map(formatAddress).join(', ')}
          onInput={({ currentTarget }) => edit({ replyTo: currentTarget.value })}
          hint={t('Leave it empty to get replies at the address above.')}
        />
      </Form>
    </Section>
  );
}

/* compose.tsx takes the link from the URL. */
function MailtoSection(): JSX.Element | null {
  if (!navigator.registerProtocolHandler) return null;
  return (
    <Section title={t('Email links')} lead={t('Your browser can open the email links of other sites here.')}>
      <button type="button" onClick={() => navigator.registerProtocolHandler('mailto', `${location.origin}/mail/?mailto=%s`)}>
        {t('Open email links here')}
      </button>
    </Section>
  );
}

export function Signatures(): JSX.Element {
  const query = useQuery(loadEntries);

  return (
    <Page
      title={settingsTitle(t('Names and signatures'))}
      lead={t('The name and signature of the first address also serve the others, unless you change them there.')}
    >
      <Await of={query}>
        {(entries) =>
          entries.map((entry) => (
            <IdentityForm key={`${entry.identity.accountId} ${entry.identity.id}`} {...entry} onSaved={query[2]} />
          ))
        }
      </Await>
      {!route.get().accountId && <MailtoSection />}
    </Page>
  );
}
