/* The push subscription of this browser: at its push service, and at the node (RFC 8620 7.2, RFC 9749). */
import { toBase64url } from '../../base64url.ts';
import { delay } from '../../concurrency.ts';
import { t } from '../../i18n.ts';
import { messageOf, RequestError } from '../../node.ts';
import { call, callSet, loadSession } from '../jmap.ts';
import type { GetResponse, Id, Session, SetResponse } from '../types.ts';
import { startWorker } from './worker.ts';

interface NodeSubscription {
  id: Id;
  deviceClientId: string;
  verificationCode: string | null;
}

declare module '../types.ts' {
  interface Responses {
    'PushSubscription/get': GetResponse<NodeSubscription>;
    'PushSubscription/set': SetResponse;
  }
}

const VAPID = 'urn:ietf:params:jmap:webpush-vapid';
const POLL_MS = 1000;
const POLLS = 45; // the node gives the push service 30 s

/* Returns the cluster's VAPID key; undefined: this node sends no push messages. */
export function serverKeyOf({ capabilities }: Session): string | undefined {
  const key = capabilities[VAPID]?.applicationServerKey;

  return typeof key === 'string' ? key : undefined;
}

async function subscribeInBrowser(applicationServerKey: string | undefined): Promise<PushSubscription> {
  const { pushManager } = await startWorker();
  const old = await pushManager.getSubscription();

  if (old && toBase64url(old.options.applicationServerKey) === applicationServerKey) return old;
  await old?.unsubscribe();
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey }).catch((error) => {
    throw new RequestError(t('This browser cannot reach its push service: {reason}', { reason: messageOf(error) }));
  });
}

/* Returns the subscriptions that this session has made. */
async function nodeSubscriptions(): Promise<NodeSubscription[]> {
  return (await call(['PushSubscription/get', {}]))[0].list;
}

/* The service worker receives the verification code, and returns it to the node. */
async function awaitVerification(id: Id | undefined): Promise<void> {
  for (let i = 0; i < POLLS; i++) {
    await delay(POLL_MS);
    const subscription = (await nodeSubscriptions()).find((other) => other.id === id);
    if (subscription?.verificationCode) return;
    if (!subscription) break;
  }
  throw new RequestError(t('The server could not reach the push service of this browser. Try again later.'));
}

/* Does nothing if the node already has the browser's current subscription. */
export async function subscribe(): Promise<void> {
  await navigator.locks.request('posthorn-subscribe', async () => {
    const { endpoint: url = '', keys } = (await subscribeInBrowser(serverKeyOf(await loadSession()))).toJSON();
    // The node never reveals a URL, so its hash tells whether the browser has changed it.
    const deviceClientId = toBase64url(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(url)));
    const old = await nodeSubscriptions();

    if (old.length === 1 && old[0]?.deviceClientId === deviceClientId && old[0].verificationCode) return;
    if (old.length) await call(['PushSubscription/set', { destroy: old.map(({ id }) => id) }]);
    const create = { browser: { deviceClientId, url, keys, types: ['EmailDelivery'] } };
    const { created } = await callSet('PushSubscription/set', { create });
    await awaitVerification(created?.browser?.id);
  });
}

export async function unsubscribe(): Promise<void> {
  const registration = await navigator.serviceWorker.getRegistration();

  await call(['PushSubscription/set', { destroy: (await nodeSubscriptions()).map(({ id }) => id) }]);
  await (await registration?.pushManager.getSubscription())?.unsubscribe();
}
