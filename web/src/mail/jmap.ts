/* The JMAP client (RFC 8620): the session, method calls, uploads and downloads. */
import { createLimiter } from '../concurrency.ts';
import { hasSavedLogin, savedLogin } from '../device_storage.ts';
import { fetchWithFailover, type RequestOptions } from '../failover.ts';
import { size } from '../format.ts';
import { t } from '../i18n.ts';
import { httpError, type Me, me, noResponseError, noteUnauthorized, RequestError, refreshMe, unreachable } from '../node.ts';
import { loadNodeTexts, nodeRefusal } from '../node_texts.ts';
import { observable } from '../observable.ts';
import type { Invocation } from './offline/local_query.ts';
import type { BlobRef, Id, Responses, Session, SetError, SetResponse } from './types.ts';
import { fileName } from './viewers/file_name.ts';

const CORE = 'urn:ietf:params:jmap:core';
const MAIL = 'urn:ietf:params:jmap:mail';
const UNKNOWN_CAPABILITY = 'urn:ietf:params:jmap:error:unknownCapability';

/* undefined: not loaded yet. */
export const session = observable<Session | undefined>(undefined);

/* Expands a URL template of the session (RFC 6570, level 1).  Returns only the path: failover.ts selects the node. */
export function pathOf(template: string, values: Record<string, string> = {}): string {
  return template.replace(/^https?:\/\/[^/]+/, '').replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(values[name] ?? ''));
}

export async function errorOf(response: Response, problem: Promise<object> = response.json()): Promise<RequestError> {
  const { status } = response;
  const error = await httpError(status, await problem.catch(() => ({})));

  return Object.assign(error, { status, lost: status >= 502 || [401, 429].includes(status) });
}

/* Sends a request to the current node.  Throws a RequestError unless it succeeds. */
export async function request(path: string, options?: RequestOptions): Promise<Response> {
  let response: Response;

  try {
    response = await fetchWithFailover(path, options);
  } catch (error) {
    if (options?.signal?.aborted) throw error;
    unreachable.set(true);
    throw noResponseError();
  }
  if (response.status === 401) noteUnauthorized();
  if (!response.ok) throw await errorOf(response);
  unreachable.set(false);
  return response;
}

/* The session. ------------------------------------------------------------------------------------------------------ */

let loading: Promise<Session> | undefined;
let user: string | undefined;

async function fetchSession(): Promise<Session> {
  try {
    const loaded: Session = await (await request('/.well-known/jmap')).json();
    session.set(loaded);
    return loaded;
  } catch (error) {
    const saved = unreachable.get() ? savedLogin()?.session : undefined;
    if (!saved) throw error;
    session.set(saved);
    return saved;
  } finally {
    loading = undefined;
  }
}

function reloadSession(): Promise<Session> {
  loading ??= fetchSession();
  return loading;
}

export async function loadSession(): Promise<Session> {
  return session.get() ?? reloadSession();
}

function loadedSession(): Session {
  const loaded = session.get();

  if (!loaded) throw new Error('the JMAP session is not loaded');
  return loaded;
}

/* Returns the id of the user's own account.  The session must be loaded. */
export function ownAccountId(): Id {
  return loadedSession().primaryAccounts[MAIL] ?? '';
}

function followLogin(person: Me | null | undefined): void {
  if (person && !person.token) refreshMe().catch(() => {}); // the login response has no token
  if (person?.user === user) return;
  user = person?.user; // a different user needs a new session
  session.set(undefined);
}
followLogin(me.get());
me.subscribe(followLogin);

/* Method calls. ----------------------------------------------------------------------------------------------------- */

export type Call = readonly [method: keyof Responses, args: object];
type Results<C extends readonly Call[]> = { -readonly [I in keyof C]: C[I] extends Call ? Responses[C[I][0]] : never };

const limited = createLimiter(3);

/* Most types stand for several causes, which only the description tells apart. */
function explain({ type, description, maxSize, maxRecipients }: SetError): string {
  if (maxSize) return t('The message is too large: the limit is {size}.', { size: size(maxSize) });
  if (maxRecipients) return t('The message has too many recipients: the limit is {limit}.', { limit: maxRecipients });
  return nodeRefusal(description ?? '', type) || t('The server refused this ({reason}).', { reason: type });
}

function refusal(error: SetError): RequestError {
  return new RequestError(explain(error), error);
}

function setErrorOf({ notCreated, notUpdated, notDestroyed }: Partial<SetResponse<unknown>>): SetError | undefined {
  return Object.values({ ...notCreated, ...notUpdated, ...notDestroyed })[0];
}

type SavedMail = typeof import('./offline/saved_mail.ts');

/* Fetches from the node and saves the result, if the user keeps mail on this device.  Falls back to what was saved while the
 * node is unreachable. */
async function withSavedMail<T>(
  fetchIt: () => Promise<T>,
  save: (saved: SavedMail, result: T) => Promise<void>,
  restore: (saved: SavedMail) => Promise<T | undefined>,
): Promise<T> {
  const requester = user;
  const saved = hasSavedLogin() ? await import('./offline/saved_mail.ts').catch(() => undefined) : undefined;
  const fallBack = async (): Promise<T | undefined> => (saved && unreachable.get() ? restore(saved) : undefined);

  if (!saved) return fetchIt();
  try {
    const restored = await fallBack();
    if (restored) return restored;
    const result = await fetchIt();
    if (user === requester) save(saved, result);
    return result;
  } catch (error) {
    const restored = await fallBack();
    if (!restored) throw error;
    return restored;
  }
}

