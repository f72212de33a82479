/* The RTF body of an Outlook message: its compression (MS-OXRTFCP), and its text or the HTML that it encapsulates (MS-OXRTFEX).
 * Time and memory are linear in the input. */
import { charsetOfCodePage, decodeText } from './charset.ts';

export interface Body {
  isHtml: boolean;
  text: string;
}

/* Compression. ------------------------------------------------------------------------------------------------------ */

const HEADER_LEN = 16;
const COMPRESSED = 0x75465a4c; // "LZFu"
const UNCOMPRESSED = 0x414c454d; // "MELA"
const WINDOW = 4096;
const RATIO_MAX = 9; // 17 bytes yield at most 8 × 17
const RTF_MAX = 16 << 20; // bytes; the rest is dropped
/* The initial content of the window. */
const PRESET =
  '{\\rtf1\\ansi\\mac\\deff0\\deftab720{\\fonttbl;}{\\f0\\fnil \\froman \\fswiss \\fmodern \\fscript \\fdecor MS Sans Serif' +
  'SymbolArialTimes New RomanCourier{\\colortbl\\red0\\green0\\blue0\r\n\\par \\pard\\plain\\f0\\fs20\\b\\i\\u\\tab\\tx';

/* Each control byte describes eight tokens: a literal byte, or 12 bits of position in the window and 4 bits of length. */
function inflate(input: Uint8Array, size: number): Uint8Array {
  const out = new Uint8Array(PRESET.length + size);
  let end = new TextEncoder().encodeInto(PRESET, out).written;
  let at = 0;
  const next = (): number => input[at++] ?? 0;

  for (let token = 0, control = 0; at < input.length && end < out.length; token++, control >>= 1) {
    if (token % 8 === 0) control = next();
    if (!(control & 1)) {
      out[end++] = next();
      continue;
    }
    const reference = (next() << 8) | next();
    const distance = (end - (reference >> 4)) & (WINDOW - 1);

    if (distance === 0) break; // the end marker
    for (let n = (reference & 15) + 2; n > 0 && end < out.length; n--, end++) out[end] = out[end - distance] ?? 0;
  }
  return out.subarray(PRESET.length, end);
}

/* undefined: it is not compressed RTF. */
export function decompressRtf(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < HEADER_LEN) return undefined;
  const header = new DataView(bytes.buffer, bytes.byteOffset, HEADER_LEN);
  const size = Math.min(header.getUint32(4, true), RATIO_MAX * bytes.length, RTF_MAX);
  const format = header.getUint32(8, true);

  if (format === UNCOMPRESSED) return bytes.subarray(HEADER_LEN, HEADER_LEN + size);
  return format === COMPRESSED ? inflate(bytes.subarray(HEADER_LEN), size) : undefined;
}

/* Text. ------------------------------------------------------------------------------------------------------------- */

/* A control word with its parameter, a hexadecimal byte, a control symbol, or plain text. */
const TOKEN = /\\([a-zA-Z]{1,32})(-?\d{1,10})? ?|\\'([\da-fA-F]{2})|\\([\s\S])|([^\\{}\r\n\0]+)|[{}]/g;
const DEPTH_MAX = 1000; // of groups; the rest is dropped
const HIDDEN = /^(?:fonttbl|colortbl|stylesheet|info|pict|objdata|fldinst|header[lrf]?|footer[lrf]?)$/;
const CHARACTERS = new Map(
  Object.entries({
    par: '\n',
    line: '\n',
    row: '\n',
    page: '\n',
    '\n': '\n',
    '\r': '\n',
    tab: '\t',
    cell: '\t',
    emdash: '—',
    endash: '–',
    bullet: '•',
    lquote: '‘',
    rquote: '’',
    ldblquote: '“',
    rdblquote: '”',
    '~': '\u00a0',
    _: '\u2011',
  }),
);
/* \fcharset → code page */
const FONT_CODE_PAGES: Record<number, number> = {
  0: 1252,
  77: 10000,
  128: 932,
  129: 949,
  134: 936,
  136: 950,
  161: 1253,
  162: 1254,
  163: 1258,
  177: 1255,
  178: 1256,
  186: 1257,
  204: 1251,
  222: 874,
  238: 1250,
};

