/* Failover between nodes.  If the node that served the page stops responding, requests go to another node with the same account.
 * They carry a session token, because the cookie is not sent there (node/http/failover.h). */
import { savedNodes, savedToken, saveNodes, saveToken } from './failover_storage.ts';
import type { Me } from './node.ts';

export interface RequestOptions {
  method?: string;
  headers?: Record<string, string>;
  body?: string | Blob;
  signal?: AbortSignal;
  cache?: RequestCache;
  onProgress?: (fraction: number) => void; // of the upload, 0…1
}

interface Node {
  origin: string; // '' for the node that served the page
  left: AbortController; // aborts its pending requests
}

const SLOW_MS = 3000; // a request that takes longer triggers a health probe
const PROBE_TIMEOUT_MS = 4000;
const TRIES = 3; // and one more for each other node

let isEnabled = false;
let token: string | undefined;
let current = enter('');

function enter(origin: string): Node {
  return { origin, left: new AbortController() };
}

/* A page that does not call this never fails over. */
export function enableFailover(): void {
  isEnabled = true;
  token = savedToken();
}

/* Takes the other nodes and the token from the login.  Only the list of the page's own origin counts: another node's list omits
 * that node. */
export function prepareFailover(person: Me | null | undefined): void {
  if (person === undefined || (person?.session && !person.token)) return; // no node has answered; a saved login has no token
  token = person?.token;
  if (!token && current.origin) current = enter(''); // the next login is there
  if (person && !current.origin) saveNodes(person.elsewhere);
  saveToken(person?.elsewhere.length ? token : undefined);
}

/* A node does not know the port of a proxy or a port mapping in front of it, so the page's own port and 443 are tried too. */
function otherOrigins(): string[] {
  const urls = isEnabled ? savedNodes().map((url) => new URL(url)) : [];
  const guesses = [location.port, ''].flatMap((port) => urls.map((url) => Object.assign(new URL(url), { port })));

  return [...new Set([...urls, ...guesses].map(({ origin }) => origin))].filter((origin) => origin !== location.origin);
}

/* Returns the origin of the current node, or '' if it is the node that served the page. */
export function failoverOrigin(): string {
  return current.origin;
}

/* Uploads with XMLHttpRequest, because fetch() reports no progress. */
function sendFile(url: string, { method = 'POST', headers = {}, body, signal, onProgress }: RequestOptions): Promise<Response> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();

    request.open(method, url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded, total }) => onProgress?.(total ? loaded / total : 0);
    request.onload = () => resolve(new Response(request.responseText, { status: request.status }));
    request.onerror = () => reject(new TypeError('no response'));
    request.onabort = () => reject(new DOMException('aborted', 'AbortError'));
    signal?.addEventListener('abort', () => request.abort());
    request.send(body);
  });
}

function send(node: Node, path: string, options: RequestOptions): Promise<Response> {
  const request = {
    ...options,
    headers: { ...options.headers, ...(node.origin && token && { Authorization: `Bearer ${token}` }) },
    signal: AbortSignal.any(options.signal ? [node.left.signal, options.signal] : [node.left.signal]),
  };

  return options.onProgress ? sendFile(node.origin + path, request) : fetch(node.origin + path, request);
}

/* Returns the status of /api/me, or 0 without a response. */
async function probe(node: Node): Promise<number> {
  const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{}' };

  try {
    return (await send(node, '/api/me', { ...request, signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })).status;
  } catch {
    return 0;
  }
}

/* Fails over if `from` does not respond, or is among the `refusing` origins.  False if no suitable node responds. */
async function failOver(from: Node, refusing: string[]): Promise<boolean> {
  const others = otherOrigins();

  if (!token || !others.length) return false;
  for (const origin of new Set([from.origin, '', ...others])) {
    const isSuitable = !refusing.includes(origin) && (await probe({ ...from, origin })) === 200;

    if (current !== from) return true; // another request has failed over
    if (!isSuitable) continue;
    if (origin !== from.origin) {
      current = enter(origin);
      from.left.abort(); // its pending requests are retried
    }
    return true;
  }
  return false;
}

/* Returns the origin of another node at which the user can log in; undefined if there is none, or if the token is still good. */
export async function findLoginNode(): Promise<string | undefined> {
  const origins = otherOrigins();
  const statuses = await Promise.all(origins.map((origin) => probe(enter(origin))));

  return statuses.includes(200) ? undefined : origins[statuses.indexOf(401)];
}

/* fetch() from the current node, with retries and failover.  A request may therefore run more than once. */
export async function fetchWithFailover(path: string, options: RequestOptions = {}): Promise<Response> {
  const refusing: string[] = [];

  for (let n = 1; ; n++) {
    const isLast = n >= TRIES + savedNodes().length;
    const node = current;
    const slow = setTimeout(failOver, SLOW_MS, node, refusing);
    try {
      const response = await send(node, path, options);
      // 502…504: the node is shutting down, or its proxy cannot reach it.  A node that lacks the account, or cannot reach its
      // holders, still passes the probe, so it is left if it refuses a retry.
      if (response.status < 502 || isLast) return response;
      if (n > 1) refusing.push(node.origin);
      if (!(await failOver(node, refusing))) return response;
    } catch (error) {
      if (options.signal?.aborted || isLast || !(await failOver(node, refusing))) throw error;
    } finally {
      clearTimeout(slow);
    }
  }
}
