/* The attachments of a message. */
import type { JSX } from 'preact';

import { size } from '../format.ts';
import { t } from '../i18n.ts';
import type { MailFile } from './body.ts';
import type { Email } from './types.ts';
import { File } from './viewers/download.tsx';
import { fileName } from './viewers/file_name.ts';

export { File, saveFile } from './viewers/download.tsx';

/* Lists the `files` of a message (body.ts), except those that its HTML shows. */
export function Files({ files }: { email: Email; files: MailFile[] }): JSX.Element | null {
  const listed = files.filter(({ isInline }) => !isInline);

  if (!listed.length) return null;
  return (
    <ul class="attached" aria-label={t('Attachments')}>
      {listed.map((file) => (
        <li key={file.blobId}>
          <File file={file}>{fileName(file)}</File> <span class="quiet">{size(file.size)}</span>
        </li>
      ))}
    </ul>
  );
}
