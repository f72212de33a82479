/* Outlook's winmail.dat (MS-OXTNEF): its files and its body.
 *
 * Integers are little-endian.  A signature (4 bytes) and a key (2) are followed by attributes:
 *     level (1)  id (2)  type (2)  length (4)  data  checksum (2)
 * Each attachment begins with attAttachRendData.  Two attributes hold lists of MAPI properties, which override the other
 * attributes.  Checksums are ignored, because Outlook's own are sometimes wrong.  Time and memory are linear in the input. */
import { charsetOfCodePage, charsetOfMarkup, decodeText } from './charset.ts';
import { type Body, decompressRtf, readRtf } from './rtf.ts';

type Bytes = Uint8Array<ArrayBuffer>;

export interface TnefFile {
  name: string | null;
  type: string;
  cid?: string;
  bytes: Bytes;
}

export interface Tnef {
  body?: Body;
  files: TnefFile[];
  isDamaged: boolean; // something could not be read
}

const SIGNATURE = 0x223e9f78;
const FILES_MAX = 1000;
const GUID_LEN = 16;
const ATTRIBUTE_HEAD_LEN = 9;
const Attribute = {
  body: 0x800c,
  attachData: 0x800f,
  attachTitle: 0x8010,
  attachRendData: 0x9002,
  messageProperties: 0x9003,
  attachmentProperties: 0x9005,
  codePage: 0x9007,
};
const Property = {
  body: 0x1000,
  rtf: 0x1009,
  html: 0x1013,
  displayName: 0x3001,
  data: 0x3701,
  shortName: 0x3704,
  longName: 0x3707,
  mimeType: 0x370e,
  contentId: 0x3712,
  internetCodePage: 0x3fde,
  firstNamed: 0x8000,
};
const Type = { object: 0x0d, string8: 0x1e, unicode: 0x1f, binary: 0x102, multiple: 0x1000 };
/* The padded length of each fixed-size type. */
const LENGTHS: Record<number, number> = { 1: 4, 2: 4, 3: 4, 4: 4, 5: 8, 6: 8, 7: 8, 10: 4, 11: 4, 20: 8, 64: 8, 72: GUID_LEN };

/* The first value of each property. */
type Properties = Map<number, { type: number; bytes: Bytes }>;

/* Throws a RangeError at the end of the bytes. */
class Reader {
  private at = 0;

  constructor(private readonly bytes: Bytes) {}

  get left(): number {
    return this.bytes.length - this.at;
  }

  take(length: number): Bytes {
    if (length > this.left) throw new RangeError('truncated');
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }

  uint(length: number): number {
    return this.take(length).reduceRight((value, byte) => value * 256 + byte, 0);
  }

  /* A length, and as many bytes, padded to a multiple of 4. */
  counted(): Bytes {
    const bytes = this.take(this.uint(4));

    this.take(Math.min(-bytes.length & 3, this.left));
    return bytes;
  }
}

function readProperty(reader: Reader, into: Properties): void {
  const [flaggedType, id] = [reader.uint(2), reader.uint(2)];
  const type = flaggedType & ~Type.multiple;
  const length = LENGTHS[type];

  if (!length && ![Type.object, Type.string8, Type.unicode, Type.binary].includes(type)) throw new RangeError('unknown type');
  if (id >= Property.firstNamed) {
    reader.take(GUID_LEN);
    if (reader.uint(4) === 0) reader.take(4);
    else reader.counted();
  }
  for (let i = 0, n = length && type === flaggedType ? 1 : reader.uint(4); i < n; i++) {
    const bytes = length ? reader.take(length) : reader.counted();

    if (i === 0) into.set(id, { type, bytes });
  }
}

class Parser {
  isDamaged = false;
  private charset?: string;
  private readonly message: Properties = new Map();
  private readonly attachments: Properties[] = [];

