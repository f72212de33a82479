/* The state of a person, a group or a domain: a line for each fact, with the button that changes it. */
import type { ComponentChildren, JSX } from 'preact';

import { showForm } from '../dialog.tsx';
import type { FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { showToast } from '../notices.tsx';

export function Facts({ children }: { children: ComponentChildren }): JSX.Element {
  return <dl class="facts">{children}</dl>;
}

export function None(): JSX.Element {
  return <span class="quiet">{t('setting|none')}</span>;
}

interface FactProps {
  label: string;
  value: ComponentChildren;
  children?: ComponentChildren; // its buttons
}

export function Fact({ label, value, children }: FactProps): JSX.Element {
  return (
    <div>
      <dt>{label}</dt>
      <dd>{value || <None />}</dd>
      {children && <dd class="actions">{children}</dd>}
    </div>
  );
}

interface EditableProps extends FactProps {
  save: (values: FormValues) => Promise<unknown>;
  reload: () => Promise<unknown>;
}

/* `children` are the fields of its dialog.  A change that fails may have done some of its steps, so it reloads too. */
export function EditableFact({ label, value, save, reload, children }: EditableProps): JSX.Element {
  async function send(values: FormValues): Promise<void> {
    await save(values).finally(reload);
    showToast(t('Saved.'));
  }
  return (
    <Fact label={label} value={value}>
      <button type="button" aria-label={`${t('Change')}: ${label}`} onClick={() => showForm(label, t('Save'), send, children)}>
        {t('Change')}
      </button>
    </Fact>
  );
}
