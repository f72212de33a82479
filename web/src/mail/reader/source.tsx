/* The dialog that shows a message as it is stored. */
import type { JSX } from 'preact';
import { useCallback } from 'preact/hooks';

import { showModal } from '../../dialog.tsx';
import { size } from '../../format.ts';
import { t } from '../../i18n.ts';
import { useQuery } from '../../node.ts';
import { Await } from '../../page.tsx';
import { fetchBlob } from '../jmap.ts';
import type { BlobRef } from '../types.ts';
import { saveFile } from '../viewers/download.tsx';

const SHOWN_MAX = 512 * 1024; // bytes

/* Old mail has 8-bit text that is not UTF-8.  `stream` allows for a character that is cut off at the end. */
async function fetchSource(file: BlobRef): Promise<string> {
  const bytes = await (await fetchBlob(file)).slice(0, SHOWN_MAX).arrayBuffer();

  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: true });
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}

function Source({ file, close }: { file: BlobRef; close: () => void }): JSX.Element {
  const source = useQuery(useCallback(() => fetchSource(file), [file]));

  return (
    <>
      <section dir="ltr" tabindex={0} aria-label={t('Source')}>
        <Await of={source}>{(text) => <pre>{text}</pre>}</Await>
      </section>
      <div class="actions">
        {file.size > SHOWN_MAX && <span class="quiet">{t('The first {size} are shown.', { size: size(SHOWN_MAX) })}</span>}
        <button type="button" onClick={() => saveFile(file)}>
          {t('Download original')}
        </button>
        <button type="button" class="main" onClick={close}>
          {t('Close')}
        </button>
      </div>
    </>
  );
}

export async function showSource(file: BlobRef): Promise<void> {
  await showModal({
    title: t('Message source'),
    kind: 'message-source',
    render: (close) => <Source file={file} close={() => close()} />,
  });
}
