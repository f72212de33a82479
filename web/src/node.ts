/* The client for the node's /api/: login state, and `posthorn` commands. */
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';

import { createLimiter, delay } from './concurrency.ts';
import { eraseOtherSessions, forgetUser, savedLogin } from './device_storage.ts';
import { fetchWithFailover, findLoginNode, prepareFailover } from './failover.ts';
import { t } from './i18n.ts';
import { loadNodeTexts, nodeRefusal } from './node_texts.ts';
import { observable } from './observable.ts';

/* The response of /api/me (docs/reference/jmap.md). */
export interface Me {
  user: string;
  admin: boolean;
  second_factor: boolean;
  sealed: boolean;
  by_link: boolean;
  absent?: boolean; // an absence that an administrator has set is in force
  copy_to?: string; // the address that gets a copy of all mail of the user's domain
  by_sso?: boolean;
  laptop?: boolean; // the node is limited to some users
  own_laptops?: boolean; // users may invite their own laptops
  manual?: boolean; // the node serves /manual/
  node: string;
  version: string;
  elsewhere: string[];
  // Not in the response to a login:
  token?: string;
  session?: string; // its id
  expires?: string;
}

/* The response of /api/run. */
export interface CommandResult {
  exit: number;
  out: unknown;
  said: string;
  errors: string;
}

/* null: not logged in; undefined: not loaded yet. */
export const me = observable<Me | null | undefined>(undefined);
/* True while the node does not respond. */
export const unreachable = observable(false);
/* True while the device has no network at all, and needs one to reach the node. */
export const offline = observable(!navigator.onLine);
/* The identity provider's label, which may be empty; undefined without single sign-on. */
export const ssoLabel = observable<string | undefined>(undefined);
/* The node has left its cluster. */
export const hasLeft = observable(false);
/* A ticket from single sign-on, which stands in for the current password. */
export const confirmation = observable<string | undefined>(undefined);

const TICK_MS = 3000;
const TICKS = 7; // ticks between polls while the node responds
const POLL_TIMEOUT_MS = 10000;

/* An expected failure, whose message is meant for the user. */
export class RequestError extends Error {
  status?: number; // HTTP
  lost = false; // the outcome is unknown, and the request should be retried

  constructor(
    message: string,
    readonly answer: Record<string, unknown> = {}, // the body of the response, or the JMAP error
  ) {
    super(message);
  }
}

export function noResponseError(): RequestError {
  const text = offline.get()
    ? t('This device is offline. Try again when it is connected.')
    : t('The server is not responding. The action may not have been completed.');

  return Object.assign(new RequestError(text), { lost: true });
}

/* `answer`: the body of the response, with `error` or, from JMAP, problem details (RFC 9457). */
export async function httpError(status: number, answer: { error?: string; detail?: string }): Promise<RequestError> {
  const text = answer.detail || answer.error;

  if (!text) return new RequestError(t('The server returned an error ({status}).', { status }), answer);
  await loadNodeTexts();
  return new RequestError(nodeRefusal(text), answer);
}

/* Returns the text to show for anything that was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

let renewals = 0; // pending calls of renewingSession()

/* A 401 means that the session has ended, unless its new cookie is on the way. */
export function noteUnauthorized(): void {
  if (renewals === 0) me.set(null);
}

/* Requests that may fail over.  All others need the cookie. */
const ANYWHERE = ['me', 'logout'];

