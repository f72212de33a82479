/* Reads and writes single events and contacts. */
import { t } from '../i18n.ts';
import { RequestError } from '../node.ts';
import { type Collection, noteChange } from './collections.ts';
import { type Component, parse } from './content.ts';
import { find, hasStatus, send, textOf } from './dav.ts';
import { rebase } from './rebase.ts';

/* A version that the node has. */
export interface Resource {
  href: string;
  etag?: string; // undefined: it is yet to be created
  text: string;
  isLocked?: boolean; // the user may not change it, as a colleague's private event
}

const TRIES = 4;
const SILENT = { 'Schedule-Reply': 'F' };

/* By href, what was first sent for a new resource whose creation is not confirmed.  The node may have stored it even so. */
const unconfirmed = new Map<string, string>();

export function newResource({ href, isCalendar }: Collection, uid: string): Resource {
  return { href: `${href}${uid}.${isCalendar ? 'ics' : 'vcf'}`, text: '' };
}

/* `response`: to a REPORT that asks for the ETag and the data. */
export function resourceOf(response: Element): Resource {
  const text = textOf(response, 'c:calendar-data') || textOf(response, 'a:address-data');
  const isLocked = find(response, 'd:privilege') && !find(response, 'd:write');

  return { href: textOf(response, 'd:href'), etag: textOf(response, 'd:getetag'), text, isLocked };
}

async function versionOf(href: string, response: Response): Promise<Resource> {
  return { href, etag: response.headers.get('ETag') ?? '', text: await response.text() };
}

export async function findResource(href: string): Promise<Resource | undefined> {
  try {
    return await versionOf(href, await send('GET', href));
  } catch (error) {
    if (hasStatus(error, 404)) return undefined;
    throw error;
  }
}

export async function fetchResource(href: string): Promise<Resource> {
  const found = await findResource(href);

  if (!found) throw new RequestError(t('This entry has been deleted or moved meanwhile.'));
  return found;
}

async function put({ href, etag }: Resource, root: Component, isSilent: boolean): Promise<Resource> {
  const isEvent = root.name === 'VCALENDAR';
  const response = await send('PUT', isEvent ? `${href}?add-zones` : href, String(root), {
    'Content-Type': isEvent ? 'text/calendar; charset=utf-8' : 'text/vcard; charset=utf-8',
    Prefer: 'return=representation',
    ...(etag ? { 'If-Match': etag } : { 'If-None-Match': '*' }),
    ...(isSilent && SILENT),
  });

  return versionOf(href, response);
}

/* Stores an edit of `base`.  If another device has changed the resource meanwhile, or a node has died after storing the edit, it
 * is repeated on the current version.  `isSilent`: the node sends no scheduling message. */
export async function save(base: Resource, edited: Component, { isSilent = false } = {}): Promise<Resource> {
  const origin = base.etag ? base.text : (unconfirmed.get(base.href) ?? String(edited));
  let [current, root] = [base, edited];

  if (!base.etag) unconfirmed.set(base.href, origin);
  for (let n = 1; ; n++) {
    const stored = await put(current, root, isSilent).catch((error) => {
      if (n === TRIES || !hasStatus(error, 412)) throw error;
    });
    const found = stored ?? (await findResource(base.href));

    if (found && (stored || origin === String(edited))) {
      unconfirmed.delete(base.href);
      await noteChange(base.href);
      return found;
    }
    current = found ?? { href: base.href, text: '' }; // an edit beats a deletion
    root = found ? rebase(parse(origin), edited, parse(found.text)) : edited;
  }
}

/* For a request whose repetition finds nothing left to do. */
function tolerateMissing(error: unknown): void {
  if (!hasStatus(error, 404)) throw error;
}

/* Deletes a resource or a collection. */
export async function remove(href: string): Promise<void> {
  await send('DELETE', href).catch(tolerateMissing);
  await noteChange(href);
}

/* Moves a resource to another collection of the same account, and returns its new href. */
export async function move(href: string, to: Collection): Promise<string> {
  const destination = to.href + href.replace(/.*\//, '');

  await send('MOVE', href, undefined, { Destination: destination, Overwrite: 'F' }).catch(tolerateMissing);
  await noteChange(href);
  return destination;
}
