/* Writes a ZIP archive (PKWARE's APPNOTE 4.3), without compression: most attachments are compressed already. */

type Bytes = Uint8Array<ArrayBuffer>;

const LOCAL_HEADER = 0x04034b50;
const DIRECTORY_HEADER = 0x02014b50;
const DIRECTORY_END = 0x06054b50;
const VERSION = 20;
const MADE_ON_UNIX = 3 << 8; // Info-ZIP takes the names of other systems for a DOS code page
const FILE_MODE = 0o100644;
const UTF8_NAMES = 1 << 11;
const STORED = 0;

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;

  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  return crc;
});

const crc32 = (bytes: Bytes): number => ~bytes.reduce((crc, byte) => (crc >>> 8) ^ (CRC_TABLE[(crc ^ byte) & 255] ?? 0), -1);
const u16 = (...values: number[]): number[] => values.flatMap((value) => [value & 255, (value >>> 8) & 255]);
const u32 = (...values: number[]): number[] => values.flatMap((value) => u16(value, value >>> 16));

function dosTime(time: Date): number[] {
  return u16(
    (time.getHours() << 11) | (time.getMinutes() << 5) | (time.getSeconds() >> 1),
    ((time.getFullYear() - 1980) << 9) | ((time.getMonth() + 1) << 5) | time.getDate(),
  );
}

/* "a.pdf", then "a (2).pdf".  Many file systems ignore case. */
function claimName(wanted: string, taken: Set<string>): string {
  let name = wanted;

  for (let n = 2; taken.has(name.toLowerCase()); n++) name = wanted.replace(/(?:\.[^.]*)?$/, ` (${n})$&`);
  taken.add(name.toLowerCase());
  return name;
}

/* Returns the pieces of the archive.  The names must be safe (file_name.ts). */
export function zip(files: { name: string; bytes: Bytes }[]): Bytes[] {
  const taken = new Set<string>();
  const pieces: Bytes[] = [];
  const directory: number[] = [];
  let offset = 0;

  for (const { name, bytes } of files) {
    const path = new TextEncoder().encode(claimName(name, taken));
    const sizes = [...u32(crc32(bytes), bytes.length, bytes.length), ...u16(path.length, 0)];
    const fields = [...u16(VERSION, UTF8_NAMES, STORED), ...dosTime(new Date()), ...sizes];
    const header = Uint8Array.from([...u32(LOCAL_HEADER), ...fields, ...path]);

    directory.push(...u32(DIRECTORY_HEADER), ...u16(MADE_ON_UNIX | VERSION), ...fields);
    directory.push(...u16(0, 0, 0), ...u32(FILE_MODE << 16, offset), ...path);
    pieces.push(header, bytes);
    offset += header.length + bytes.length;
  }
  const end = [...u32(DIRECTORY_END), ...u16(0, 0, files.length, files.length), ...u32(directory.length, offset), ...u16(0)];

  return [...pieces, Uint8Array.from([...directory, ...end])];
}
