/* Line icons, and initials as avatars. */
import type { JSX } from 'preact';

/* `of` is an export of lucide-static: <Icon of={Archive} />.  The icon is decoration, so its control needs a text or a label. */
export function Icon({ of }: { of: string }): JSX.Element {
  return <span class="icon" aria-hidden="true" dangerouslySetInnerHTML={{ __html: of }} />;
}

interface IconButtonProps {
  icon: string;
  label: string;
  onClick: (event: MouseEvent) => unknown;
  pressed?: boolean;
  class?: string;
}

export function IconButton({ icon, label, onClick, pressed, class: kind = '' }: IconButtonProps): JSX.Element {
  return (
    <button
      type="button"
      class={`icon-button ${kind}`}
      aria-label={label}
      title={label}
      aria-pressed={pressed}
      onClick={onClick}
    >
      <Icon of={icon} />
    </button>
  );
}

const AVATAR_COLOURS = 8; // in base.css

/* "Ada Lovelace" → "AL" */
function initials(name: string): string {
  const letters = [...name.normalize().matchAll(/([\p{L}\p{N}])[\p{L}\p{M}\p{N}']*/gu)].map(([, first]) => first);

  return `${letters[0] ?? '?'}${letters.length > 1 ? letters.at(-1) : ''}`.toUpperCase();
}

/* The colour depends on the address alone. */
export function Avatar({ name, email }: { name?: string | null; email: string }): JSX.Element {
  const colour = [...email.toLowerCase()].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % AVATAR_COLOURS;

  return (
    <span class={`avatar colour-${colour}`} aria-hidden="true" data-initials={initials(name || email.replace(/@.*/, ''))} />
  );
}
