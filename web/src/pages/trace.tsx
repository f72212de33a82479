/* The message trace of all nodes.  An entry's sender can be allowed or blocked. */
import type { JSX } from 'preact';

import { t } from '../i18n.ts';
import { Page } from '../page.tsx';
import { type TraceEntry, TraceSearch } from '../trace.tsx';
import { askForRule, type RuleAction } from './sender_rules.tsx';
import type { PageProps } from './types.ts';

const domainOf = (address: string): string => address.slice(address.lastIndexOf('@'));

/* Returns the network that a sender's other servers are likely in: a /24 of IPv4, a /64 of IPv6. */
function networkOf(client: string): string {
  return client.includes(':') ? `${client}/64` : client.replace(/\d+$/, '0/24');
}

/* True if the message failed DMARC under a policy that is enforced.  filter/score/rules.c names these tests. */
const failedDmarc = ({ reason }: TraceEntry): boolean => /\bDMARC_(QUARANTINE|REJECT)=/.test(reason);

/* Returns the addresses and their domains. */
function sendersOf(...addresses: string[]): string[] {
  const valid = addresses.filter((address) => address.includes('@')).map((address) => address.toLowerCase());

  return [...new Set(valid.flatMap((address) => [address, domainOf(address)]))];
}

/* Rules apply only to inbound mail.  An exception from DMARC has no effect on an envelope sender, so none is offered for it. */
function SenderButtons({ entry, close }: { entry: TraceEntry; close: () => void }): JSX.Element | null {
  const senders = sendersOf(entry.from, entry.sender);

  function ask(action: RuleAction): void {
    const needsException = action === 'allow' && failedDmarc(entry);
    const authors = needsException ? sendersOf(entry.from) : [];

    close();
    askForRule(action, { senders: authors.length ? authors : senders, network: networkOf(entry.client), needsException });
  }

  if (entry.account || !senders.length) return null;
  return (
    <>
      <button type="button" onClick={() => ask('allow')}>
        {t('Allow sender…')}
      </button>
      <button type="button" onClick={() => ask('block')}>
        {t('Block sender…')}
      </button>
    </>
  );
}

export function Trace({ rest: [text] }: PageProps): JSX.Element {
  return (
    <Page title={t('Message trace')} lead={t('What happened to each message, on all nodes, and why.')}>
      <TraceSearch text={text} actions={(entry, close) => <SenderButtons entry={entry} close={close} />} />
    </Page>
  );
}
