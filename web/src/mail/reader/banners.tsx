/* The notes above the body of a message: forgery warnings, a Reply-To that differs, and the importance. */
import { ArrowDown, ChevronsUp, CornerUpLeft, ShieldAlert } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';

import { rich, t } from '../../i18n.ts';
import { Icon } from '../../icon.tsx';
import { isOwnAddress } from '../identities.ts';
import { importanceOf } from '../importance.ts';
import type { Address, Email } from '../types.ts';
import { AddressList, divertedReplies } from './addresses.tsx';
import { impersonationBy } from './impersonation.ts';

interface BannerProps {
  icon: string;
  isWarning?: boolean;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export function Banner({ icon, isWarning, actions, children }: BannerProps): JSX.Element {
  return (
    <div class={isWarning ? 'message-banner warning' : 'message-banner'} role={isWarning ? 'alert' : undefined}>
      <Icon of={icon} />
      <p>{children}</p>
      {actions && <div class="actions">{actions}</div>}
    </div>
  );
}

const isolated = (text: string): JSX.Element => <bdi>{text}</bdi>;

function impersonationWarning(author: Address, colleagues: readonly Address[]): ComponentChildren {
  const found = isOwnAddress(author.email) ? undefined : impersonationBy(author, colleagues);
  const address = <strong dir="ltr">{author.email}</strong>;

  if (found?.kind === 'address')
    return rich('Be careful: the sender’s name shows {claimed}, but this message comes from {address}.', {
      claimed: isolated(found.claimed),
      address,
    });
  return (
    found &&
    rich('Be careful: {name} is the name of a colleague ({real}), but this message comes from the outside address {address}.', {
      name: isolated(found.colleague.name ?? author.name ?? ''),
      real: isolated(found.colleague.email),
      address,
    })
  );
}

export function SenderBanners({ email, colleagues }: { email: Email; colleagues: readonly Address[] }): JSX.Element {
  const impersonation = email.from?.map((author) => impersonationWarning(author, colleagues)).find(Boolean);
  const diverted = divertedReplies(email);

  return (
    <>
      {email.failedDmarc && (
        <Banner icon={ShieldAlert} isWarning>
          {t(
            'This message may be forged: it failed the authentication of its sender (DMARC). Be careful with its links, attachments and requests.',
          )}
        </Banner>
      )}
      {impersonation && (
        <Banner icon={ShieldAlert} isWarning>
          {impersonation}
        </Banner>
      )}
      {diverted.length > 0 && (
        <Banner icon={CornerUpLeft}>
          {rich('Replies go to {addresses}, not to the sender.', { addresses: <AddressList of={diverted} /> })}
        </Banner>
      )}
    </>
  );
}

export function ImportanceBanner({ email }: { email: Email }): JSX.Element | undefined {
  const importance = importanceOf(email);

  if (importance === 'high') return <Banner icon={ChevronsUp}>{t('High importance')}</Banner>;
  return importance && <Banner icon={ArrowDown}>{t('Low importance')}</Banner>;
}
