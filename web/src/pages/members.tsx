/* The members of a group or of a shared mailbox. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { showModal } from '../dialog.tsx';
import { fold } from '../format.ts';
import { Checkbox } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { type CommandResult, useCommand } from '../node.ts';
import { nodeRefusal } from '../node_texts.ts';
import { Await, pageUrl } from '../page.tsx';
import { type Column, SearchBox } from '../table.tsx';
import type { Alias, User } from './types.ts';

const OFFERED_MAX = 200; // people; the search finds the others

/* ["a", "b", "c", "d"], 2 → "a, b and 2 more" */
export function someOf(names: string[], most = 4): string {
  if (names.length <= most) return names.join(', ');
  return `${names.slice(0, most).join(', ')} ${t('and {n} more', { n: names.length - most })}`;
}

/* A checkbox for each person.  The form gets the chosen addresses as `members`, separated by commas. */
export function MembersField({ initial = [] }: { initial?: string[] }): JSX.Element {
  const [chosen, setChosen] = useState(initial);
  const [search, setSearch] = useState('');
  const query = useCommand<User[]>('user', 'list', `--search=${search}`, `-n=${OFFERED_MAX}`);
  const [found = []] = query;
  const people = found.filter(({ shared_mailbox, suspended }) => !shared_mailbox && !suspended);
  const names = new Map(people.map(({ name, full_name }) => [name, full_name]));
  const shown = [...new Set([...initial.filter((address) => fold(address).includes(fold(search))), ...names.keys()])];
  const add = (addresses: string[]): void => setChosen((old) => [...new Set([...old, ...addresses])]);
  const remove = (address: string): void => setChosen((old) => old.filter((other) => other !== address));

  return (
    <fieldset class="members">
      <legend>{plural('{n} member', '{n} members', chosen.length)}</legend>
      <input type="hidden" name="members" value={chosen.join()} />
      <div class="actions">
        <SearchBox label={t('People')} onSearch={setSearch} />
        <button type="button" disabled={!found.length || found.length === OFFERED_MAX} onClick={() => add(shown)}>
          {t('Select all')}
        </button>
      </div>
      <div class="choices">
        <Await of={query}>
          {() =>
            shown.map((address) => (
              <Checkbox
                key={address}
                label={
                  <>
                    <bdi>{names.get(address)}</bdi> <span class="quiet">{address}</span>
                  </>
                }
                checked={chosen.includes(address)}
                onChange={({ currentTarget }) => (currentTarget.checked ? add([address]) : remove(address))}
              />
            ))
          }
        </Await>
        {found.length === OFFERED_MAX && <p class="quiet">{t('Search to find more people.')}</p>}
      </div>
    </fieldset>
  );
}

/* A checkbox for each group, under its address.  Those of `member` are ticked. */
export function GroupBoxes({ groups, member = '' }: { groups: Alias[]; member?: string }): JSX.Element {
  return (
    <fieldset class="members">
      <legend>{t('Groups')}</legend>
      {groups.map(({ name, targets }) => (
        <Checkbox key={name} name={name} label={name} initial={targets.includes(member)} />
      ))}
      {!groups.length && <p class="quiet">{t('No groups yet.')}</p>}
    </fieldset>
  );
}

interface Team {
  address: string;
  full_name?: string | null;
  members: string[];
}

/* The columns of a list of groups or shared mailboxes, whose pages are below `route`. */
export function teamColumns(route: string): [Column<Team>, ...Column<Team>[]] {
  return [
    {
      label: t('Address'),
      cell: ({ address }) => (
        <a class="unbroken" href={pageUrl(route, address)}>
          {address}
        </a>
      ),
    },
    { label: t('Name'), cell: ({ full_name }) => <bdi class="unbroken">{full_name}</bdi> },
    { label: t('Members'), cell: ({ members }) => someOf(members) },
  ];
}

/* Shows what the node says about a change of members: that mail may go to someone who should not get it. */
export async function showMemberNotes(result: CommandResult): Promise<CommandResult> {
  const notes = result.errors.match(
    /(?<=^note: ).*(?:the filters of|the absence of|has unsubscribed|no longer send|no owner|still leads|are held).*/gm,
  );

  if (notes)
    await showModal({
      title: t('Please check'),
      render: (close) => (
        <>
          {notes.map((note) => (
            <p key={note}>{nodeRefusal(note)}</p>
          ))}
          <button type="button" onClick={() => close()}>
            {t('Close')}
          </button>
        </>
      ),
    });
  return result;
}
