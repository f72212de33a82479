/* The attachments of a message. */
import { failoverHost } from '../failover.ts';
import { size } from '../format.ts';
import { blobUrl, fetchBlob } from './jmap.ts';

const SAVED_MS = 60_000; // time that the browser has to save a download
const PICTURE = /^image\/(png|jpeg|gif|webp|avif|bmp)$/;
const PICTURE_MAX = 10_000_000; // bytes; larger images get no preview

/* A plain link downloads from the node that served the page, so after a failover the script fetches the file. */
async function save(event, file) {
  if (!failoverHost()) return;
  event.preventDefault();
  const url = URL.createObjectURL(await fetchBlob(file));
  Object.assign(document.createElement('a'), { href: url, download: file.name }).click();
  setTimeout(() => URL.revokeObjectURL(url), SAVED_MS);
}

export function File({ file, children }) {
  return (
    <a href={blobUrl(file)} download={file.name} onClick={(event) => save(event, file)}>
      {children}
    </a>
  );
}

/* Lists the `files` of a message (body.ts), but for those that its HTML shows. */
export function Files({ files }) {
  const listed = files.filter(({ isInline }) => !isInline).map((file) => ({ ...file, name: file.name ?? 'attachment' }));

  if (!listed.length) return null;
  return (
    <ul class="attached" aria-label="Attachments">
      {listed.map((file) => (
        <li>
          <File file={file}>
            {PICTURE.test(file.type) && file.size < PICTURE_MAX && <img src={blobUrl(file)} alt="" loading="lazy" />}
            {file.name}
          </File>{' '}
          <span class="quiet">{size(file.size)}</span>
        </li>
      ))}
    </ul>
  );
}