interface Group {
  isHidden: boolean;
  isTag: boolean; // in \htmltag
  isRtfOnly: boolean; // after \htmlrtf
  font?: number;
  fallbackLength: number; // characters that stand in for each \u
}

class Converter {
  group: Group = { isHidden: false, isTag: false, isRtfOnly: false, fallbackLength: 1 };
  private isHtml = false;
  private isOptional = false; // the last token was \*
  private codePage = 1252;
  private defaultFont?: number;
  private fallbackLeft = 0;
  private pending: number[] = []; // bytes in `pendingPage`, which may form multi-byte characters
  private pendingPage = 0;
  private readonly fontPages = new Map<number | undefined, number | undefined>();
  private readonly pieces: string[] = [];

  private isVisible(): boolean {
    return !this.group.isHidden && (this.group.isTag || !this.group.isRtfOnly);
  }

  private flush(): void {
    if (this.pending.length) this.pieces.push(decodeText(Uint8Array.from(this.pending), charsetOfCodePage(this.pendingPage)));
    this.pending = [];
  }

  private addText(text: string): void {
    if (!this.isVisible()) return;
    this.flush();
    this.pieces.push(text);
  }

  addByte(byte: number): void {
    if (this.fallbackLeft > 0) {
      this.fallbackLeft--;
    } else if (this.isVisible()) {
      const page = (this.group.isTag ? undefined : this.fontPages.get(this.group.font ?? this.defaultFont)) ?? this.codePage;

      if (page !== this.pendingPage) this.flush();
      this.pendingPage = page;
      this.pending.push(byte);
    }
  }

  setGroup(group: Group): void {
    this.group = group;
    this.fallbackLeft = 0;
  }

  control(word: string, value?: number): void {
    const { group } = this;
    const character = CHARACTERS.get(word);

    if (word === 'htmltag') group.isTag = true;
    else if (this.isOptional || HIDDEN.test(word)) group.isHidden = true;
    this.isOptional = word === '*';

    if (character) this.addText(character);
    else if (word === 'fromhtml') this.isHtml = true;
    else if (word === 'htmlrtf') group.isRtfOnly = value !== 0;
    else if (word === 'plain') group.font = undefined;
    else if (value !== undefined) this.set(word, value);
  }

  private set(word: string, value: number): void {
    if (word === 'ansicpg') this.codePage = value;
    else if (word === 'deff') this.defaultFont = value;
    else if (word === 'f') this.group.font = value;
    else if (word === 'fcharset') this.fontPages.set(this.group.font, FONT_CODE_PAGES[value]);
    else if (word === 'uc') this.group.fallbackLength = value;
    else if (word === 'u') {
      this.addText(String.fromCharCode(value));
      this.fallbackLeft = this.group.fallbackLength;
    }
  }

  finish(): Body {
    this.flush();
    return { isHtml: this.isHtml, text: this.pieces.join('').trim() };
  }
}

export function readRtf(bytes: Uint8Array): Body {
  const source = new TextDecoder('latin1').decode(bytes); // one character for each byte
  const tokens = new RegExp(TOKEN);
  const converter = new Converter();
  const outer: Group[] = [];

  for (let match = tokens.exec(source); match && outer.length < DEPTH_MAX; match = tokens.exec(source)) {
    const [token, word, value, hex, symbol, text] = match;

    if (word === 'bin') tokens.lastIndex += Math.max(0, Number(value ?? 0));
    else if (word) converter.control(word, value === undefined ? undefined : Number(value));
    else if (hex) converter.addByte(Number.parseInt(hex, 16));
    else if (symbol && '\\{}'.includes(symbol)) converter.addByte(symbol.charCodeAt(0));
    else if (symbol) converter.control(symbol);
    else if (text) for (const byte of bytes.subarray(match.index, tokens.lastIndex)) converter.addByte(byte);
    else if (token === '}') converter.setGroup(outer.pop() ?? converter.group);
    else {
      outer.push(converter.group);
      converter.setGroup({ ...converter.group });
    }
  }
  return converter.finish();
}
