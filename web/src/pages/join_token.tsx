/* The steps with which a new node joins, for the admin console and for a user's settings. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { withPassword } from '../confirm_password.ts';
import { ActionButton, Copyable } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run } from '../node.ts';
import { Section } from '../page.tsx';

/* The output of `cluster invite` and `laptop invite`. */
export interface JoinToken {
  command: string;
  download: string | null;
}

export function JoinServer({ token }: { token: JoinToken }): JSX.Element {
  return (
    <div class="card good" role="status">
      <p>
        {t(
          'This token lets one node join, and is valid for an hour. Install Posthorn on the new machine, and run this command there as root:',
        )}
      </p>
      <Copyable text={token.command} label={t('the command')} secret />
    </div>
  );
}

export function JoinLaptop({ token: { command, download } }: { token: JoinToken }): JSX.Element {
  return (
    <div class="card good" role="status">
      {download ? (
        <>
          <p>{t('On the laptop, open this link, and download the program:')}</p>
          <Copyable text={download} label={t('the link')} />
          <p>{t('Open a terminal in the folder that has the download, and paste this command:')}</p>
        </>
      ) : (
        <>
          <p>{t('This server has no download for laptops. An administrator can add it with the package posthorn-download.')}</p>
          <p>{t('If the laptop has Posthorn already, run this command there:')}</p>
        </>
      )}
      <Copyable text={command} label={t('the command')} secret />
      <p class="quiet">{t('The command is valid for an hour and for one laptop. Whoever has it can copy the mail.')}</p>
      {download && <p class="quiet">{t('If the download takes longer, create a new command afterwards.')}</p>}
    </div>
  );
}

export function OwnLaptop({ user }: { user: string }): JSX.Element {
  const [token, setToken] = useState<JoinToken>();

  async function invite(): Promise<void> {
    const { out } = await withPassword((password) => run(['laptop', 'invite', '--json', user], undefined, password));

    setToken(out as JoinToken);
  }
  return (
    <Section
      title={t('Offline laptop')}
      lead={t(
        'A Linux laptop can keep its own copy of your mail, calendars and contacts, so that they work without a network.',
      )}
    >
      <div class="actions">
        <ActionButton work={invite}>{t('Set up a laptop')}</ActionButton>
      </div>
      {token && <JoinLaptop token={token} />}
    </Section>
  );
}
