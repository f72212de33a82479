/* Failover between nodes.  If the node that served the page stops responding, requests go to another node with the same account.
 * They carry a session token, because the cookie is not sent there (node/http/failover.h). */

export interface RequestOptions {
  method?: string;
  headers?: Record<string, string>;
  body?: string | Blob;
  signal?: AbortSignal;
  onProgress?: (fraction: number) => void; // of the upload, 0…1
  once?: boolean; // never retry
}

interface Node {
  origin: string; // '' for the node that served the page
  left: AbortController; // aborts its pending requests
}

const SLOW_MS = 3000; // a request that takes longer triggers a health probe
const PROBE_TIMEOUT_MS = 4000;
const TRIES = 3;

let otherOrigins: string[] = [];
let token: string | undefined;
let current = enter('');

function enter(origin: string): Node {
  return { origin, left: new AbortController() };
}

/* Sets the failover nodes and the token, from /api/me.  A page that does not call this never fails over.  Only the list of the
 * node that served the page counts: it matches the page's Content Security Policy, and another node's list omits that node. */
export function setFailoverNodes(urls: string[] = [], sessionToken?: string): void {
  token = sessionToken;
  if (!token && current.origin) current = enter(''); // the next login is there
  if (current.origin) return;
  otherOrigins = token ? urls.map((url) => new URL(url).origin).filter((origin) => origin !== location.origin) : [];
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
    headers: { ...options.headers, ...(node.origin && { Authorization: `Bearer ${token}` }) },
    signal: AbortSignal.any(options.signal ? [node.left.signal, options.signal] : [node.left.signal]),
  };

  return options.onProgress ? sendFile(node.origin + path, request) : fetch(node.origin + path, request);
}

async function responds(node: Node): Promise<boolean> {
  const headers = { 'Content-Type': 'application/json' };

  try {
    return (await send(node, '/api/me', { method: 'POST', headers, body: '{}', signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }))
      .ok;
  } catch {
    return false;
  }
}

async function findNode(refusing?: Node): Promise<boolean> {
  if (current !== refusing && (await responds(current))) return true;
  for (const origin of ['', ...otherOrigins].filter((other) => other !== current.origin)) {
    const next = enter(origin);
    if (!(await responds(next))) continue;
    const previous = current;
    current = next;
    previous.left.abort(); // its pending requests are retried
    return true;
  }
  return false;
}

let finding: Promise<boolean> | undefined;

/* Fails over if the current node does not respond, or is `refusing`.  False if no suitable node responds. */
async function failOver(refusing?: Node): Promise<boolean> {
  if (!otherOrigins.length) return false;
  finding ??= findNode(refusing).finally(() => {
    finding = undefined;
  });
  return finding;
}

/* fetch() from the current node, with retries and failover.  A request may therefore run twice, unless it has `once`. */
export async function fetchWithFailover(path: string, options: RequestOptions = {}): Promise<Response> {
  for (let n = 1; ; n++) {
    const isLast = options.once || n === TRIES;
    const slow = setTimeout(failOver, SLOW_MS);
    const node = current;
    try {
      const response = await send(node, path, options);
      // 502…504: the node is shutting down, or its proxy cannot reach it.  A node that cannot reach the user's holders still
      // passes the probe, so it is left if it refuses the retry too.
      if (response.status < 502 || isLast || !(await failOver(n > 1 ? node : undefined))) return response;
    } catch (error) {
      if (options.signal?.aborted || isLast || !(await failOver())) throw error;
    } finally {
      clearTimeout(slow);
    }
  }
}
