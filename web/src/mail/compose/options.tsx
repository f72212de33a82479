/* The options of a draft: its importance, and the request for a read receipt. */
import { ArrowDown, ChevronsUp, Ellipsis, MailCheck } from 'lucide-static';
import type { JSX } from 'preact';

import { t } from '../../i18n.ts';
import { Menu, type MenuItem } from '../../menu.tsx';
import type { Importance } from '../importance.ts';
import { editDraft } from './drafts.ts';
import type { Draft } from './types.ts';

function optionsOf({ id, importance, wantsReceipt = false }: Draft): MenuItem[] {
  const toggle = (level: Importance): Pick<MenuItem, 'checked' | 'run'> => ({
    checked: importance === level,
    run: () => editDraft(id, { importance: importance === level ? undefined : level }),
  });

  return [
    { label: t('High importance'), icon: ChevronsUp, ...toggle('high') },
    { label: t('Low importance'), icon: ArrowDown, ...toggle('low') },
    {
      label: t('Request a read receipt'),
      icon: MailCheck,
      checked: wantsReceipt,
      run: () => editDraft(id, { wantsReceipt: !wantsReceipt }),
    },
  ];
}

export function OptionsMenu({ draft }: { draft: Draft }): JSX.Element {
  return <Menu icon={Ellipsis} label={t('Importance and read receipt')} items={() => optionsOf(draft)} />;
}

export function ChosenOptions({ draft }: { draft: Draft }): JSX.Element | null {
  const chosen = optionsOf(draft).filter(({ checked }) => checked);

  return chosen.length ? <p class="composer-options">{chosen.map(({ label }) => label).join(' · ')}</p> : null;
}
