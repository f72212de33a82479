/* Remote images tell the sender when and where a message is read, so they load only on request, or for chosen senders. */
import { Image, ImageOff } from 'lucide-static';
import type { JSX } from 'preact';

import { t } from '../../i18n.ts';
import { type Preferences, setPreference } from '../preferences.ts';
import type { Email } from '../types.ts';
import { Banner } from './banners.tsx';

/* Returns the preference for the sender.  undefined: the From field may be forged, or was not checked, as in an attachment. */
function keyOf({ from, failedDmarc }: Email): string | undefined {
  const [author, other] = from ?? [];

  return author && !other && failedDmarc === false ? `remote-images/${author.email.normalize().toLowerCase()}` : undefined;
}

export function isAllowedForSender(email: Email, preferences: Preferences): boolean {
  const key = keyOf(email);

  return Boolean(key && preferences[key]);
}

interface RemoteImagesProps {
  email: Email;
  isAllowed: boolean; // for the sender
  isShown: boolean; // in this message only
  setShown: (isShown: boolean) => void;
}

export function RemoteImagesBanner({ email, isAllowed, isShown, setShown }: RemoteImagesProps): JSX.Element | null {
  const key = keyOf(email);

  if (key && isAllowed) {
    const revoke = (): Promise<void> => {
      setShown(false);
      return setPreference(key, undefined);
    };

    return (
      <Banner
        icon={Image}
        actions={
          <button type="button" onClick={revoke}>
            {t('Block again')}
          </button>
        }
      >
        {t('Images from this sender are always shown.')}
      </Banner>
    );
  }
  if (isShown && !key) return null;
  return (
    <Banner
      icon={isShown ? Image : ImageOff}
      actions={
        <>
          {!isShown && (
            <button type="button" onClick={() => setShown(true)}>
              {t('Show images')}
            </button>
          )}
          {key && (
            <button type="button" onClick={() => setPreference(key, 'true')}>
              {t('Always show from this sender')}
            </button>
          )}
        </>
      }
    >
      {isShown ? t('Images are shown in this message.') : t('Remote images are blocked.')}
    </Banner>
  );
}
