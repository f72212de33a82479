/* A button that opens a menu (WAI-ARIA's menu button pattern), and a context menu. */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { Icon } from './icon.tsx';

export interface MenuItem {
  label: string;
  icon?: string;
  hint?: string; // shown at the end of the line
  class?: string;
  checked?: boolean; // makes it a checkbox item
  run: () => unknown; // a rejection is shown as an error (shell.tsx)
}

interface MenuProps {
  label: string;
  icon?: string;
  class?: string;
  items: () => (MenuItem | false | undefined)[]; // called while the menu is open
  children?: ComponentChildren; // the button's content, after the icon
}

const MARGIN_PX = 4;

export type Anchor = Pick<DOMRect, 'left' | 'top' | 'bottom'>;

/* Places the menu below its anchor or, if it does not fit there, above; and focuses its first item. */
function present(menu: HTMLElement, { left, top, bottom }: Anchor): void {
  const fitsBelow = bottom + menu.offsetHeight + MARGIN_PX <= innerHeight;

  menu.style.top = `${Math.max(MARGIN_PX, fitsBelow ? bottom : top - menu.offsetHeight)}px`;
  menu.style.left = `${Math.max(MARGIN_PX, Math.min(left, innerWidth - menu.offsetWidth - MARGIN_PX))}px`;
  menu.querySelector('button')?.focus({ preventScroll: true });
}

function moveFocus(menu: HTMLElement, key: string): void {
  const items = [...menu.querySelectorAll('button')];
  const at = items.indexOf(document.activeElement as HTMLButtonElement);
  const targets: Record<string, number> = { ArrowDown: (at + 1) % items.length, ArrowUp: at - 1, Home: 0, End: -1 };
  const target = targets[key];

  if (target !== undefined) items.at(target)?.focus();
}

function onMenuKey(event: KeyboardEvent & { currentTarget: HTMLElement }, close: () => void): void {
  event.stopPropagation(); // no shortcuts of the page
  if (event.key === 'Tab' || event.key === 'Escape') close();
  else moveFocus(event.currentTarget, event.key);
  if (event.key.startsWith('Arrow') || event.key === 'Escape') event.preventDefault();
}

export function Menu({ label, icon, class: kind, items, children }: MenuProps): JSX.Element {
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const menu = useRef<HTMLDivElement>(null);
  const [isOpen, setOpen] = useState(false);

  useLayoutEffect(() => {
    if (isOpen && menu.current && button.current) present(menu.current, button.current.getBoundingClientRect());
  }, [isOpen]);

  function close(): void {
    menu.current?.hidePopover();
    button.current?.focus({ preventScroll: true });
  }

  return (
    <>
      <button
        ref={button}
        type="button"
        class={kind ?? 'icon-button'}
        popovertarget={id}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        aria-label={children ? undefined : label}
        title={label}
      >
        {icon && <Icon of={icon} />}
        {children}
      </button>
      <div
        ref={menu}
        id={id}
        popover="auto"
        role="menu"
        class="popup-menu"
        aria-label={label}
        onKeyDown={(event) => onMenuKey(event, close)}
        onToggle={(event) => setOpen(event.newState === 'open')}
      >
        {isOpen && items().map((item) => item && <Item key={item.label} item={item} close={close} />)}
      </div>
    </>
  );
}

interface ContextMenuProps {
  label: string;
  anchor: Anchor;
  items: (MenuItem | false)[];
  leave: () => void; // moves the focus back to where the menu was opened
  onLeft: () => void;
}

/* Lasts while it has the focus.  An automatic popover would close when the mouse button that has opened it is released. */
export function ContextMenu({ label, anchor, items, leave, onLeft }: ContextMenuProps): JSX.Element {
  const menu = useRef<HTMLDivElement>(null);

  useLayoutEffect(() => {
    menu.current?.togglePopover(true);
    if (menu.current) present(menu.current, anchor);
  }, [anchor]);
  return (
    <div
      ref={menu}
      popover="manual"
      role="menu"
      class="popup-menu"
      tabIndex={-1}
      aria-label={label}
      onKeyDown={(event) => onMenuKey(event, leave)}
      onContextMenu={(event) => event.preventDefault()}
      onFocusOut={({ currentTarget, relatedTarget }) => currentTarget.contains(relatedTarget as Node | null) || onLeft()}
    >
      {items.map((item) => item && <Item key={item.label} item={item} close={leave} />)}
    </div>
  );
}

function Item({ item, close }: { item: MenuItem; close: () => void }): JSX.Element {
  const role =
    item.checked === undefined
      ? ({ role: 'menuitem' } as const)
      : ({ role: 'menuitemcheckbox', 'aria-checked': item.checked } as const);

  async function choose(): Promise<void> {
    close();
    await item.run();
  }

  return (
    <button type="button" {...role} class={item.class} tabindex={-1} onClick={choose}>
      {item.icon && <Icon of={item.icon} />}
      {item.label}
      {item.hint && <small>{item.hint}</small>}
    </button>
  );
}