/* Sends a request to /api/`path`.  Throws the error message of a refusal. */
export async function post<T>(path: string, request: object): Promise<T> {
  const send = ANYWHERE.includes(path) ? fetchWithFailover : fetch;
  let response: Response;

  try {
    response = await send(`/api/${path}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(request),
      signal: path === 'me' ? AbortSignal.timeout(POLL_TIMEOUT_MS) : undefined,
    });
  } catch {
    unreachable.set(true);
    throw noResponseError();
  }
  const answer = await response.json().catch(() => null);
  // An error page from a proxy is not JSON.
  unreachable.set(answer === null && response.status >= 502);
  if (path === 'me' && (response.ok || response.status === 401)) ssoLabel.set(answer?.sso);
  if (response.ok && answer !== null) return answer;
  if (response.status === 401 && answer?.left) hasLeft.set(true);
  if (response.status === 401 && path !== 'login') noteUnauthorized();
  throw await httpError(response.status, answer ?? {});
}

export async function login(credentials: object): Promise<void> {
  me.set(await post<Me>('login', { ...credentials, guard: true }));
}

/* Calls `forget` whenever another user, or nobody, is logged in. */
export function onUserChange(forget: () => void): void {
  let user = me.get()?.user;

  me.subscribe((person) => {
    if (person?.user === user) return;
    user = person?.user;
    forget();
  });
}

/* Functions to run before logout. */
export const beforeLogout = new Set<() => Promise<unknown>>();

/* Erases the mail on this device first, so that even a logout without a network does that. */
export async function logout(): Promise<void> {
  forgetUser();
  confirmation.set(undefined);
  for (const work of beforeLogout) await work();
  await post('logout', {});
  me.set(null);
}

/* A response that a logout has overtaken must not bring the user's pages back. */
export async function refreshMe(): Promise<void> {
  const user = me.get()?.user;
  const now = await post<Me>('me', {});

  if (me.get()?.user === user && JSON.stringify(now) !== JSON.stringify(me.get())) me.set(now);
}

function noteNetwork(): void {
  offline.set(!navigator.onLine && !me.get()?.laptop);
}

function followNetwork(): void {
  noteNetwork();
  refreshMe().catch(() => {}); // post() has recorded the failure
}

/* Shows the saved mail if there is any, or else the login page of another node. */
async function startWithoutNode(): Promise<void> {
  me.set(savedLogin()?.me);
  if (me.get()) return;
  const origin = await findLoginNode();

  if (origin && me.get() === undefined) location.replace(origin + location.pathname + location.search + location.hash);
}

/* Polls /api/me, to detect when the node becomes unreachable. */
export async function watchNode(): Promise<never> {
  for (const follow of [prepareFailover, eraseOtherSessions, noteNetwork]) {
    me.subscribe(follow);
    follow(me.get());
  }
  addEventListener('online', followNetwork);
  addEventListener('offline', followNetwork);
  for (let n = 0; ; n++) {
    const isDue = n === 0 || unreachable.get() || (n % TICKS === 0 && !document.hidden);
    if (isDue) await refreshMe().catch(() => {}); // post() has recorded the failure
    if (me.get() === undefined && unreachable.get()) await startWithoutNode();
    await delay(TICK_MS);
  }
}

/* Removes advice for the command line: a parenthesis, a sentence "To …: ", a last clause, or what follows a colon, if it
 * names a command. */
export function withoutCommands(text: string): string {
  return text
    .replace(/ \((sudo )?\S*posthorn [^)]*\)/g, '')
    .replace(/(^|\.) *To [^:\n]*: (sudo )?\S*posthorn .*/gm, '$1')
    .replace(/; [^;\n]*: (sudo )?\S*posthorn .*/g, '')
    .replace(/: (sudo )?\S*posthorn .*/g, '');
}

/* Turns command output into a sentence: "posthorn: no such user\n" → "No such user".  An address or a key keeps its case. */
async function commandError(result: CommandResult): Promise<RequestError> {
  const lines = (result.errors || result.said)
    .trim()
    .replace(/^posthorn: /gm, '')
    .split('\n');
  const text = lines.filter((line) => withoutCommands(line) !== '').join('\n');
  const tidy = (line: string): string => withoutCommands(line).replace(/^(?!\S*[@._]\w)./, (first) => first.toUpperCase());

  await loadNodeTexts();
  return new RequestError(text ? nodeRefusal(text, '', tidy) : t('The command failed.'), { ...result });
}

const limited = createLimiter(3);

function postRun(argv: string[], input?: string, password?: string): Promise<CommandResult> {
  return limited(() => post('run', { argv, input, password, ticket: confirmation.get() }));
}

/* Runs a command.  Throws its error message if it fails. */
export async function run(argv: string[], input?: string, password?: string): Promise<CommandResult> {
  const result = await postRun(argv, input, password);

  if (result.exit !== 0) throw await commandError(result);
  return result;
}

/* Sends a request that may replace the session's cookie and token. */
export async function renewingSession<T>(send: () => Promise<T>): Promise<T> {
  renewals++;
  try {
    return await send();
  } finally {
    renewals--;
    await refreshMe().catch(() => {}); // post() has recorded the failure
  }
}

/* Runs a command with --json and returns the parsed output.  The exit code is ignored, as it may only report a finding. */
export async function read<T>(argv: string[], password?: string): Promise<T> {
  const result = await postRun([...argv, '--json'], undefined, password);

  if (result.out === null) throw await commandError(result);
  return result.out as T;
}

export type Query<T> = [result: T | undefined, error: string | undefined, reload: () => Promise<void>];

/* Reloads when `load` changes, and when an unreachable node returns; the previous result stays visible until then. */
export function useQuery<T>(load: () => Promise<T>): Query<T> {
  const [state, setState] = useState<{ result?: T; error?: string }>({});
  const isUnreachable = unreachable.use();
  const requests = useRef({ sent: 0, shown: 0 }); // responses may arrive out of order
  const reload = useCallback(async () => {
    const number = ++requests.current.sent;

    try {
      const result = await load();

      if (number < requests.current.shown) return;
      requests.current.shown = number;
      setState({ result });
    } catch (error) {
      if (number < requests.current.shown) return;
      // Above a result, the banner says enough.
      setState(({ result }) => ({ result, error: result !== undefined && unreachable.get() ? undefined : messageOf(error) }));
    }
  }, [load]);

  useEffect(() => {
    setState({});
    if (unreachable.get()) reload(); // saved mail may answer
  }, [reload]);
  useEffect(() => {
    if (!isUnreachable) reload();
  }, [reload, isUnreachable]);
  return [state.result, state.error, reload];
}

/* useQuery() for a command that prints JSON. */
export function useCommand<T>(...argv: string[]): Query<T> {
  const key = JSON.stringify(argv);

  return useQuery(useCallback(() => read<T>(JSON.parse(key)), [key]));
}
