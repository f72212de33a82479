/* Requests to the node by CalDAV and CardDAV. */
import { createLimiter } from '../concurrency.ts';
import { fetchWithFailover } from '../failover.ts';
import { addCatalogue } from '../i18n.ts';
import { errorOf } from '../mail/jmap.ts';
import { noResponseError, noteUnauthorized, RequestError } from '../node.ts';

const NAMESPACES: Record<string, string> = {
  d: 'DAV:',
  c: 'urn:ietf:params:xml:ns:caldav',
  a: 'urn:ietf:params:xml:ns:carddav',
  s: 'http://calendarserver.org/ns/',
  i: 'http://apple.com/ns/ical/',
  p: 'urn:posthorn:dav',
};
const CATALOGUES = {
  de: () => import('../locales/groupware/de.json'),
  es: () => import('../locales/groupware/es.json'),
  fr: () => import('../locales/groupware/fr.json'),
};

const limited = createLimiter(4);
let loadingTexts: Promise<void> | undefined;

/* Loads the translations of the texts in this folder, which mail's first load does without.  Each request awaits it. */
export function loadTexts(): Promise<void> {
  loadingTexts ??= addCatalogue(CATALOGUES);
  return loadingTexts;
}

export function escapeXml(text: string): string {
  return text.replace(/\p{Cc}/gu, ' ').replace(/[&<>"]/g, (letter) => `&#${letter.charCodeAt(0)};`);
}

/* Returns a document.  `content` uses the prefixes above. */
export function xml(root: string, content: string): string {
  const prefixes = Object.entries(NAMESPACES).map(([prefix, name]) => ` xmlns:${prefix}="${name}"`);

  return `<${root}${prefixes.join('')}>${content}</${root}>`;
}

export function prop(...names: string[]): string {
  return `<d:prop>${names.map((name) => (name.startsWith('<') ? name : `<${name}/>`)).join('')}</d:prop>`;
}

/* Returns the descendants that have a name such as "d:href". */
export function findAll(parent: Element | Document | undefined, name: string): Element[] {
  const [prefix = '', local = ''] = name.split(':');

  return [...(parent?.getElementsByTagNameNS(NAMESPACES[prefix] ?? '', local) ?? [])];
}

export function find(parent: Element | Document | undefined, name: string): Element | undefined {
  return findAll(parent, name)[0];
}

export function textOf(parent: Element | Document | undefined, name: string): string {
  return find(parent, name)?.textContent ?? '';
}

export async function documentOf(response: Response): Promise<Document> {
  return new DOMParser().parseFromString(await response.text(), 'application/xml');
}

async function readError(response: Response): Promise<{ detail?: string }> {
  if (response.headers.get('Content-Type')?.includes('json')) return response.json(); // a node could not pass the request on
  return { detail: textOf(await documentOf(response), 'd:responsedescription') };
}

export function hasStatus(error: unknown, ...statuses: number[]): boolean {
  return error instanceof RequestError && statuses.includes(error.status ?? 0);
}

/* Throws a RequestError unless the request succeeds.  After a failover it may have run twice. */
export async function send(method: string, path: string, body?: string | Blob, more = {}): Promise<Response> {
  const headers = { ...(body !== undefined && { 'Content-Type': 'application/xml' }), ...more };

  await loadTexts();
  const response = await limited(() => fetchWithFailover(path, { method, body, headers, cache: 'no-store' })).catch(() => {
    throw noResponseError();
  });

  if (response.status === 401) noteUnauthorized();
  if (!response.ok) throw await errorOf(response, readError(response));
  return response;
}

/* Sends PROPFIND or REPORT.  Returns each DAV:response, without the properties that it lacks. */
export async function ask(method: 'PROPFIND' | 'REPORT', path: string, body: string, depth = 1): Promise<Element[]> {
  const response = await send(method, path, body, { Depth: String(depth), Prefer: 'return=minimal' });

  return findAll(await documentOf(response), 'd:response');
}
