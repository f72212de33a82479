/* The dialog that lists the keyboard shortcuts. */
import { Fragment, type JSX } from 'preact';

import { showModal } from '../dialog.tsx';
import { Checkbox } from '../forms.tsx';
import { t } from '../i18n.ts';
import { DISABLED_KEY, type Shortcut } from './shortcuts.ts';

function keyName(key: string): string {
  const names: Record<string, string> = {
    ArrowDown: '↓',
    ArrowUp: '↑',
    ' ': t('key|Space'),
    Shift: t('key|Shift'),
    Ctrl: t('key|Ctrl'),
    Enter: t('key|Enter'),
    Delete: t('key|Delete'),
    Home: t('key|Home'),
    End: t('key|End'),
    PageUp: t('key|PgUp'),
    PageDown: t('key|PgDn'),
    Escape: t('key|Esc'),
  };

  return key
    .split('+')
    .map((part) => names[part] ?? part)
    .join(' ');
}

function ShortcutTable({ title, shortcuts }: { title: string; shortcuts: Shortcut[] }): JSX.Element {
  return (
    <section>
      <h3>{title}</h3>
      <dl>
        {shortcuts.map(([key, description]) => (
          <Fragment key={key}>
            <dt>
              <kbd>{keyName(key)}</kbd>
            </dt>
            <dd>{description}</dd>
          </Fragment>
        ))}
      </dl>
    </section>
  );
}

function setDisabled(isDisabled: boolean): void {
  if (isDisabled) localStorage.setItem(DISABLED_KEY, 'yes');
  else localStorage.removeItem(DISABLED_KEY);
}

export async function showHelp(tables: [title: string, shortcuts: Shortcut[]][]): Promise<void> {
  await showModal({
    title: t('Keyboard shortcuts'),
    kind: 'shortcuts',
    render: (close) => (
      <>
        <div class="shortcut-tables">
          {tables.map(([title, shortcuts]) => (
            <ShortcutTable key={title} title={title} shortcuts={shortcuts} />
          ))}
        </div>
        <Checkbox
          label={t('Disable single-character shortcuts')}
          initial={localStorage.getItem(DISABLED_KEY) !== null}
          onChange={(event) => setDisabled(event.currentTarget.checked)}
        />
        <div class="actions">
          <button type="button" autofocus onClick={() => close()}>
            {t('Close')}
          </button>
        </div>
      </>
    ),
  });
}
