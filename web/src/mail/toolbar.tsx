/* The toolbar of the open conversation, and that of the selection. */
import { ArrowLeft, EllipsisVertical, Plus, Tag } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';
import { useRef } from 'preact/hooks';

import { t } from '../i18n.ts';
import { IconButton } from '../icon.tsx';
import { Menu, type MenuItem } from '../menu.tsx';
import { setLabel } from './actions.ts';
import { type Command, commands, emailsIn, hasLabel, takeOut } from './commands.ts';
import { editLabel } from './labels/dialogs.tsx';
import { allLabels } from './labels/labels.ts';
import { closeConversation, route } from './location.ts';
import { selected } from './selection.ts';
import { snoozeConversations, snoozeMenu } from './snooze_menu.tsx';
import { mailboxes, version } from './store.ts';
import type { Id } from './types.ts';

function labelItems(ids: Id[]): MenuItem[] {
  async function create(): Promise<void> {
    const label = await editLabel();
    if (label) await setLabel(ids, label, true);
  }

  return [
    ...allLabels(emailsIn(ids)).map((label) => ({
      label: label.name,
      icon: Tag,
      class: `label-${label.colour}`,
      checked: hasLabel(ids, label),
      run: () => setLabel(ids, label, !hasLabel(ids, label)),
    })),
    { label: t('New label…'), icon: Plus, run: create },
  ];
}

interface ToolbarProps {
  isOpen?: boolean; // for the open conversation; otherwise for the selection
  leading?: ComponentChildren; // buttons that come first
  more?: (MenuItem | false | undefined)[]; // further items of the overflow menu
}

/* Buttons give way as the bar narrows (toolbar.css), and the overflow menu offers those that are hidden. */
export function Toolbar({ isOpen, leading, more = [] }: ToolbarProps): JSX.Element {
  const bar = useRef<HTMLFieldSetElement>(null);
  const { thread } = route.use();
  const selection = selected.use();
  const ids = isOpen ? [thread] : [...selection];

  version.use();
  mailboxes.use();
  const restore = commands.restore(ids);
  const snooze = commands.snooze(ids);
  const label = commands.label(ids);
  const isShown = (name: string): boolean => bar.current?.querySelector(`.command-${name}`)?.checkVisibility() ?? false;

  function button(name: string, command: Command | undefined): ComponentChildren {
    return command && <IconButton class={`command-${name}`} icon={command.icon} label={command.label} onClick={command.run} />;
  }

  function overflow(): (MenuItem | false | undefined)[] {
    const hidden = Object.entries(commands).filter(([name]) => !isShown(name));

    return [...hidden.map(([, offer]) => offer(ids)), ...more];
  }

  return (
    <fieldset ref={bar} class={isOpen ? 'toolbar for-conversation' : 'toolbar for-selection'} aria-label={t('Actions')}>
      {isOpen && <IconButton class="toolbar-back" icon={ArrowLeft} label={t('Back')} onClick={closeConversation} />}
      {leading}
      <span class="toolbar-gap" />
      {restore ? button('restore', restore) : button('archive', commands.archive(ids))}
      {button('delete', commands.delete(ids))}
      {button('junk', commands.junk(ids))}
      {button('read', commands.read(ids))}
      {snooze && (
        <Menu
          class="icon-button command-snooze"
          icon={snooze.icon}
          label={snooze.label}
          items={() => snoozeMenu((until) => takeOut(ids, () => snoozeConversations(ids, until)))}
        />
      )}
      {button('move', commands.move(ids))}
      {label && (
        <Menu class="icon-button command-label" icon={label.icon} label={t('Label as')} items={() => labelItems(ids)} />
      )}
      <Menu icon={EllipsisVertical} label={t('More actions')} items={overflow} />
    </fieldset>
  );
}
