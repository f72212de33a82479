/* Where composers are shown: a reply or forward below its conversation while that is open, all others in the dock. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';

import { t } from '../../i18n.ts';
import { me, unreachable } from '../../node.ts';
import { observable } from '../../observable.ts';
import { Composer, MinimizedComposer } from './composer.tsx';
import { restoreDrafts } from './open.ts';
import { removeStaleVersions } from './stale.ts';
import { dropDraft, isUntouched, localDrafts, updateDraft } from './state.ts';
import type { Draft, ThreadRef } from './types.ts';

const CLEAN_MS = 60_000;

const openThread = observable<ThreadRef | undefined>(undefined);

const isOpen = ({ state, user }: Draft): boolean => state === 'open' && user === me.get()?.user;

function belongsTo({ place }: Draft, thread?: ThreadRef): boolean {
  return place !== undefined && place.thread === thread?.thread && place.accountId === thread.accountId;
}

export function Inline({ accountId, thread }: ThreadRef): JSX.Element {
  const here = { accountId, thread };
  const isHere = (draft: Draft): boolean => isOpen(draft) && belongsTo(draft, here);

  useLayoutEffect(() => {
    openThread.set(here);
    return () => {
      for (const draft of localDrafts.get().filter(isHere)) {
        if (isUntouched(draft)) dropDraft(draft.id);
        else updateDraft(draft.id, { isMinimized: true });
      }
      if (openThread.get() === here) openThread.set(undefined);
    };
  }, []);
  return (
    <>
      {localDrafts
        .use()
        .filter(isHere)
        .map((draft) => (
          <Composer key={draft.id} draft={draft} isInline />
        ))}
    </>
  );
}

/* A message whose submission is pending.  It can be edited again until it has been submitted to a node. */
function PendingSend({ draft: { id, subject, isSubmitted, sendError } }: { draft: Draft }): JSX.Element {
  const isUnreachable = unreachable.use();
  const values = { subject: subject || t('No subject') };

  return (
    <p class="pending-send" role="status">
      {isUnreachable ? t('“{subject}” will be sent as soon as a server responds.', values) : t('Sending “{subject}”…', values)}
      {!isUnreachable && sendError && <span>{sendError.text}</span>}
      {(isUnreachable || sendError) && !isSubmitted && (
        <button type="button" onClick={() => updateDraft(id, { state: 'open', isMinimized: false })}>
          {t('Continue editing')}
        </button>
      )}
    </p>
  );
}

export function Dock({ user }: { user: string }): JSX.Element {
  const drafts = localDrafts.use().filter((draft) => draft.user === user);

  openThread.use();
  useEffect(() => {
    const timer = setInterval(() => removeStaleVersions().catch(() => {}), CLEAN_MS);

    restoreDrafts(user);
    return () => clearInterval(timer);
  }, [user]);
  return (
    <div class="composer-dock">
      {drafts.map((draft) => {
        if (draft.state === 'sending') return <PendingSend key={draft.id} draft={draft} />;
        if (!isOpen(draft) || belongsTo(draft, openThread.get())) return null;
        return draft.isMinimized ? (
          <MinimizedComposer key={draft.id} draft={draft} />
        ) : (
          <Composer key={draft.id} draft={draft} />
        );
      })}
    </div>
  );
}