  /* Runs `read`, and keeps what it has read before any damage. */
  tolerate(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.isDamaged = true;
    }
  }

  private readProperties(bytes: Bytes, into: Properties): void {
    const reader = new Reader(bytes);

    this.tolerate(() => {
      for (let n = reader.uint(4); n > 0; n--) readProperty(reader, into);
    });
  }

  readAttribute(reader: Reader): void {
    const [, id] = [reader.uint(1), reader.uint(2), reader.uint(2)];
    const bytes = reader.take(reader.uint(4));

    reader.take(Math.min(2, reader.left));
    if (id === Attribute.attachRendData) {
      if (this.attachments.length === FILES_MAX) throw new RangeError('too many files');
      this.attachments.push(new Map());
    }
    const attachment = this.attachments.at(-1);

    if (id === Attribute.codePage) this.charset = charsetOfCodePage(new Reader(bytes).uint(4));
    else if (id === Attribute.body) this.message.set(Property.body, { type: Type.string8, bytes });
    else if (id === Attribute.messageProperties) this.readProperties(bytes, this.message);
    else if (id === Attribute.attachTitle) attachment?.set(Property.shortName, { type: Type.string8, bytes });
    else if (id === Attribute.attachData) attachment?.set(Property.data, { type: Type.binary, bytes });
    else if (id === Attribute.attachmentProperties && attachment) this.readProperties(bytes, attachment);
  }

  private text(properties: Properties, id: number, charset = this.charset): string | undefined {
    const value = properties.get(id);
    const text = value && decodeText(value.bytes, value.type === Type.unicode ? 'utf-16le' : charset);

    return text?.replaceAll('\0', '').trim() || undefined;
  }

  private html(): string | undefined {
    const bytes = this.message.get(Property.html)?.bytes;
    const page = this.message.get(Property.internetCodePage)?.bytes;
    const charset = page?.length === 4 ? charsetOfCodePage(new Reader(page).uint(4)) : bytes && charsetOfMarkup(bytes);

    return this.text(this.message, Property.html, charset ?? 'us-ascii'); // which decodeText() takes as unknown
  }

  body(): Body | undefined {
    const html = this.html();

    if (html) return { isHtml: true, text: html };
    const compressed = this.message.get(Property.rtf)?.bytes;
    const rtf = compressed && decompressRtf(compressed);
    const converted = rtf && readRtf(rtf);
    const text = this.text(this.message, Property.body);

    if (converted?.text) return converted;
    return text ? { isHtml: false, text } : undefined;
  }

  private file(properties: Properties): TnefFile[] {
    const data = properties.get(Property.data);
    const text = (id: number): string | undefined => this.text(properties, id);
    const name = text(Property.longName) ?? text(Property.shortName) ?? text(Property.displayName) ?? null;

    if (!data) return [];
    // An object begins with the GUID of its interface.  An attached message is again TNEF.
    const bytes = data.type === Type.object ? data.bytes.subarray(GUID_LEN) : data.bytes;
    if (data.type === Type.object && isTnef(bytes))
      return [{ name: `${text(Property.displayName) ?? name ?? 'winmail'}.dat`, type: 'application/ms-tnef', bytes }];
    const type = text(Property.mimeType)?.toLowerCase() ?? 'application/octet-stream';

    return [{ name, type, cid: text(Property.contentId), bytes }];
  }

  files(): TnefFile[] {
    return this.attachments.flatMap((properties) => this.file(properties));
  }
}

function isTnef(bytes: Bytes): boolean {
  return bytes.length >= 6 && new Reader(bytes).uint(4) === SIGNATURE;
}

/* undefined: it is not TNEF. */
export function parseTnef(bytes: Bytes): Tnef | undefined {
  const reader = new Reader(bytes);
  const parser = new Parser();

  if (!isTnef(bytes)) return undefined;
  reader.take(6);
  parser.tolerate(() => {
    while (reader.left >= ATTRIBUTE_HEAD_LEN) parser.readAttribute(reader); // a line break may follow the last one
  });
  return { body: parser.body(), files: parser.files(), isDamaged: parser.isDamaged };
}
