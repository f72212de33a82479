/* The cache of the app's files.  Each version of the program has a cache of its own, which is filled completely or not at all. */

declare const self: ServiceWorkerGlobalScope;
/* From web/build.  Any change of the app changes this script, which makes the browser install it again. */
declare const APP_VERSION: string;
declare const APP_FILES: string; // separated by spaces

const PREFIX = 'posthorn-app-';
const CACHE = PREFIX + APP_VERSION;
const HASHED_NAME = /\.[A-Z2-7]{8}\.\w+$/;
const NETWORK_MS = 4000; // then the cache answers
const PAGE = 'mail.html';

const files = APP_FILES.split(' ');

export async function cacheApp(): Promise<void> {
  const requests = files.map((name) => new Request(name, { cache: HASHED_NAME.test(name) ? 'default' : 'no-cache' }));

  await (await caches.open(CACHE)).addAll(requests);
}

/* Keeps the previous version too: a page that is still open may yet load parts of it. */
export async function dropOldVersions(): Promise<void> {
  const others = (await caches.keys()).filter((name) => name.startsWith(PREFIX) && name !== CACHE);

  await Promise.all(others.slice(0, -1).map((name) => caches.delete(name)));
}

async function cacheFirst(request: Request, name: string): Promise<Response> {
  return (await caches.match(name)) ?? fetch(request);
}

/* Prefers the node, so that a reload after an upgrade shows the new version at once. */
async function networkFirst(request: Request, name: string): Promise<Response> {
  const fetched = fetch(request);
  const timeout = new Promise<undefined>((resolve) => setTimeout(() => resolve(undefined), NETWORK_MS));
  const response = await Promise.race([fetched.catch(() => undefined), timeout]);

  if (response && response.status < 500) return response;
  return (await caches.match(name, { cacheName: CACHE })) ?? fetched;
}

/* Returns undefined for a request that is not for a file of the app. */
export function respond(request: Request): Promise<Response> | undefined {
  const { scope } = self.registration;
  const name = request.url.slice(scope.length).replace(/[?#].*/s, '') || PAGE;

  if (request.method !== 'GET' || !request.url.startsWith(scope)) return undefined;
  if (HASHED_NAME.test(name)) return cacheFirst(request, name);
  return files.includes(name) ? networkFirst(request, name) : undefined;
}
