/* On a laptop: the node's state of synchronization, and the folders that it keeps for offline use (docs/laptop.md). */
import { CloudDownload } from 'lucide-static';

import { createLimiter, delay } from '../concurrency.ts';
import { t } from '../i18n.ts';
import type { MenuItem } from '../menu.tsx';
import { me, read, run } from '../node.ts';
import { showToast } from '../notices.tsx';
import { observable } from '../observable.ts';
import { imapNameOf, isOutbox, nameOf } from './folders/tree.ts';
import { ownAccountId } from './jmap.ts';
import { mailboxes } from './store.ts';
import type { Mailbox } from './types.ts';

/* The output of `laptop status`. */
export interface LaptopStatus {
  state: 'offline' | 'server-outdated' | 'refused' | 'upgrade-needed' | 'synchronizing' | 'synchronized';
  synchronized: string | null;
  unsent_changes: boolean;
  download: string | null; // where to get the upgrade, if one is needed
  thin: boolean;
}

/* A row of `hold list`. */
export interface KeptFolder {
  mailbox: string;
  messages: number;
  complete: number;
}

const POLL_MS = 3000;

/* undefined: this is no laptop, or its node does not answer. */
export const laptopStatus = observable<LaptopStatus | undefined>(undefined);
export const keptFolders = observable<KeptFolder[]>([]);

const inTurn = createLimiter(1); // so that an older answer cannot replace a newer one
let isKeptStale = true;

export const isComplete = ({ complete, messages }: KeptFolder): boolean => complete === messages;

function isLinked(status?: LaptopStatus): boolean {
  return status?.state === 'synchronizing' || status?.state === 'synchronized';
}

/* What to say once a message is submitted.  A laptop only hands it to a server, and its link may have died unnoticed. */
export function sentText(): string {
  if (!me.get()?.laptop) return t('Sent.');
  return isLinked(laptopStatus.get())
    ? t('The message is on its way to the server.')
    : t('The message will be sent when this laptop is connected.');
}

/* `hold list` reads whole folders, so it runs only if its result may have changed. */
async function load(user: string): Promise<void> {
  const status = await read<LaptopStatus>(['laptop', 'status', user]);
  const wasOrIsLinked = isLinked(laptopStatus.get()) || isLinked(status);
  const mayProgress = wasOrIsLinked && !keptFolders.get().every(isComplete);

  if (status.thin && (isKeptStale || mayProgress)) {
    isKeptStale = false;
    keptFolders.set(await read<KeptFolder[]>(['hold', 'list', user]));
  }
  laptopStatus.set(status);
}

const refresh = (user: string): Promise<void> => inTurn(() => load(user));

/* The page's banner reports a node that does not answer. */
function forgetStatus(): void {
  isKeptStale = true;
  laptopStatus.set(undefined);
}

/* Polls the node while the page is visible.  Returns a function that stops. */
export function watchLaptop(user: string): () => void {
  const unsubscribe = mailboxes.subscribe(() => {
    isKeptStale = true;
  });
  let isWatching = true;

  async function poll(): Promise<void> {
    while (isWatching) {
      if (!document.hidden) await refresh(user).catch(forgetStatus);
      await delay(POLL_MS);
    }
  }

  poll();
  return () => {
    isWatching = false;
    unsubscribe();
    forgetStatus();
    keptFolders.set([]);
  };
}

export function keptStateOf(folder: Mailbox): KeptFolder | undefined {
  const kept = folder.accountId === ownAccountId() ? keptFolders.get() : [];

  return kept.find(({ mailbox }) => mailbox === imapNameOf(folder));
}

/* Returns the checkbox for a folder's menu; undefined where all mail is on the node anyway. */
export function keepCommand(folder: Mailbox): MenuItem | undefined {
  const user = me.get()?.user;

  if (!user || !laptopStatus.get()?.thin || folder.accountId !== ownAccountId() || isOutbox(folder)) return undefined;
  const isKept = keptStateOf(folder) !== undefined;
  const toggle = async (): Promise<void> => {
    await run(['hold', isKept ? 'release' : 'keep', '--', user, imapNameOf(folder)]);
    isKeptStale = true;
    await refresh(user);
    if (isKept) showToast(t('{folder} is no longer kept for offline use.', { folder: nameOf(folder) }));
  };

  return { label: t('Keep for offline use'), icon: CloudDownload, checked: isKept, run: toggle };
}
