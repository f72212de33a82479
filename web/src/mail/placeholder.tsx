/* What a pane shows when it has nothing to show. */
import type { ComponentChildren, JSX } from 'preact';

import { t } from '../i18n.ts';
import { Icon } from '../icon.tsx';

export function Placeholder({
  icon,
  hint,
  children,
}: {
  icon: string;
  hint?: ComponentChildren;
  children: string;
}): JSX.Element {
  return (
    <div class="placeholder">
      <Icon of={icon} />
      <p>{children}</p>
      {hint && <small>{hint}</small>}
    </div>
  );
}

export function Failure({ cause, retry }: { cause: string; retry: () => unknown }): JSX.Element {
  return (
    <div class="error dismissible failure">
      <p role="alert">{cause}</p>
      <button type="button" onClick={() => retry()}>
        {t('Try again')}
      </button>
    </div>
  );
}
