/* The places of the page where composers appear.  They stay empty until the composer's code has been loaded. */
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';

import { me } from '../node.ts';
import { localDrafts } from './compose/state.ts';
import { loadLocal } from './compose/storage.ts';
import type { ThreadRef } from './compose/types.ts';
import { loadIdentities } from './identities.ts';
import { composeMailto, composerModule, loadComposer } from './open_composer.ts';

/* The browser passes a link of another page as "?mailto=URL" (settings/signatures.tsx). */
async function openRequestedMailto(): Promise<void> {
  const url = new URLSearchParams(location.search).get('mailto');

  if (!url) return;
  history.replaceState(null, '', location.pathname + location.hash);
  await composeMailto(url);
}

/* Renders the drafts that no conversation shows.  The page has one instance. */
export function Composers(): JSX.Element | null {
  const user = me.use()?.user;
  const loaded = composerModule.use();

  useEffect(() => {
    if (!user) return;
    loadIdentities().catch(() => {}); // retried when a composer opens
    loadLocal(user).then((drafts) => (drafts.length ? loadComposer() : undefined));
    openRequestedMailto();
  }, [user]);
  return loaded && user ? <loaded.Dock key={user} user={user} /> : null;
}

/* Renders the replies and forwards that are being written in a conversation. */
export function InlineComposers({ thread, accountId }: ThreadRef): JSX.Element | null {
  const loaded = composerModule.use();

  return loaded ? <loaded.Inline key={`${accountId} ${thread}`} thread={thread} accountId={accountId} /> : null;
}

/* True while a composer is open in the conversation.  Its stored versions, which come and go, should not be listed there. */
export function useIsAnswering({ thread, accountId }: ThreadRef): boolean {
  return localDrafts
    .use()
    .some(({ state, place }) => state === 'open' && place?.thread === thread && place.accountId === accountId);
}
