/* The attachments of a message. */
import { Download } from 'lucide-static';
import { Fragment, type JSX } from 'preact';
import { useCallback, useState } from 'preact/hooks';
import { useWork } from '../forms.tsx';
import { t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import { messageOf } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import type { MailFile } from './body.ts';
import { call } from './jmap.ts';
import type { Email } from './types.ts';
import { loadWinmail } from './viewers/chunks.ts';
import { type Attachment, saveAll } from './viewers/download.tsx';
import { kindOf } from './viewers/file_name.ts';
import { Tiles } from './viewers/tiles.tsx';
import { useLoaded } from './viewers/use_loaded.ts';
import type { Unpacked } from './viewers/winmail.tsx';

const SUBJECTS_MAX = 100; // attached messages that are named after their subject

/* Leaves out the images that the HTML shows, and the nameless copy of an invitation that is also attached. */
function listedFiles(files: MailFile[]): MailFile[] {
  const hasCalendar = files.some((file) => file.name && kindOf(file) === 'calendar');

  return files.filter((file) => !file.isInline && !(hasCalendar && !file.name && kindOf(file) === 'calendar'));
}

/* Names the attached messages that have no name. */
async function withSubjects(files: MailFile[]): Promise<MailFile[]> {
  const nameless = files.filter((file) => !file.name && kindOf(file) === 'message').slice(0, SUBJECTS_MAX);

  if (!nameless[0]) return files;
  const [{ parsed }] = await call([
    'Email/parse',
    { accountId: nameless[0].accountId, blobIds: nameless.map(({ blobId }) => blobId), properties: ['subject'] },
  ]);

  return files.map((file) => (nameless.includes(file) ? { ...file, name: parsed?.[file.blobId]?.subject ?? null } : file));
}

async function unpackOrExplain(file: MailFile): Promise<Unpacked> {
  try {
    return await (await loadWinmail()).unpack(file);
  } catch (error) {
    return { files: [], problem: messageOf(error) };
  }
}

function DownloadAll({ files, title }: { files: Attachment[]; title: string }): JSX.Element {
  const [isBusy, error, save] = useWork(() => saveAll(files, title));

  return (
    <div class="actions download-all">
      <button type="button" class="plain" aria-disabled={isBusy} onClick={() => save()}>
        <Icon of={Download} />
        {isBusy ? t('Working…') : t('Download all attachments')}
      </button>
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </div>
  );
}

interface FilesProps {
  email: Email;
  files: MailFile[];
}

function FileList({ email, files }: FilesProps): JSX.Element {
  const [listed] = useState(() => listedFiles(files));
  const [named = listed] = useLoaded(useCallback(() => withSubjects(listed), [listed])); // on failure: "message.eml"
  const [unpacked = []] = useLoaded(
    useCallback(() => Promise.all(listed.filter((file) => kindOf(file) === 'tnef').map(unpackOrExplain)), [listed]),
  );
  const all = [...named, ...unpacked.flatMap((content) => content.files)];
  const hasBody = Object.values(email.bodyValues).some(({ value }) => value.trim());

  return (
    <>
      {unpacked.map(({ body, problem }, i) => (
        <Fragment key={i}>
          {!hasBody && body}
          {problem && <ErrorMessage>{problem}</ErrorMessage>}
        </Fragment>
      ))}
      <Tiles files={all} />
      {all.length > 1 && <DownloadAll files={all} title={email.subject?.trim() || t('Attachments')} />}
    </>
  );
}

/* Lists the `files` of a message (body.ts), followed by those in its winmail.dat.  The body in a winmail.dat is shown if the
 * message has no other. */
export function Files(props: FilesProps): JSX.Element {
  return <FileList key={props.files.map(({ blobId }) => blobId).join()} {...props} />;
}