async function post(methodCalls: Invocation[], mayRetry = true): Promise<Invocation[]> {
  const { apiUrl, capabilities, state } = await loadSession();
  const body = JSON.stringify({ using: Object.keys(capabilities), methodCalls });
  const headers = { 'Content-Type': 'application/json' };

  try {
    const response = await limited(() => request(pathOf(apiUrl), { method: 'POST', headers, body }));
    const { methodResponses, sessionState }: { methodResponses: Invocation[]; sessionState: string } = await response.json();

    if (sessionState !== state) reloadSession().catch(() => {}); // the next call tries again
    return methodResponses;
  } catch (error) {
    // After a failover, the node may lack a capability, such as push.
    if (!mayRetry || !(error instanceof RequestError && error.answer.type === UNKNOWN_CAPABILITY)) throw error;
    await reloadSession();
    return post(methodCalls, false);
  }
}

/* Returns the arguments of the response to each call.  Throws if one of the methods fails, except as `isTolerated` allows. */
async function invoke(calls: readonly Call[], isTolerated?: (error: SetError, index: number) => boolean): Promise<unknown[]> {
  await loadSession();
  const methodCalls = calls.map(([name, args], i): Invocation => [name, { accountId: ownAccountId(), ...args }, String(i)]);
  const methodResponses = await withSavedMail(
    () => post(methodCalls),
    (saved, responses) => saved.saveResponses(methodCalls, responses),
    (saved) => saved.answerCalls(methodCalls),
  );

  for (const [name, args, id] of methodResponses) {
    const isRefused = name === 'error' && !isTolerated?.(args as SetError, Number(id));

    if (isRefused || setErrorOf(args)) await loadNodeTexts(); // also for checkSet(), which cannot wait
    if (isRefused) throw refusal(args as SetError);
    if (Array.isArray(args.list)) for (const object of args.list) object.accountId = args.accountId;
  }
  // A call may have several responses (RFC 8621 7.5); its own comes first.
  return calls.map((_, i) => methodResponses.find(([name, , id]) => name !== 'error' && id === String(i))?.[1]);
}

/* Returns the arguments of the response to each call, and adds `accountId` to each object in a `list`.  Calls go to the user's
 * own account unless they name another.  Throws if one of the methods fails.
 *
 *     call(['Email/query', {…}], ['Email/get', { '#ids': { resultOf: '0', name: 'Email/query', path: '/ids' } }])
 *
 * An unanswered request is retried, possibly on another node, so calls must be idempotent.  A call that creates an Email sets
 * messageId and sentAt for that reason. */
export function call<C extends readonly Call[]>(...calls: C): Promise<Results<C>> {
  return invoke(calls) as Promise<Results<C>>;
}

/* Like call(), but the result of `last` is undefined if it asks for more objects than one call returns. */
export function callWithOptional<C extends readonly Call[], L extends Call>(
  calls: readonly [...C],
  last: L,
): Promise<[...Results<C>, Responses[L[0]] | undefined]> {
  const results = invoke([...calls, last], ({ type }, index) => index === calls.length && type === 'requestTooLarge');

  return results as Promise<[...Results<C>, Responses[L[0]] | undefined]>;
}

/* Returns a /set response, or throws if any of its changes failed. */
export function checkSet<R extends SetResponse<unknown>>(response: R): R {
  const error = setErrorOf(response);

  if (error) throw refusal(error);
  return response;
}

/* Calls one /set method.  Throws if any of its changes failed. */
export async function callSet<M extends Extract<keyof Responses, `${string}/set`>>(
  method: M,
  args: object,
): Promise<Responses[M]> {
  const [response] = await invoke([[method, args]]);

  return checkSet(response as Responses[M]);
}

/* Returns the path that patches a member of a property (RFC 8620 5.3, RFC 6901). */
export function patchPath(property: string, member: string): string {
  return `${property}/${member.replaceAll('~', '~0').replaceAll('/', '~1')}`;
}

/* Blobs. ------------------------------------------------------------------------------------------------------------ */

export type Upload = Omit<BlobRef, 'name'>;

/* Returns how many bytes the files of one message may have together.  The session must be loaded. */
export function attachmentsMax(accountId: Id): number {
  return Number(loadedSession().accounts[accountId]?.accountCapabilities[MAIL]?.maxSizeAttachmentsPerEmail);
}

/* Uploads into the user's own account, unless `accountId` names another. */
export async function upload(
  blob: Blob,
  { accountId, onProgress, signal }: Pick<RequestOptions, 'onProgress' | 'signal'> & { accountId?: Id } = {},
): Promise<Upload> {
  const { uploadUrl, capabilities } = await loadSession();
  const max = Number(capabilities[CORE]?.maxSizeUpload);

  if (blob.size > max) throw new RequestError(t('The file is too large: the limit is {size}.', { size: size(max) }));
  onProgress?.(0);
  const response = await request(pathOf(uploadUrl, { accountId: accountId ?? ownAccountId() }), {
    method: 'POST',
    headers: { 'Content-Type': blob.type || 'application/octet-stream' },
    body: blob,
    signal,
    onProgress,
  });
  onProgress?.(1);
  return response.json();
}

export function blobUrl({ accountId, blobId, name, type }: BlobRef): string {
  return pathOf(loadedSession().downloadUrl, { accountId, blobId, name: fileName({ name, type }), type });
}

export async function fetchBlob(file: BlobRef): Promise<Blob> {
  await loadSession();
  const content = await withSavedMail(
    async () => (await limited(() => request(blobUrl(file)))).blob(),
    (saved, blob) => saved.saveBlob(file, blob),
    (saved) => saved.savedBlob(file),
  );

  return new Blob([content], { type: file.type });
}
