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

function Loader({ email, ...props }: { email: Email; file: MailFile }): JSX.Element | null {
  const [file] = useState(props.file);
  const [loaded, error] = useLoaded(
    useCallback(async () => {
      const { Card, loadCalendar } = await loadCard();

      return { Card, calendar: await loadCalendar(file) };
    }, [file]),
  );

  if (error) return <ErrorMessage>{error}</ErrorMessage>;
  if (!loaded) return <div class="invitation" aria-busy="true" />;
  return loaded.calendar ? <loaded.Card email={email} calendar={loaded.calendar} /> : null;
}

/* Renders nothing unless one of `files` is a calendar with an event.  A part with an iTIP method is preferred. */
export function Invitation({ email, files }: { email: Email; files: MailFile[] }): JSX.Element | null {
  const calendars = files.filter((file) => kindOf(file) === 'calendar');
  const file = calendars.find(({ contentType }) => /;\s*method\s*=/i.test(contentType ?? '')) ?? calendars[0];

  return file ? <Loader key={file.blobId} email={email} file={file} /> : null;
}
