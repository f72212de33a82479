/* The folder picker. */
import { t } from '../i18n.ts';
import { createFolder } from './folders/create.ts';
import { accountName, flatten, folderTree, iconOf, mayCreateTopLevel, nameOf, pathOf } from './folders/tree.ts';
import { ownAccountId } from './jmap.ts';
import { type Choice, pick } from './picker.tsx';
import type { Id, Mailbox } from './types.ts';

export function folderChoices(accountIds: Id[], accepts: (folder: Mailbox) => boolean): Choice<Mailbox>[] {
  return flatten(accountIds.flatMap(folderTree))
    .filter(({ folder }) => accepts(folder))
    .map(({ folder, depth }) => ({
      value: folder,
      key: `${folder.accountId}/${folder.id}`,
      name: nameOf(folder),
      path: pathOf(folder),
      note: folder.accountId === ownAccountId() ? undefined : accountName(folder.accountId),
      icon: iconOf(folder),
      depth,
    }));
}

interface Options {
  accountIds?: Id[]; // by default the user's own; a new folder is created in the first
  accepts?: (folder: Mailbox) => boolean;
}

/* Resolves to the chosen or newly created folder; undefined: cancelled. */
export function chooseFolder(
  title: string,
  { accountIds = [ownAccountId()], accepts = () => true }: Options = {},
): Promise<Mailbox | undefined> {
  const [first = ''] = accountIds;
  const create = {
    label: (name: string) => t('New folder “{name}”', { name }),
    run: (name: string) => createFolder(first, name),
  };

  return pick({
    title,
    fieldLabel: t('Name of the folder'),
    choices: folderChoices(accountIds, accepts),
    create: mayCreateTopLevel(first) ? create : undefined,
  });
}
