/* The invitation in a message (iMIP, RFC 6047). */
import type { JSX } from 'preact';
import { useCallback, useState } from 'preact/hooks';

import { lazy } from '../lazy.ts';
import { ErrorMessage } from '../notices.tsx';
import type { MailFile } from './body.ts';
import type { Email } from './types.ts';
import { kindOf } from './viewers/file_name.ts';
import { useLoaded } from './viewers/use_loaded.ts';

const loadCard = lazy(() => import('./invitation/card.tsx'), { prefetch: true });

function Loader({ email, ...props }: { email: Email; files: MailFile[] }): JSX.Element {
  const [files] = useState(props.files);
  const [loaded, error] = useLoaded(
    useCallback(async () => {
      const { Cards, loadContents } = await loadCard();

      return { Cards, contents: await loadContents(files) };
    }, [files]),
  );

  if (error) return <ErrorMessage>{error}</ErrorMessage>;
  return loaded ? <loaded.Cards email={email} contents={loaded.contents} /> : <div class="invitation" aria-busy="true" />;
}

/* Shows the events in those of `files` that are calendars.  Parts with an iTIP method come first. */
export function Invitation({ email, files }: { email: Email; files: MailFile[] }): JSX.Element | null {
  const hasMethod = ({ contentType }: MailFile): number => Number(/;\s*method\s*=/i.test(contentType ?? ''));
  const calendars = files.filter((file) => kindOf(file) === 'calendar').sort((a, b) => hasMethod(b) - hasMethod(a));

  return calendars[0] ? <Loader key={calendars[0].blobId} email={email} files={calendars} /> : null;
}
