/* The names and kinds of attached files.  Senders omit names, hide extensions behind bidi overrides, and declare most files as
 * application/octet-stream. */

export type FileKind = 'image' | 'pdf' | 'text' | 'html' | 'message' | 'tnef' | 'calendar' | 'other';

interface Named {
  name: string | null;
  type: string;
}

/* The first extension of a type is the one that a file without a name gets; so is the first type of an extension. */
const TYPES: [type: string, extensions: string, kind: FileKind][] = [
  ['image/png', 'png', 'image'],
  ['image/jpeg', 'jpg jpeg jpe jfif', 'image'],
  ['image/jpg', 'jpg', 'image'],
  ['image/pjpeg', 'jpg', 'image'],
  ['image/gif', 'gif', 'image'],
  ['image/webp', 'webp', 'image'],
  ['image/avif', 'avif', 'image'],
  ['image/bmp', 'bmp', 'image'],
  ['image/svg+xml', 'svg', 'image'],
  ['image/tiff', 'tif tiff', 'other'],
  ['image/heic', 'heic', 'other'],
  ['application/pdf', 'pdf', 'pdf'],
  ['application/x-pdf', 'pdf', 'pdf'],
  ['message/rfc822', 'eml', 'message'],
  ['message/global', 'eml', 'message'],
  ['message/delivery-status', 'txt', 'other'],
  ['application/ms-tnef', 'dat', 'tnef'],
  ['application/vnd.ms-tnef', 'dat', 'tnef'],
  ['text/calendar', 'ics', 'calendar'],
  ['application/ics', 'ics', 'calendar'],
  ['text/html', 'html htm', 'html'],
  ['text/plain', 'txt log md ini conf asc', 'text'],
  ['text/csv', 'csv', 'text'],
  ['text/vcard', 'vcf', 'text'],
  ['text/x-vcard', 'vcf', 'text'],
  ['text/x-diff', 'diff patch', 'text'],
  ['application/json', 'json', 'text'],
  ['application/xml', 'xml', 'text'],
  ['text/xml', 'xml', 'text'],
  ['application/pgp-signature', 'asc', 'text'],
  ['application/pgp-keys', 'asc', 'text'],
  ['application/pkcs7-signature', 'p7s', 'other'],
  ['application/x-pkcs7-signature', 'p7s', 'other'],
  ['application/pkcs7-mime', 'p7m', 'other'],
  ['application/rtf', 'rtf', 'other'],
  ['text/rtf', 'rtf', 'other'],
  ['application/zip', 'zip', 'other'],
  ['application/gzip', 'gz', 'other'],
  ['application/msword', 'doc', 'other'],
  ['application/vnd.ms-excel', 'xls', 'other'],
  ['application/vnd.ms-powerpoint', 'ppt', 'other'],
  ['application/vnd.openxmlformats-officedocument.wordprocessingml.document', 'docx', 'other'],
  ['application/vnd.openxmlformats-officedocument.spreadsheetml.sheet', 'xlsx', 'other'],
  ['application/vnd.openxmlformats-officedocument.presentationml.presentation', 'pptx', 'other'],
  ['application/vnd.oasis.opendocument.text', 'odt', 'other'],
  ['application/vnd.oasis.opendocument.spreadsheet', 'ods', 'other'],
  ['audio/mpeg', 'mp3', 'other'],
  ['audio/wav', 'wav', 'other'],
  ['video/mp4', 'mp4', 'other'],
];
const UNKNOWN = 'application/octet-stream';
const TNEF_NAME = /^win(?:mail)?\.dat$/i;
const EXTENSION = /\.([\p{L}\p{N}]{1,10})$/u;
const STEM_MAX = 200; // bytes of UTF-8; file systems allow 255

const rowOfType = (type: string): (typeof TYPES)[number] | undefined => TYPES.find(([known]) => known === type);

export function extensionOf(name: string): string {
  return name.match(EXTENSION)?.[1]?.toLowerCase() ?? '';
}

/* Returns the declared type, unless the extension is a known one of another kind: users go by the name. */
export function typeOf({ name, type }: Named): string {
  const extension = extensionOf(name?.trim() ?? '');
  const byName = TYPES.find(([, extensions, kind]) => kind !== 'tnef' && extensions.split(' ').includes(extension));
  const declared = rowOfType(type);

  if (TNEF_NAME.test(name ?? '')) return 'application/ms-tnef';
  if (declared && declared[2] !== 'other' && declared[2] !== 'text') return type; // "Re: notes.txt" names a message
  return byName?.[0] ?? (type || UNKNOWN);
}

export function kindOf(file: Named): FileKind {
  const type = typeOf(file);

  if (/^message\/.*(?:status|notification|report|headers)$/.test(type)) return 'text';
  return rowOfType(type)?.[2] ?? (type.startsWith('text/') ? 'text' : 'other');
}

function shorten(stem: string): string {
  return stem.slice(0, new TextEncoder().encodeInto(stem, new Uint8Array(STEM_MAX)).read);
}

/* Replaces what a file system forbids, and removes what is invisible or reorders the text.  Joiners are part of words. */
function clean(name: string): string {
  return name
    .replace(/\p{Cs}/gu, '\ufffd')
    .normalize()
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .replace(/(?!\u200c|\u200d)\p{Cf}/gu, '')
    .replace(/: /g, ' ')
    .replace(/[/\\:*?"<>|]/g, '_')
    .replace(/^[. ]+/, '')
    .replace(/(?<![. ])[. ]+$/, '');
}

function defaultStem(type: string): string {
  const stems: Partial<Record<FileKind, string>> = { calendar: 'invite', message: 'message', tnef: 'winmail', pdf: 'document' };

  if (type.endsWith('-signature')) return 'signature';
  if (type === 'message/disposition-notification') return 'read-receipt';
  if (type === 'message/delivery-status') return 'delivery-status';
  return stems[kindOf({ name: null, type })] ?? type.match(/^(image|audio|video|text)\//)?.[1] ?? 'attachment';
}

/* Returns the name under which a file is shown and saved: "C:\tmp\a.pdf" → "a.pdf"; none, for image/png → "image.png".  The name
 * of a message is usually its subject, so it is not taken for a path. */
export function fileName({ name, type }: Named): string {
  const isMessage = rowOfType(type)?.[2] === 'message';
  const base = clean(isMessage ? (name ?? '') : (name?.split(/[/\\]/).findLast(Boolean) ?? '')) || defaultStem(type);
  const hasExtension = isMessage ? extensionOf(base) === 'eml' : EXTENSION.test(base);
  const usual = rowOfType(type)?.[1].split(' ')[0] ?? (kindOf({ name: null, type }) === 'text' ? 'txt' : undefined);

  if (hasExtension) return shorten(base.replace(EXTENSION, '')) + base.slice(base.lastIndexOf('.'));
  return shorten(base) + (usual ? `.${usual}` : '');
}
