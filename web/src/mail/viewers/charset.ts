/* Decoding of text files, by their byte order mark, their declared charset or their content. */

const BYTE_ORDER_MARKS: [mark: number[], charset: string][] = [
  [[0xef, 0xbb, 0xbf], 'utf-8'],
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
];
const CHARSET = /\b(?:charset|encoding)\s{0,9}=\s{0,9}["']?([\w.:-]+)/i;
const MARKUP_HEAD = 2048; // bytes that are searched for a declaration

/* Windows code pages whose name is not "windows-N". */
const CODE_PAGES: Record<number, string> = {
  866: 'ibm866',
  932: 'shift_jis',
  936: 'gbk',
  949: 'euc-kr',
  950: 'big5',
  1200: 'utf-16le',
  10000: 'macintosh',
  20866: 'koi8-r',
  21866: 'koi8-u',
  38598: 'iso-8859-8-i',
  50220: 'iso-2022-jp',
  50221: 'iso-2022-jp',
  51932: 'euc-jp',
  51949: 'euc-kr',
  54936: 'gb18030',
  65001: 'utf-8',
};

export function charsetOfCodePage(page: number): string {
  return CODE_PAGES[page] ?? (page > 28590 && page < 28607 ? `iso-8859-${page - 28590}` : `windows-${page}`);
}

export function charsetOfType(contentType = ''): string | undefined {
  return contentType.match(CHARSET)?.[1];
}

/* Returns the charset that HTML or XML declares for itself. */
export function charsetOfMarkup(bytes: Uint8Array): string | undefined {
  const head = new TextDecoder().decode(bytes.subarray(0, MARKUP_HEAD));

  return charsetOfType(head.match(/<(?:meta|\?xml)[^<>]*(?:charset|encoding)[^<>]*/i)?.[0]);
}

function tryDecode(bytes: Uint8Array, charset: string, fatal: boolean): string | undefined {
  try {
    return new TextDecoder(charset, { fatal }).decode(bytes);
  } catch {
    return undefined;
  }
}

/* Without a usable charset, the text is UTF-8 if it is valid as such, else Windows-1252. */
export function decodeText(bytes: Uint8Array, charset?: string): string {
  const marked = BYTE_ORDER_MARKS.find(([mark]) => mark.every((byte, i) => bytes[i] === byte))?.[1];
  const known = marked ?? (/ascii/i.test(charset ?? '') ? undefined : charset);

  return (
    (known && tryDecode(bytes, known, false)) ??
    tryDecode(bytes, 'utf-8', true) ??
    tryDecode(bytes, 'windows-1252', false) ??
    ''
  );
}
