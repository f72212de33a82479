/* The site's users as Principals (RFC 9670 2), and the levels at which a folder is shared with them. */
import { t } from '../../i18n.ts';
import { RequestError } from '../../node.ts';
import { call } from '../jmap.ts';
import { inBatches } from '../queries.ts';
import type { GetResponse, Id, MailboxRights, QueryResponse } from '../types.ts';

export interface Principal {
  id: Id;
  email: string;
}

declare module '../types.ts' {
  interface Responses {
    'Principal/get': GetResponse<Principal>;
    'Principal/query': QueryResponse;
  }
}

/* Returns the first `limit` users whose address contains `text`.  Those whose address starts with it come first. */
export async function searchPrincipals(text: string, limit: number): Promise<Principal[]> {
  const [, { list }] = await call(
    ['Principal/query', { filter: { email: text }, limit }],
    ['Principal/get', { '#ids': { resultOf: '0', name: 'Principal/query', path: '/ids' }, properties: ['email'] }],
  );
  return list;
}

/* Accepts an address, "Name <address>", or a part of an address that fits only one user. */
export async function findColleague(typed: string): Promise<Principal> {
  const address = (typed.match(/<(.*)>/)?.[1] ?? typed).trim().normalize().toLowerCase();
  const [first, second] = await searchPrincipals(address, 2);

  if (first && (first.email === address || (!second && !address.includes('@')))) return first;
  if (second) throw new RequestError(t('Several colleagues match “{address}”. Enter the whole address.', { address }));
  throw new RequestError(t('No colleague has the address “{address}”. Only users of this server can be chosen.', { address }));
}

export async function getPrincipals(ids: Id[]): Promise<Principal[]> {
  const found: Principal[] = [];

  await inBatches(ids, async (batch) => {
    const [{ list }] = await call(['Principal/get', { ids: batch, properties: ['email'] }]);
    found.push(...list);
  });
  return found;
}

export const LEVELS = ['read', 'write', 'manage'] as const;
export type Level = (typeof LEVELS)[number];
export type Rights = Partial<MailboxRights>;

const READ: Rights = { mayReadItems: true, maySetSeen: true };
const WRITE: Rights = { ...READ, mayAddItems: true, mayRemoveItems: true, maySetKeywords: true };
const MANAGE: Rights = { ...WRITE, mayCreateChild: true, mayRename: true, mayDelete: true, mayShare: true };

export const RIGHTS: Record<Level, Rights> = { read: READ, write: WRITE, manage: MANAGE };

/* maySubmit has no effect on a shared folder. */
function granted(rights: Rights): string {
  return Object.entries(rights)
    .flatMap(([name, isGranted]) => (isGranted && name !== 'maySubmit' ? [name] : []))
    .sort()
    .join();
}

/* undefined: another client has granted some other combination. */
export function levelOf(rights: Rights): Level | undefined {
  return LEVELS.find((level) => granted(RIGHTS[level]) === granted(rights));
}
